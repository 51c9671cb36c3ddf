import { type Command, CONNECTION_FLAGS } from '../../src/cli/command.ts';
import { COMMANDS } from '../../src/cli/commands.ts';
import { viewFlags } from '../../src/cli/output/view.ts';
import type { Flag } from '../../src/cli/parse/flag.ts';
import { SERVE_SETTINGS } from '../../src/config/settings.ts';
import { anchor, code, codeList, page, plain, sentence, shell, table } from './markdown.ts';

/** Flags that many commands share. Each command links to the set instead of repeating it. */
const SHARED_FLAGS = [
  { link: '[list flags](cli-conventions.md#output)', names: viewFlags([]).map(({ name }) => name) },
  { link: '[settings](settings.md)', names: SERVE_SETTINGS.map(({ name }) => name) },
] as const;

export function cliPage(): string {
  const commands = COMMANDS.filter(({ isHidden }) => !isHidden);
  const groups = [...new Set(commands.map(({ group }) => group))];
  const inGroup = (name: string) => commands.filter(({ group }) => group === name);
  const link = ({ words }: Command) => `[${words}](#${anchor(`ippool ${words}`)})`;
  return page(
    'Commands',
    '[Command-line conventions](cli-conventions.md) explains connecting, output formats, and exit codes.',
    table(
      ['group', 'commands'],
      groups.map((group) => [group, inGroup(group).map(link).join(', ')]),
    ),
    '## Connection flags',
    'Every command that calls the service accepts these flags.',
    flagTable(CONNECTION_FLAGS),
    ...groups.flatMap((group) => [`## ${group}`, ...inGroup(group).flatMap(section)]),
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
    `### ippool ${words}`,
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
