// Turns a line that ippool cannot parse, such as `create subnet lab 10.1.0.0/24`, into the line that the user probably meant. It reads the
// first words (guess-words.ts), and fits the rest into the templates for that meaning (guess-template.ts). The line is printed, never run.
import type { Client } from '../../client/client.ts';
import type { ApiError } from '../../client/errors.ts';
import type { PoolError } from '../../base/errors.ts';
import type { Command } from '../command.ts';
import { connect } from '../connect/connection.ts';
import { targetOf } from '../connect/target.ts';
import type { Io } from '../io.ts';
import { nounOf } from '../parse/command-names.ts';
import { type ParsedLine, parseLine } from '../parse/line.ts';
import { commandLine, didYouMeanLines } from './command-line.ts';
import { type Arguments, fill, type FilledLine, templateOf } from './guess-template.ts';
import { meaningOf, readWords } from './guess-words.ts';
import { kindOf, networkChoicesFor, type OperandKind, rewordedError, WHAT_A_POOL_IS } from './mistaken-operand.ts';

/** The maximum number of words that are looked up in the service. */
const MAX_LOOKUPS = 3;

/**
 * The lines for meanings that no command has, or for arguments that the command does not take. The first row with a line that fits is used.
 * After these rows, each command is tried as it is declared.
 */
export const GUESSES: readonly (readonly [meanings: string, ...templates: string[]])[] = [
  ['pool add', 'network add CIDR [--name NAME]', 'pool add NAME --range RANGE [--network NETWORK]'],
  ['add, network add', 'network add CIDR [--name NAME]'],
  ['device add, device allocate', 'allocate [--hostname NAME] [--ip IP] [--mac MAC] [--network NETWORK]'],
  ['host add', 'allocate --hostname NAME --ip IP [--mac MAC]'],
  ['nic add, nic allocate', 'allocate --nic NIC VM [--ip IP] [--mac MAC] [--network NETWORK]'],
  ['add, allocate, ip add, vm add', 'allocate [VM] [--ip IP] [--mac MAC] [--nic NIC] [--network NETWORK]'],
  ['network allocate', 'allocate --network NETWORK [VM] [--ip IP]'],
  ['free', 'address IP', 'release IP'],
  ['free, next, network free, network next', 'list [NETWORK] --free'],
  ['next, network next', 'allocate [VM] [--network NETWORK]'],
  ['release, free, delete, ip delete', 'release DEVICE'],
  ['release, free, ip delete', 'release --vm VM'],
  ['nic delete, nic release', 'release --vm VM --nic NIC'],
  ['nic show', 'vm show VM'],
  ['vm release', 'vm delete VM'],
  ['delete', 'vm delete VM'],
  ['pool delete', 'pool delete TEXT'],
  ['restore', 'vm restore VM'],
  ['show, check, status, ip show', 'address IP'],
  ['show, ip show, mac show', 'show OWNER'],
  ['show, list, mac show, mac search', 'list --mac MAC'],
  ['mac update', 'allocation edit OWNER --mac MAC'],
  ['show', 'network show NETWORK'],
  ['ip list', 'list [NETWORK]'],
  ['pool list', 'network list', 'pool list'],
  ['network list', 'list NETWORK'],
  ['vm list', 'vm list --host HOST', 'vm list --network NETWORK'],
  ['reservation list', 'reservation list --network NETWORK'],
  ['status, doctor', 'why VM'],
  ['history', 'history OWNER'],
  ['history, network history', 'audit [--resource TEXT]'],
  ['conflicts, network conflicts', 'check [--network NETWORK]', 'drift list'],
  ['sweep, network sweep', 'sweep [CIDR]'],
  ['network stats', 'stats [NETWORK]'],
  ['move, vm move', 'vm move VM --to HOST'],
  ['evacuate, host evacuate, host move, host drain', 'vm move --from HOST --to HOST'],
  ['update, move, vm update', 'vm set VM --ip IP --replace'],
  ['rename, update, vm update', 'vm set VM --hostname NAME'],
  ['rename', 'allocation edit DEVICE --hostname NAME'],
  ['label', 'allocation edit OWNER --label LABEL'],
  ['comment', 'allocation edit OWNER --description TEXT'],
  ['tag', 'allocation edit OWNER --tags TEXT'],
  ['update, vm update', 'allocation edit OWNER [--mac MAC] [--label LABEL]'],
  ['network rename', 'network update NETWORK --name NAME'],
  ['network label', 'network update NETWORK --label LABEL'],
  ['network resize', 'network resize NETWORK --cidr CIDR'],
  ['reserve, reservation add, network reserve', 'reservation add RANGE [--reason TEXT]'],
  ['reserve, reservation add', 'allocate --ip IP --mac MAC [--hostname NAME]'],
  ['unreserve', 'reservation delete RANGE'],
  ['export, network export', 'export [--out FILE] [--network NETWORK]'],
];

