import { lostQuorumIn } from '../base/lost-quorum.ts';
import { ApiError, bodyWithLostQuorum, Unreachable } from '../client/errors.ts';
import type { Command, Context } from './command.ts';
import type { ClientConnection } from './connect/connection.ts';
import { errorReportOf, exitCodeOf, withNetworkNames } from './exit.ts';
import { withIdHint } from './find/find-vm.ts';
import type { Io } from './io.ts';
import { warnOfNamesakes } from './find/namesakes.ts';
import { Output, type Streams } from './output/output.ts';
import { viewOf } from './output/view.ts';
import type { Input } from './parse/input.ts';
import { checkProviders } from './flags/provider-flag.ts';
import { NetworkNamer } from './output/network-names.ts';
import { requireLinux } from '../base/process/platform.ts';

/** The commands that work on this machine's hypervisor or its systemd units. */
const LINUX_COMMANDS = /^(?:setup|agent|sweep|force)\b/;

/** Runs a command and closes its connection. Returns the exit code, and throws what the command throws. */
export async function runCommand(
  command: Command,
  input: Input,
  commands: Context['commands'],
  io: Io,
): Promise<number> {
  if (LINUX_COMMANDS.test(command.words)) requireLinux(`ippool ${command.words}`);

  const view = viewOf(input, command.flags);
  let connection: ClientConnection | undefined;
  const typed = [...input.operands, ...Object.values(input.flags).flat()];
  const outputTo = (streams: Streams) => {
    let names: Promise<NetworkNamer> | undefined;
    return new Output(streams, view, () => (names ??= NetworkNamer.load(connection?.client, typed)));
  };
  const out = outputTo(io);

  const reportOf = (error: unknown) => errorReportOf(error, { isJson: out.isJson, command });
  const printError = (error: unknown) => out.note(reportOf(error));
  const fatal = (error: unknown) => {
    io.stderr.write(`${reportOf(error)}\n`);
    process.exit(exitCodeOf(error));
  };
  const warnings = new Set<string>();
  const onWarning = (text: string) => {
    if (!warnings.has(text)) out.warn(text);
    warnings.add(text);
  };

  const client = async () => {
    const { connect, withAgentSettings } = await import('./connect/connection.ts');
    const isUnchanged = command.missingFolder === 'create' && input.on('dry-run');
    const missingFolder = isUnchanged ? 'empty' : command.missingFolder;
    if (connection) return connection.client;
    const { flags, notice } = await withAgentSettings(command, input.flags, io.env);
    // Cron mails whatever `status --check` prints.
    if (notice !== undefined && !input.on('check')) out.note(out.isJson ? JSON.stringify({ warning: notice }) : notice);
    connection = await connect(flags, io, { missingFolder, fatal, onWarning });
    await checkProviders(connection.client, command.flags, input, onWarning);
    return connection.client;
  };

  const context = { input, out, env: io.env, printError, client, commands };
  try {
    if (input.on('watch')) {
      const { watch } = await import('./output/watch.ts');
      return await watch((frame) => command.run({ ...context, out: outputTo(frame) }), context, view);
    }
    const code = await command.run(context);
    // Skip the warning if a command that takes only IDs has failed, because its error already names the VM with that host name.
    if (connection && (code === 0 || !command.takesOnlyVmIds)) {
      await warnOfNamesakes(command, context, connection.client);
    }
    return code;
  } catch (error) {
    if (connection && (error instanceof TypeError || error instanceof RangeError)) {
      const { isOtherProgram } = await import('./connect/identify.ts');
      if (await isOtherProgram(connection.client)) {
        throw new Unreachable(connection.client.server, 'another web server answers there');
      }
    }
    const lost = lostQuorumIn(error);
    if (lost && connection && error instanceof ApiError) {
      const { withLocalNames } = await import('./connect/node-names.ts');
      throw new ApiError(bodyWithLostQuorum(error, withLocalNames(lost, connection.client.server, io.env)));
    }
    throw await withNetworkNames(out, await withIdHint(context, error, command.words), command);
  } finally {
    await out.flush();
    await connection?.close();
  }
}
