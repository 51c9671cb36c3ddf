import { type Command, type CommandGroup, CONNECTION_FLAGS } from '../../src/cli/command.ts';
import { COMMANDS } from '../../src/cli/commands.ts';
import { viewFlags } from '../../src/cli/output/view.ts';
import type { Flag } from '../../src/cli/parse/flag.ts';
import { SERVE_SETTINGS } from '../../src/config/settings.ts';
import { anchor, bullets, code, codeList, page, plain, sentence, shell, table } from './markdown.ts';
import { type Row, SharedRows } from './shared-rows.ts';

/** Sets of flags that another page explains. Each command links to the set instead of repeating it. */
const FLAG_SETS = [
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

const FLAG_HEADS = ['flag', 'description'];
const FLAGS = new SharedRows(
  COMMAND_GROUPS.flatMap(commandsIn).map((subject) => ({
    subject,
    page: subject.group,
    rows: flagsOutsideSets(subject).map(flagRow),
  })),
  (row) => flagNames([row]),
);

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
    table(FLAG_HEADS, CONNECTION_FLAGS.map(flagRow)),
    '## Common flags',
    'Many commands accept these flags. The section of each command names the ones that it accepts.',
    table(FLAG_HEADS, FLAGS.common),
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

function section(command: Command): string[] {
  const { words, operand, help, aliases = [], examples = [] } = command;
  const { own, borrowed, common } = FLAGS.of(command);
  const link = (to: Command) => `[${code(to.words)}](${anchor(to.group)}.md#${anchor(`ippool ${to.words}`)})`;
  const text = [
    sentence(help),
    operand !== undefined && `Usage: ${code(`ippool ${words} ${operand}`)}.`,
    aliases.length > 0 && `Also called ${codeList(aliases)}.`,
    ...setsOf(command).map((set) => `Accepts the ${set.link}.`),
  ];
  return [
    `## ippool ${words}`,
    text.filter((part) => part !== false).join(' '),
    table(FLAG_HEADS, own),
    bullets([
      ...borrowed.map(({ from, rows }) => `As in ${link(from)}: ${flagNames(rows)}`),
      ...(common.length > 0 ? [`[Common flags](../cli.md#common-flags): ${flagNames(common)}`] : []),
    ]),
    shell(examples.map((example) => `ippool ${example}`)),
  ];
}

function setsOf({ flags }: Command): (typeof FLAG_SETS)[number][] {
  return FLAG_SETS.filter(({ names }) => names.every((name) => flags.some((flag) => flag.name === name)));
}

function flagsOutsideSets(command: Command): Flag[] {
  const inSets = setsOf(command).flatMap(({ names }) => names);
  return command.flags.filter(({ name }) => !inSets.includes(name));
}

function flagRow(flag: Flag): Row {
  return [flagName(flag), plain(flag.help) + (flag.fallback === undefined ? '' : ` (default: ${code(flag.fallback)})`)];
}

/** The long names of the flags in some rows. */
function flagNames(rows: readonly Row[]): string {
  return codeList(rows.flatMap(([cell = '']) => /--[\w-]+/.exec(cell)?.[0] ?? []));
}

export function flagName({ name, short, kind }: Pick<Flag, 'name' | 'short' | 'kind'>): string {
  const value = { text: ' VALUE', list: ' LIST', switch: '' }[kind];
  return code(`${short === undefined ? '' : `-${short}, `}--${name}${value}`);
}