/**
 * Returns an error that suggests the command line that the user probably meant, or `error` itself if there is no guess.
 *
 * @param error the parser's refusal of `argv`, or a command's refusal of an operand that may be a noun, as in `get subnets`
 */
export async function withGuess(
  error: PoolError | ApiError,
  argv: readonly string[],
  commands: readonly Command[],
  io: Io,
): Promise<PoolError | ApiError> {
  const line = parseLine(argv, commands);
  const problem = problemOf(line, commands);
  const readings = readingsOf(problem === undefined ? argv : withSetterAsFlag(argv, line), commands).filter(
    // A line that was parsed is a guess only if its operand is a noun or a verb.
    ({ isAsNamed }) => problem !== undefined || !isAsNamed,
  );

  const linesFor = (kinds: Arguments['kinds']) => {
    const rows = readings.flatMap(({ templates, args }) =>
      templates.map((row) => row.flatMap((template) => fill(template, { args, kinds }, commands) ?? [])),
    );
    // A command that exists has its own error for a line with faults.
    const tolerated = line.command ? [0] : [0, 1, 2];
    const ranked = tolerated.flatMap((level) => rows.map((row) => row.filter((each) => faultOf(each) === level)));
    return ranked.find((row) => row.length > 0) ?? [];
  };
  const lines = await checkedLines(linesFor, io);
  const [first] = lines;
  if (!first) return error;

  const texts = lines.map(({ words: [word = '', ...operands], flags }) => commandLine(word, { operands, flags }));
  const lead = problem ?? `Unknown command ${readings[0]?.words.join(' ') ?? ''}`;
  const hint = first.command.unknownFlagHints?.[first.dropped[0] ?? ''];
  if (hint !== undefined) return rewordedError(error, `${lead}: ${hint}`);
  return rewordedError(error, [lead, ...cautionFor(first, readings[0]?.meanings), didYouMeanLines(texts)].join('. '));
}

/** 0 for a whole line, 1 if it has no place for a flag, and 2 if the user has left out a value. */
function faultOf({ dropped, lacksValue }: FilledLine): number {
  return lacksValue ? 2 : Math.min(dropped.length, 1);
}

/** Returns the ways to read a line, the more likely one first: as the command that it names, and with as many known words as possible. */
function readingsOf(argv: readonly string[], commands: readonly Command[]) {
  const { command, operands } = parseLine(argv, commands);
  const name = command ? nameIn(argv, command) : [];

  // A line must not repeat a password, because errors end up in logs. Local commands, such as `serve`, have many such flags.
  const hasSecret = ({ flags }: Command) => flags.some(({ name }) => name === 'secret' || name === 'postgres');
  const offered = commands.filter((each) => !each.isHidden && !each.isLocal && !hasSecret(each));

  const names = [
    ...commands.flatMap(({ words, aliases = [] }) => [words, ...aliases]),
    ...GUESSES.flatMap(([meanings]) => meanings.split(', ')),
  ];
  const own = readWords(name, names);
  const longest = readWords([...name, ...operands], names);
  // One of our nouns without a known verb has a better error, which lists the verbs.
  if (command ? !offered.includes(command) : longest.words.length < 2 && isNoun(operands[0], commands)) return [];

  return (name.length > 1 ? [own, longest] : [longest, own]).map(({ words, meanings }) => {
    const templates = meanings.flatMap((meaning) => [
      ...rowsFor(meaning),
      ...offered.filter((each) => meaningOf(each.words) === meaning).map((each) => [templateOf(each)]),
    ]);
    const isAsNamed = words.length === name.length;
    // The command that the user has named comes first, unless a row is about that very command.
    if (command && isAsNamed) {
      templates.splice(name.length > 1 ? rowsFor(meanings[0]).length : 0, 0, [templateOf(command)]);
    }
    const args = argv.filter((_, at) => !words.some((word) => argv.indexOf(word) === at));
    return { words, meanings, isAsNamed, templates, args };
  });
}

