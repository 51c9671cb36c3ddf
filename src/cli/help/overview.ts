import { type Command, CONNECTION_FLAGS } from '../command.ts';
import { wrap } from './wrap.ts';

/** The list of commands that `ippool --help` prints, or `ippool help network` for one group, in the layout of sade's help. */
export function overview(all: readonly Command[], columns: number): string {
  const commands = all.filter(({ isHidden }) => isHidden !== true);
  const noun = commands.every(({ words }) => nounOf(words) === nounOf(commands[0]?.words ?? ''))
    ? nounOf(commands[0]?.words ?? '')
    : undefined;
  const flags = noun === undefined ? CONNECTION_FLAGS.map(({ name, help }) => [`--${name}`, help] as const) : [];
  const width = Math.max(
    ...[...commands.map(({ words }) => words), ...flags.map(([name]) => name)].map(({ length }) => length),
  );
  const section = (title: string, rows: readonly (readonly [name: string, help: string])[]) =>
    `\n  ${title}\n${rows.map(([name, help]) => `    ${name.padEnd(width)}  ${wrap(help, width + 6, columns)}\n`).join('')}`;
  return [
    `\n  Usage\n    $ ippool ${noun === undefined ? '<command>' : `${noun} <verb>`} [options]\n`,
    ...[...new Set(commands.map(({ group }) => group))].map((group) =>
      section(
        group,
        commands.filter((command) => command.group === group).map(({ words, help }) => [words, help]),
      ),
    ),
    ...(flags.length > 0 ? [section('Options of most commands', flags)] : []),
    `\n  More\n    $ ippool help ${noun === undefined ? 'allocate' : (commands[0]?.words ?? '')}\n\n`,
  ].join('');
}

function nounOf(words: string): string {
  return words.replace(/ .*/, '');
}
