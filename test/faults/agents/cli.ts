import { Writable } from 'node:stream';
import { allocationEdit } from '../../../src/cli/commands/allocation.ts';
import { HOST_COMMANDS } from '../../../src/cli/commands/host.ts';
import { release } from '../../../src/cli/commands/release.ts';
import { reservationDelete } from '../../../src/cli/commands/reservation.ts';
import { VM_COMMANDS } from '../../../src/cli/commands/vm.ts';
import { errorReportOf } from '../../../src/cli/exit.ts';
import { Output } from '../../../src/cli/output/output.ts';
import { viewOf } from '../../../src/cli/output/view.ts';
import { canonicalArguments, parseLine } from '../../../src/cli/parse/line.ts';
import { inputOf } from '../../../src/cli/parse/program.ts';
import { ApiError } from '../../../src/client/client.ts';
import type { Site } from './site.ts';

const commands = [...HOST_COMMANDS, ...VM_COMMANDS, allocationEdit, release, reservationDelete];

/** Runs a real command with the operator's client. @param line without `ippool` @throws PoolError `usage` */
export async function ippool({ admin }: Pick<Site, 'admin'>, line: string): Promise<{ isOk: boolean; text: string }> {
  let text = '';
  const sink = new Writable({
    write(chunk, _encoding, done) {
      text += String(chunk);
      done();
    },
  });
  const parsed = parseLine(line.split(' '), commands, release);
  const command = parsed.command!;
  const input = inputOf(command, canonicalArguments(parsed, command));
  const out = new Output({ stdout: sink, stderr: sink }, viewOf(input, command.flags));
  const report = (error: unknown) => out.note(errorReportOf(error, { isJson: false, command }));
  try {
    const code = await command.run({ input, out, env: {}, printError: report, client: async () => admin, commands });
    return { isOk: code === 0, text };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    report(error);
    return { isOk: false, text };
  }
}
