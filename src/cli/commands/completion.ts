import type { Command, Context } from '../command.ts';
import type { Completion } from '../help/complete.ts';

const SHELLS = ['bash', 'zsh', 'fish'] as const;
/** How long completion waits for the service to list its networks. */
const TIMEOUT_MS = 500;

export const completion: Command = {
  words: 'completion',
  group: 'Shell',
  operand: '<shell>',
  operandChoices: SHELLS,
  help: 'Print the completion script for bash, zsh, or fish',
  flags: [],
  examples: ['completion bash', 'completion fish > ~/.config/fish/completions/ippool.fish'],
  run: async ({ input, out }) => {
    const { scriptFor } = await import('../help/completion-scripts.ts');
    await out.write(scriptFor(input.operand ?? ''));
    return 0;
  },
};

/**
 * The completion scripts call this command at each Tab. It prints `text<Tab>help` lines, or `:file` or `:folder` to make the shell complete
 * a path itself.
 */
export const completeLine: Command = {
  words: '__complete',
  group: 'Shell',
  isHidden: true,
  operand: '[word]...',
  help: 'Complete a line',
  flags: [],
  run: async (context) => {
    const { complete } = await import('../help/complete.ts');
    const visible = (await context.commands()).filter(({ isHidden }) => isHidden !== true);
    const found = complete(context.input.operands, visible);
    await context.out.write(await linesOf(found, context));
    return 0;
  },
};

async function linesOf(found: Completion, context: Context): Promise<string> {
  if (found === 'file' || found === 'folder') return `:${found}\n`;
  const candidates = found === 'network' ? await networks(context) : found;
  return candidates.map(({ text, help = '' }) => `${text}\t${help}\n`).join('');
}

/** Completes a network's name, or its ID if it has no name. Completion reports no errors, so a failure or timeout gives an empty list. */
async function networks({ input, client }: Context) {
  const start = input.operands.at(-1) ?? '';
  const late = new Promise<never[]>((resolve) => {
    setTimeout(() => resolve([]), TIMEOUT_MS).unref();
  });
  const list = async () => (await client()).networks.list();
  const found = await Promise.race([late, list().catch(() => [])]);
  return found
    .map(({ id, name, cidr }) => ({ text: name === '' ? id : name, help: cidr }))
    .filter(({ text }) => text.startsWith(start));
}
