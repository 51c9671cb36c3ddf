import { type Command, USUAL_GROUP } from '../command.ts';
import type { Flag } from '../parse/flag.ts';
import { CONNECTION_GROUP, type FlagGroup, groupedFlags, OUTPUT_GROUP } from './flag-groups.ts';
import { exampleSection, HELP_WIDTH, type HelpRow, helpSection, nameWidth } from './section.ts';
import { wrap } from './wrap.ts';

/** If a command has more flags than this, its help only names the flags in its groups. */
const MAX_DESCRIBED = 20;
/** The page that describes every flag is wrapped at this width, even in a pipe. */
const FULL_WIDTH = 120;

/**
 * Returns the help of a command: its examples, its usual flags, and then the other flags in groups.
 *
 * @param available columns of the terminal
 * @param describesAll whether to describe the flags that the page otherwise only names
 */
export function commandPage(command: Command, available: number, describesAll: boolean): string {
  const { words, operand, help, aliases = [], examples = [] } = command;
  const columns = Math.min(describesAll ? FULL_WIDTH : HELP_WIDTH, available);
  const groups = groupedFlags(command);
  const described = groups.filter((group) => describesAll || isDescribed(group, command));
  const named = groups.filter((group) => !described.includes(group));
  const width = nameWidth(described.flatMap(({ flags }) => flags.map(flagRow)));
  return [
    `  ${wrap(`${help}.`, 2, columns)}\n`,
    `\n  Usage: ippool ${words}${operand === undefined ? '' : ` ${operand}`}${groups.length > 0 ? ' [options]' : ''}\n`,
    aliases.length > 0 ? `  ${wrap(`Also called: ${aliases.join(', ')}`, 4, columns)}\n` : '',
    examples.length > 0 ? exampleSection('Examples', examples, columns) : '',
    ...described.map(({ title, flags }) => helpSection(title, flags.map(flagRow), columns, width)),
    named.length > 0
      ? helpSection(`More options (see ippool ${words} --help --all)`, named.map(namesRow), columns)
      : '',
  ].join('');
}

function isDescribed({ title }: FlagGroup, { flags }: Command): boolean {
  if (title === USUAL_GROUP || title === OUTPUT_GROUP) return true;
  return title !== CONNECTION_GROUP && flags.length <= MAX_DESCRIBED;
}

function flagRow({ name, short, help, fallback }: Flag): HelpRow {
  return [
    `${short === undefined ? '   ' : `-${short},`} --${name}`,
    fallback === undefined ? help : `${help} (default ${fallback})`,
  ];
}

function namesRow({ title, flags }: FlagGroup): HelpRow {
  return [title, flags.map(({ name, short }) => (short === undefined ? `--${name}` : `--${name}/-${short}`)).join(' ')];
}
