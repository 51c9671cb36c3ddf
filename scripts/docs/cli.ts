import { type Command, type CommandGroup, CONNECTION_FLAGS } from '../../src/cli/command.ts';
import { COMMANDS } from '../../src/cli/commands.ts';
import { viewFlags } from '../../src/cli/output/view.ts';
import type { Flag } from '../../src/cli/parse/flag.ts';
import { SERVE_SETTINGS } from '../../src/config/settings.ts';
import { anchor, code, codeList, page, plain, sentence, shell, table } from './markdown.ts';

/** Flags that many commands share. Each command links to the set instead of repeating it. */
const SHARED_FLAGS = [
  { link: '[list flags](../cli-conventions.md#output)', names: viewFlags([]).map(({ name }) => name) },
  { link: '[settings](../settings.md)', names: SERVE_SETTINGS.map(({ name }) => name) },
] as const;

/** What each group of commands is for. */
const PURPOSES: Readonly<Record<CommandGroup, string>> = {
  Addresses: 'Allocate, find, and release addresses, and manage the VMs and hosts that use them.',
  Networks: 'Add, plan, resize, and renumber networks, and check how full they are.',
  Discovery: 'Compare ippool with clouds and hypervisors, and resolve the differences.',
  Service: 'Set up, run, check, and back up the service and its agents, and control who may use it.',
  Cluster: 'Run several nodes on etcd or PostgreSQL.',
  'Data folder': 'Inspect and repair the files of a single server.',
  Shell: 'Get help, the manual page, and completion for your shell.',
};

const VISIBLE = COMMANDS.filter(({ isHidden }) => !isHidden);
export const COMMAND_GROUPS = [...new Set(VISIBLE.map(({ group }) => group))];

const commandsIn = (group: CommandGroup) => VISIBLE.filter((command) => command.group === group);

/** Returns the path of a group's page, relative to docs/reference/. */
export function cliPath(group: CommandGroup): string {
  return `cli/${anchor(group)}.md`;
}

export function cliIndexPage(): string {
  const link = ({ group, words }: Command) => `[${words}](${cliPath(group)}#${anchor(`ippool ${words}`)})`;
  return page(
    'Commands',
    'Each group has a page with the flags and examples of its commands. [Command-line conventions](cli-conventions.md) explains connecting, output formats, and exit codes.',
    table(
      ['group', 'purpose'],
      COMMAND_GROUPS.map((group) => [`[${group}](${cliPath(group)})`, PURPOSES[group]]),
    ),
    '## Connection flags',
    'Every command that calls the service accepts these flags.',
    flagTable(CONNECTION_FLAGS),
    '## All commands',
    ...COMMAND_GROUPS.map((group) => `**${group}:** ${commandsIn(group).map(link).join(', ')}`),
  );
}

export function cliPage(group: CommandGroup): string {
  return page(
    `Commands: ${group}`,
    PURPOSES[group],
    '[All commands](../cli.md) · [Connection flags](../cli.md#connection-flags) · [Conventions](../cli-conventions.md) · [Exit codes](../cli-conventions.md#exit-codes)',
    ...commandsIn(group).flatMap(section),
  );
}

function section({ words, operand, help, flags, aliases = [], examples = [] }: Command): string[] {
  const shared = SHARED_FLAGS.filter(({ names }) => names.every((name) => flags.some((flag) => flag.name === name)));
  const own = flags.filter(({ name }) => !shared.some(({ names }) => names.includes(name)));
  const text = [
    sentence(help),
    operand !== undefined && `Usage: ${code(`ippool ${words} ${operand}`)}.`,
    aliases.length > 0 && `Also called ${codeList(aliases)}.`,
    ...shared.map(({ link }) => `Accepts the ${link}.`),
  ];
  return [
    `## ippool ${words}`,
    text.filter((part) => part !== false).join(' '),
    flagTable(own),
    shell(examples.map((example) => `ippool ${example}`)),
  ];
}

function flagTable(flags: readonly Flag[]): string {
  return table(
    ['flag', 'description'],
    flags.map((flag) => [
      flagName(flag),
      plain(flag.help) + (flag.fallback === undefined ? '' : ` (default: ${code(flag.fallback)})`),
    ]),
  );
}

export function flagName({ name, short, kind }: Pick<Flag, 'name' | 'short' | 'kind'>): string {
  const value = { text: ' VALUE', list: ' LIST', switch: '' }[kind];
  return code(`${short === undefined ? '' : `-${short}, `}--${name}${value}`);
}