/** Rewrites `set-gateway lab 10.1.0.1` as `set lab --gateway 10.1.0.1`. */
function withSetterAsFlag(argv: readonly string[], { command, operands }: ParsedLine): readonly string[] {
  const [setter, flag] = operands.slice(0, 2).flatMap((word) => /^(?:set|change|update)-(.+)/.exec(word) ?? []);
  if (command || flag === undefined || operands.length - operands.indexOf(setter ?? '') !== 3) return argv;
  const last = argv.lastIndexOf(operands.at(-1) ?? '');
  return argv.toSpliced(last, 0, `--${flag}`).map((word) => (word === setter ? 'set' : word));
}

function rowsFor(meaning = ''): string[][] {
  return GUESSES.flatMap(([meanings, ...templates]) => (meanings.split(', ').includes(meaning) ? [templates] : []));
}

/** Says where a line does not do quite what the user's words say. */
function cautionFor({ command, words, flags, dropped }: FilledLine, [meaning = '']: readonly string[] = []): string[] {
  if (dropped.length > 0) return [`ippool ${command.words} has no flag ${dropped.join(', ')}`];
  const has = (flag: string) => words.includes(`--${flag}`) || flag in flags;
  if (command.words === 'vm set' && has('hostname')) {
    return ["Only a VM's host name can change: its ID stays, so hooks and scripts must keep using that ID"];
  }
  const namesVm = command.words === 'allocate' && words[1]?.startsWith('--') === false;
  if (namesVm && has('ip') && /^(?:ip )?add$/.test(meaning)) {
    return ['A name alone means a VM. For a device, put --hostname before its name'];
  }
  return nounOf(meaning) === 'pool' && nounOf(command.words) === 'network' ? [WHAT_A_POOL_IS] : [];
}

/** Chooses the lines again with the help of the service, because only it knows whether `lab` is a network or a VM. It changes nothing. */
async function checkedLines(linesFor: (kinds: Arguments['kinds']) => FilledLine[], io: Io): Promise<FilledLine[]> {
  const lines = linesFor(new Map());
  const { command, names = [], flags = {} } = lines[0] ?? {};
  if (!command || command.isLocal || (names.length === 0 && command.words !== 'allocate')) return lines;
  try {
    if (targetOf(flags, io.env).db !== undefined) return lines;
    const ignore = () => undefined;
    const connection = await connect(flags, io, { missingFolder: undefined, fatal: ignore, onWarning: ignore });
    try {
      const kinds = new Map<string, OperandKind | undefined>();
      for (const text of names.slice(0, MAX_LOOKUPS)) {
        kinds.set(text, await kindOf(connection.client, text, flags.vrf?.toString()));
      }
      return await withNetwork(connection.client, linesFor(kinds));
    } finally {
      await connection.close();
    }
  } catch {
    return lines; // the line reports this failure when the user runs it
  }
}

/** Adds `--network` to a line that `allocate` would refuse without it. */
async function withNetwork(client: Client, lines: FilledLine[]): Promise<FilledLine[]> {
  const [line] = lines;
  if (line?.command.words !== 'allocate' || line.words.includes('--network')) return lines;
  const ip = line.words.find((_, at) => line.words[at - 1] === '--ip') ?? line.flags.ip;
  const choices = await networkChoicesFor(client, { ...line.flags, ip });
  if (choices.length === 0) return lines;
  return choices.map((choice) => ({ ...line, flags: { ...line.flags, ...choice } }));
}

/** Names the word that the parser did not expect. Returns undefined for other faults, such as a missing value. */
function problemOf({ command, operands, tokens }: ParsedLine, commands: readonly Command[]): string | undefined {
  if (!command) {
    const length = isNoun(operands[0], commands) ? 2 : 1;
    return operands.length === 0 ? undefined : `Unknown command ${operands.slice(0, length).join(' ')}`;
  }
  const unknown = tokens.find((token) => token.kind === 'unknown');
  const surplus = operands[command.operand?.split(' ').length ?? 0];
  return unknown ? `Unknown flag ${unknown.name}` : surplus && `Unexpected argument ${surplus}`;
}

function isNoun(word: string | undefined, commands: readonly Command[]): boolean {
  return commands.some(({ words }) => words.startsWith(`${word} `));
}

/** Returns the words by which a line names its command. */
function nameIn(argv: readonly string[], { words, aliases = [] }: Command): string[] {
  return [words, ...aliases].map((name) => name.split(' ')).find((name) => name.every((w) => argv.includes(w))) ?? [];
}
