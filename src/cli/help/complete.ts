import { type Command, flagsOf } from '../command.ts';
import type { Completed, Flag } from '../parse/flag.ts';
import { parseLine } from '../parse/line.ts';

/** One possible completion of the current word. */
export interface Candidate {
  readonly text: string;
  readonly help?: string;
}

/** The candidates, or the kind of value that must be looked up: the shell lists files and folders, and the service lists networks. */
export type Completion = readonly Candidate[] | Completed;

/**
 * Completes the last word of a line.
 *
 * @param line the words after `ippool`; the last one is the text before the cursor and may be empty
 */
export function complete(line: readonly string[], commands: readonly Command[]): Completion {
  const current = line.at(-1) ?? '';
  const before = line.slice(0, -1);
  const { command, operands } = parseLine(before, commands);
  if (!command) return startingWith(current, wordsAfter(operands[0], commands));

  const flags = flagsOf(command);
  const [name, value] = /^(--[^=]+)=(.*)$/.exec(current)?.slice(1) ?? [before.at(-1), current];
  const flag = flags.find((one) => `--${one.name}` === name || `-${one.short ?? '-'}` === name);
  if (flag && flag.kind !== 'switch') {
    return valuesOf(flag, value ?? '', current.startsWith('--') ? `${name ?? ''}=` : '');
  }

  if (current.startsWith('-')) {
    return startingWith(current, [
      ...flags.map((one) => ({ text: `--${one.name}`, help: one.help })),
      { text: '--help', help: 'Describe the command' },
    ]);
  }

  if (command.words === 'help') return startingWith(current, wordsAfter(operands.at(-1), commands));
  return command.operandChoices
    ? startingWith(
        current,
        command.operandChoices.map((text) => ({ text })),
      )
    : (command.operandCompletes ?? []);
}

/** Completes the value of a flag. For `--flag=value`, each candidate includes `prefix`, because the shell replaces the whole word. */
function valuesOf({ choices, completes }: Flag, value: string, prefix: string): Completion {
  if (choices) {
    return startingWith(
      value,
      choices.map((text) => ({ text })),
    ).map(({ text }) => ({ text: `${prefix}${text}` }));
  }
  return prefix === '' && completes !== undefined ? completes : [];
}

/** The first words of all commands, or the verbs of one noun. */
function wordsAfter(noun: string | undefined, commands: readonly Command[]): Candidate[] {
  const found = new Map<string, string>();
  for (const { words, help } of commands) {
    const [first = '', second] = words.split(' ');
    if (noun === undefined) found.set(first, second === undefined ? help : `Commands for ${first}`);
    else if (first === noun && second !== undefined) found.set(second, help);
  }
  return [...found].map(([text, help]) => ({ text, help }));
}

function startingWith(start: string, candidates: readonly Candidate[]): Candidate[] {
  return candidates.filter(({ text }) => text.startsWith(start));
}
