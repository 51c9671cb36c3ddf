// Fits the arguments of a guess into a template, such as `network add CIDR [--name NAME]`.
import { PoolError } from '../../base/errors.ts';
import { parseAddress } from '../../base/net/address.ts';
import { parseCidr } from '../../base/net/cidr.ts';
import { parseMac } from '../../base/net/mac.ts';
import { parseRange } from '../../base/net/range.ts';
import { type Command, flagsOf } from '../command.ts';
import type { Input } from '../parse/input.ts';
import { canonicalArguments, flagMeantBy, parseLine, type LineToken, tokenize } from '../parse/line.ts';
import { inputOf } from '../parse/program.ts';
import type { OperandKind } from './mistaken-operand.ts';

/** @param kind what has that name in the service, if the service knows it */
type Fits = (text: string, kind: OperandKind | undefined) => boolean;

const isAddress = (text: string) => parseCidr(text) === undefined && parseAddress(withoutLength(text)) !== undefined;
const isMac = (text: string) => /[:-]/.test(text) && parseMac(text) !== undefined;
const isName = (text: string) => !parseRange(text) && !isMac(text) && !/[/=]/.test(text);
const isVm: Fits = (text, kind = 'vm') => isName(text) && kind === 'vm';
const withoutLength = (text: string) => text.replace(/\/\d+$/, '');

/** For each placeholder, the flags and words by which people introduce its value, and what the value must look like. */
const PLACEHOLDERS: Readonly<Record<string, readonly [names: string, fits: Fits]>> = {
  IP: ['ip address addr ip-address to', isAddress],
  MAC: ['mac mac-address', isMac],
  CIDR: ['cidr subnet prefix network range to', (text) => text.includes('/')],
  RANGE: ['range ip address cidr', (text) => parseRange(text) !== undefined],
  NETWORK: [
    'network subnet prefix net pool cidr name id in of for from to',
    (text, kind = 'network') => (isName(text) && kind === 'network') || !!parseCidr(text),
  ],
  VM: ['vm name id vm-id vm-name domain dev to for from', isVm],
  OWNER: [
    'ip address vm name hostname id of for',
    (text, kind) => isVm(text, kind) || kind === 'device' || parseAddress(text) !== undefined,
  ],
  DEVICE: ['ip address name hostname', (text, kind) => kind === 'device' || parseAddress(text) !== undefined],
  NAME: ['name hostname to', (text, kind) => isName(text) && kind === undefined],
  HOST: ['host hypervisor name from to on', (text, kind) => isName(text) && kind !== 'network' && kind !== 'vm'],
  NIC: ['nic interface', (text) => /^(?:eth|en[ops]|net|nic)\d/.test(text)],
  LABEL: ['label labels', (text) => text.includes('=')],
  FILE: ['file out output to', (text) => text.includes('.')],
  TEXT: ['text name reason description hostname ip address mac label tag id', () => true],
};
/** Flags that confirm a change in other programs. A line does no more without them. */
const CONFIRMING: readonly string[] = ['--yes', '-y', '--force'];

/** The commands that change nothing, so that a line may leave out a flag. */
const READS = /(?:list|show|stats|address|search|history|audit)$/;

/** The arguments of a guess, without the words that name its meaning. */
export interface Arguments {
  readonly args: readonly string[];
  readonly kinds: ReadonlyMap<string, OperandKind | undefined>;
}

/** An operand of a template, or a flag with its value. */
interface Part {
  readonly flag: string | undefined;
  readonly word: string;
  readonly isOptional: boolean;
  value?: string | undefined;
}

/** A command line, without the word `ippool`. */
export interface FilledLine {
  readonly command: Command;
  /** The words of the template, with values in place of the placeholders. */
  readonly words: readonly string[];
  /** The names that have filled placeholders. */
  readonly names: readonly string[];
  /** The user's other flags. */
  readonly flags: Input['flags'];
  /** The user's flags that the command lacks. */
  readonly dropped: readonly string[];
  readonly lacksValue: boolean;
}

/** Returns the template for a command as it is declared. Its operands take any text, unless they are named like a placeholder. */
export function templateOf({ words, operand = '' }: Command): string {
  const placeholders = operand.replaceAll(/[a-z]+/g, (name) => {
    const placeholder = name === 'ip' ? 'OWNER' : name.toUpperCase();
    return placeholder in PLACEHOLDERS ? placeholder : 'TEXT';
  });
  return `${words} ${placeholders.replaceAll(/[<>]/g, '')}`.trim();
}

/** Returns undefined if an operand has no place, or if the command refuses the line. */
export function fill(
  template: string,
  { args, kinds }: Arguments,
  commands: readonly Command[],
): FilledLine | undefined {
  const { command } = parseLine(template.split(' '), commands);
  if (!command) return undefined;
  const all = partsOf(template);
  const spelled = withKeywords(template.includes('RANGE') ? withRange(args) : args, all, command);
  const tokens = tokenize(spelled, flagsOf(command), commands);
  const isGiven = (name: string) => tokens.some((token) => token.kind === 'flag' && `--${token.flag.name}` === name);
  const parts = all.filter(({ flag, word }) => !isGiven(flag ?? word));
  const place: Place = (text, takes) => {
    const part = parts.find(
      (each) => !each.value && takes(each) && PLACEHOLDERS[each.word]?.[1](text, kinds.get(text)),
    );
    if (part) part.value = part.word === 'IP' ? withoutLength(text) : text;
    return part !== undefined;
  };
  if (!tokens.every((token) => token.kind !== 'operand' || place(token.text, () => true))) return undefined;
  const respelled = tokens.flatMap((token) => flagFor(token, place, command));
  return lineOf(command, parts, tokenize(respelled, flagsOf(command), []));
}

