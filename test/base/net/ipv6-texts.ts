import * as fc from 'fast-check';
import { formatIPv4 } from '../../../src/base/net/ipv4.ts';

/** Addresses with many zeros, so that runs of every length and place occur, and mapped ones. */
export function address(): fc.Arbitrary<bigint> {
  const group = fc.oneof(fc.constantFrom(0, 0, 0, 1, 0xffff), fc.nat(0xffff));
  const any = fc.array(group, { minLength: 8, maxLength: 8 }).map((groups) => {
    return groups.reduce((value, next) => (value << 16n) | BigInt(next), 0n);
  });
  const mapped = fc.bigInt({ min: MAPPED << 32n, max: (MAPPED << 32n) | 0xffffffffn });
  return fc.oneof({ weight: 7, arbitrary: any }, { weight: 1, arbitrary: mapped });
}

/** All eight groups with four digits each: a form that needs neither of the functions under test. */
export function hexGroups(value: bigint): string {
  return value.toString(16).padStart(32, '0').match(/..../g)!.join(':');
}

/** The address as the URL parser writes it. */
export function inUrl(text: string): string {
  return new URL(`http://[${text}]/`).hostname;
}

/** An address and one of its many spellings. */
export function spelled(): fc.Arbitrary<{ value: bigint; text: string }> {
  const eight = fc.array(fc.boolean(), { minLength: 8, maxLength: 8 });
  const choices = fc.record({ padded: eight, upper: eight, from: fc.nat(8), most: fc.integer({ min: 1, max: 8 }) });
  return fc.tuple(address(), choices, fc.boolean()).map(([value, { padded, upper, from, most }, quad]) => {
    const groups = hexGroups(value)
      .split(':')
      .map((group, i) => (padded[i] === true ? group : group.replace(/^0{1,3}/, '')))
      .map((group, i) => (upper[i] === true ? group.toUpperCase() : group));
    if (quad) groups.splice(6, 2, formatIPv4(Number(value & 0xffffffffn)));
    let to = from;
    while (to < from + most && /^0+$/.test(groups[to] ?? '')) to++;
    if (to === from) return { value, text: groups.join(':') };
    return { value, text: `${groups.slice(0, from).join(':')}::${groups.slice(to).join(':')}` };
  });
}

/** A spelling with up to three changes of the kinds that people and other programs make. */
export function mutated(): fc.Arbitrary<string> {
  const piece = fc.constantFrom(
    ':',
    '::',
    '.',
    '0',
    '00',
    'f',
    'F',
    'g',
    '1',
    '1.2.3.4',
    ' ',
    '\n',
    '%',
    '%1',
    '/',
    '１',
  );
  const change = fc.record({ kind: fc.constantFrom('insert', 'delete', 'replace', 'truncate'), at: fc.nat(45), piece });
  return fc.tuple(spelled(), fc.array(change, { maxLength: 3 })).map(([{ text }, changes]) => {
    let result = text;
    for (const { kind, at, piece } of changes) {
      const i = at % (result.length + 1);
      if (kind === 'truncate') result = result.slice(0, i);
      else result = result.slice(0, i) + (kind === 'delete' ? '' : piece) + result.slice(kind === 'insert' ? i : i + 1);
    }
    return result;
  });
}

/** One to nine groups, with one or two colons at each place between them, and none, one or two at both ends. */
export function* arrangements(): Generator<string> {
  const ends = ['', ':', '::'];
  for (let groups = 1; groups <= 9; groups++) {
    for (let doubled = 0; doubled < 1 << (groups - 1); doubled++) {
      let middle = '';
      for (let i = 0; i < groups - 1; i++) middle += (doubled >> i) & 1 ? 'a::' : 'a:';
      for (const last of ['f', '1.2.3.4']) {
        for (const start of ends) for (const end of ends) yield start + middle + last + end;
      }
    }
  }
}

export const LAST = (1n << 128n) - 1n;
export const MAPPED = 0xffffn; // the first 96 bits of an IPv4-mapped address
