import type { Resumption } from '../../api/schemas/hypervisors.ts';
import { firstFew, resumeRisk } from '../../base/wait-words.ts';
import type { Command } from '../command.ts';
import { wrapAdvice } from '../help/wrap.ts';
import { printable } from '../output/printable.ts';

export const resume: Command = {
  words: 'resume',
  group: 'Service',
  operand: '[host]',
  help: 'Stop waiting for hosts after a loss of data, so that new VMs get addresses again',
  flags: [],
  examples: ['resume hv7', 'resume'],
  run: async ({ input, out, client }) => {
    const resumption = await (await client()).hosts.resume(input.operand);
    const lines = describe(resumption, input.operand).map((text) => wrapAdvice(printable(text), 0, out.columns));
    await (out.isJson ? out.json(resumption) : out.line(lines.join('\n')));
    return 0;
  },
};

function describe({ resumed, hosts, host_wait }: Resumption, host: string | undefined): string[] {
  const rest = host_wait ? [`${host_wait.problem}.`] : [];
  if (!resumed) {
    const reason = host_wait && host !== undefined ? `${host} is not awaited` : 'ippool is not waiting for any host';
    return [`Nothing was changed: ${reason}.`, ...rest];
  }

  const done = hosts.length > 0 ? `ippool no longer waits for ${firstFew(hosts)}.` : 'The wait has ended.';
  return [host_wait ? done : `${done} New VMs get addresses again.`, resumeRisk(hosts), ...rest];
}