/** @param others the user's flags that have filled no placeholder */
function lineOf(command: Command, parts: readonly Part[], others: readonly LineToken[]): FilledLine | undefined {
  const dropped = others.flatMap((token) => (token.kind === 'unknown' ? token.name : []));
  const flags = flagsIn(others, command);
  if (!flags) return undefined;
  const kept = parts.filter((part) => !part.isOptional || part.value !== undefined);
  const placeholders = kept.filter(({ word }) => word in PLACEHOLDERS);
  // Without one of the user's flags, a change might do something else. So its line keeps the placeholders, and cannot be pasted.
  const isBlank = dropped.length > 0 && !READS.test(command.words);
  if (isBlank && placeholders.length === 0) return undefined;
  const words = kept.flatMap(({ flag, word, value = word }) => [flag ?? [], isBlank ? word : value].flat());
  // `list --free` has no filters for allocations.
  if (words.includes('--free') && ['vm', 'hostname', 'mac', 'ip'].some((name) => name in flags)) return undefined;
  const values = placeholders.flatMap(({ value }) => value ?? []);
  return {
    command,
    words,
    names: values.filter(isName),
    flags,
    dropped,
    lacksValue: values.length < placeholders.length,
  };
}

function partsOf(template: string): Part[] {
  const matches = template.matchAll(/(\[)?(?:(--\S+) (?=[A-Z]))?([^\s\].]+)\S*/g);
  return Array.from(matches, ([, bracket, flag, word = '']) => ({ flag, word, isOptional: bracket !== undefined }));
}

/** Puts a value into the first empty placeholder that takes it, and returns whether there was one. */
type Place = (text: string, takes: (part: Part) => boolean) => boolean;

function isNamed(placeholder: string, flag: string): boolean {
  return PLACEHOLDERS[placeholder]?.[0].split(' ').some((name) => `--${name}` === flag) === true;
}

/** Returns a flag as the command spells it, or nothing if its value has filled a placeholder. */
function flagFor(token: LineToken, place: Place, command: Command): string[] {
  if (token.kind !== 'flag' && token.kind !== 'unknown') return [];
  const { value } = token;
  const isKnown = token.kind === 'flag';
  const name = isKnown ? `--${token.flag.name}` : token.name;
  if (value && place(value, ({ word, isOptional }) => isNamed(word, name) && !(isKnown && isOptional))) return [];
  if (!isKnown && CONFIRMING.includes(name) && value === undefined) return [];
  if (!isKnown && value === 'json' && ['-o', '-f', '--output', '--format'].includes(name)) return ['--json'];
  const meant = isKnown ? name : (flagMeantBy(name, command) ?? name);
  return [value === undefined ? meant : `${meant}=${value}`];
}

/** Turns words such as `dev web1`, `gateway 10.0.0.1`, `csv`, and `--expired` into the flags that they stand for. */
function withKeywords(args: readonly string[], parts: readonly Part[], command: Command): string[] {
  const isValue = (word = '-') => !word.startsWith('-');
  const isKeyword = (word: string) =>
    command.flags.some(({ name }) => name === word) || parts.some((part) => isNamed(part.word, `--${word}`));
  const choosing = command.flags.filter(({ name }) => ['format', 'output', 'status'].includes(name));
  return args.map((word, at) => {
    if (isValue(word) && !isValue(args[at - 1] ?? '')) return word; // probably the value of a flag
    if (isValue(args[at + 1])) return isKeyword(word) ? `--${word}` : word;
    const choice = word.replace(/^--/, '');
    const flag = isKeyword(choice) ? undefined : choosing.find(({ choices }) => choices?.includes(choice));
    return flag ? `--${flag.name}=${choice}` : word;
  });
}

/** Joins the two ends of a range, as in `A B`, `A to B`, and `--start A --end B`. */
function withRange(args: readonly string[]): readonly string[] {
  const words = args
    .flatMap((word) => /^(?:(?:--)?(?:start|from|end|to)(?:=(.*))?|-)$/.exec(word)?.slice(1) ?? word)
    .filter(Boolean);
  const at = words.findIndex((word, index) => parseRange(`${word}-${words[index + 1] ?? ''}`));
  return at < 0 ? args : words.toSpliced(at, 2, words.slice(at, at + 2).join('-'));
}

/** Returns the values of the known flags, or undefined if the command refuses them. */
function flagsIn(all: readonly LineToken[], command: Command): Input['flags'] | undefined {
  const tokens = all.filter(({ kind }) => kind === 'flag');
  const bare = { ...command, operand: '[none]' }; // the placeholders have checked the operands
  try {
    return inputOf(bare, canonicalArguments({ command, tokens, operands: [], wantsHelp: false }, bare)).flags;
  } catch (error) {
    if (error instanceof PoolError) return undefined;
    throw error;
  }
}
