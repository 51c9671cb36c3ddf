import type { Command } from './command.ts';
import type { Connection } from './connect/connection.ts';
import { exitCodeOf, printError, printWarning } from './exit.ts';
import type { Input } from './parse/input.ts';
import { Output } from './output/output.ts';
import { viewOf } from './output/view.ts';

/** Runs a command and closes its connection. Returns the exit code, and throws what the command throws. */
export async function runCommand(command: Command, input: Input, commands: readonly Command[]): Promise<number> {
  // `ippool list | head` is not an error.
  process.stdout.on('error', ({ code }: NodeJS.ErrnoException) => process.exit(code === 'EPIPE' ? 0 : 74));
  const view = viewOf(input, command.flags);
  const out = new Output(process.stdout, view);
  let connection: Connection | undefined;
  const fatal = (error: unknown) => {
    printError(error, out.isJson);
    process.exit(exitCodeOf(error));
  };
  const warnings = new Set<string>();
  const warn = (text: string) => {
    if (!warnings.has(text)) printWarning(text, out.isJson);
    warnings.add(text);
  };
  const client = async () => {
    const { connect } = await import('./connect/connection.ts');
    const { missingFolder } = command;
    const isUnchanged = missingFolder === 'create' && input.on('dry-run');
    connection ??= await connect(input, isUnchanged ? 'empty' : missingFolder, fatal, warn);
    return connection.client;
  };
  try {
    if (!input.on('watch')) return await command.run({ input, out, client, commands });
    const { watch } = await import('./watch.ts');
    return await watch((frame) => command.run({ input, out: frame, client, commands }), process.stdout, view);
  } finally {
    await connection?.close();
  }
}
