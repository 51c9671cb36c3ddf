/*
 * Each host keeps a note of how far the data had come when it last called. If the data has not come that far, it has been lost, or replaced
 * with an old copy. No clock is involved. A note is one word, whose parts are separated by `~`:
 *
 *     1~0.0~7.k3x9f0q2m1~42~hook~hv2:hook!,hv3:cni:tenant%3Aacme,hv4:agent
 *     │ │   │            │  │    └ reporters to await after a loss: name, program, realm; `!` stands for `has_started`
 *     │ │   │            │  └ the programs that have started guests with this note
 *     │ │   │            └ the number of addresses that the realm had got in this run; `@REALM` follows unless that is the site
 *     │ │   └ the number and the ID of the run
 *     │ └ the generations of the site and of the realm
 *     └ the format; hosts store notes, so later releases must read this one
 */
import {
  type GuestProgram,
  PROGRAMS,
  type HostReporter,
  type ReporterKey,
  REPORTING_PROGRAMS,
  SITE_REALM,
} from './events.ts';
import type { Roster } from './roster.ts';

export type NotedReporter = ReporterKey & Pick<HostReporter, 'has_started'>;

export interface HostNote {
  readonly siteGeneration: number;
  /** 0 in a note of the site. */
  readonly realmGeneration: number;
  readonly number: number;
  readonly run: string;
  readonly position: number;
  /** The realm of the token that has got the note. The host may have another token by now. */
  readonly realm: string;
  readonly programs: readonly GuestProgram[];
  /** Only a loss needs them, so they stay encoded; see {@link reportersOfNote}. */
  readonly reporters: string;
}

/** With these, a note stays small on any site. The notes of the following hosts name the rest, so the wait still reaches every host. */
const FOLLOWING = 16;
/** The newest hosts are those that the other notes are most likely to lack. */
const NEWEST = 8;
const MAX_CHOSEN = 2 * FOLLOWING + NEWEST;
/** A note that claims more is forged, and would raise the generation beyond what a note can hold. */
const MAX_LOST_GENERATIONS = 1000;

const NOTE =
  /^1~(\d{1,15})\.(\d{1,15})~(\d{1,15})\.(\w{1,32})~(\d{1,15})(?:@([\w.%-]{1,800}))?~([a-z,-]*)~([\w.%:,!-]{0,20000})$/;

/** Returns undefined for anything but a note. */
export function parseNote(text: string): HostNote | undefined {
  const [, site, own, number, run, position, realm = SITE_REALM, programs = '', reporters = ''] = NOTE.exec(text) ?? [];
  if (run === undefined) return undefined;

  return {
    siteGeneration: Number(site),
    realmGeneration: Number(own),
    number: Number(number),
    run,
    position: Number(position),
    realm: unescaped(realm),
    programs: PROGRAMS.filter((program) => programs.split(',').includes(program)),
    reporters,
  };
}

/** Returns the note for the present state, or undefined if no run has begun. @param reporters from {@link encodeReporters} */
export function formatNote(
  roster: Roster,
  realm: string,
  programs: readonly GuestProgram[],
  reporters: string,
): string | undefined {
  const began = roster.currentRun;
  if (!began) return undefined;

  const generations = `${roster.generationOf(SITE_REALM)}.${ownGenerationOf(roster, realm)}`;
  const position = `${roster.positionOf(began, realm) ?? 0}${realm === SITE_REALM ? '' : `@${escaped(realm)}`}`;
  return `1~${generations}~${began.number}.${began.run}~${position}~${programs.join()}~${reporters}`;
}

/** Whether the data lacks something that it had when the note was written. */
export function provesLoss(roster: Roster, note: HostNote, realm: string): boolean {
  const siteLead = note.siteGeneration - roster.generationOf(SITE_REALM);
  if (Math.max(siteLead, note.realmGeneration - ownGenerationOf(roster, realm)) > MAX_LOST_GENERATIONS) return false;
  if (siteLead > 0) return true;
  if (roster.hasForgotten(note.number)) return false;

  const position = note.realm === realm ? note.position : 0;
  return position > (roster.positionOf(note, realm) ?? -1);
}

/** Returns how many losses the data has recorded since the note was written. */
export function lossesSince(roster: Roster, note: HostNote, realm: string): number {
  const ofSite = roster.generationOf(SITE_REALM) - note.siteGeneration;
  const ofRealm = ownGenerationOf(roster, realm) - note.realmGeneration;
  // A realm cannot raise the site's generation, so its own loss may leave that below the note's.
  return Math.max(0, ofSite) + Math.max(0, ofRealm);
}

function ownGenerationOf(roster: Roster, realm: string): number {
  return realm === SITE_REALM ? 0 : roster.generationOf(realm);
}

/**
 * Chooses the reporters for the note of one host.
 *
 * @param all in the order in which their hosts have joined
 * @param maxLength if the names are too long for it, the host itself and its next neighbor come first
 */
export function encodeReporters(all: readonly NotedReporter[], host: string, maxLength = Infinity): string {
  const start = all.findIndex(({ name }) => name === host);
  const ring = [...all.slice(start + 1), ...all.slice(0, start + 1)];
  // The notes of other realms name no host of the site, so the chain must not depend on them.
  const nextOfSite = ring.filter(({ name, realm }) => realm === SITE_REALM && name !== host).slice(0, 1);
  const following = [...new Set([...nextOfSite, ...ring.slice(0, FOLLOWING)])].slice(0, FOLLOWING);
  const own = all.filter(({ name }) => name === host).slice(0, FOLLOWING);
  const newest = all.slice(-NEWEST).reverse();
  const others = following.flatMap((each, index) => [each, ...newest.slice(index, index + 1)]);

  const words: string[] = [];
  let room = maxLength;
  for (const word of new Set([...own, ...others].map(wordOf))) {
    if (word.length > room) continue;
    words.push(word);
    room -= word.length + 1;
  }
  return words.join();
}

function wordOf({ name, program, realm, has_started }: NotedReporter): string {
  const parts = [name, program, ...(realm === SITE_REALM ? [] : [realm])];
  return parts.map(escaped).join(':') + (has_started ? '!' : '');
}

/** Skips whatever is malformed, because a host may have stored anything. */
export function reportersOfNote({ reporters }: HostNote): NotedReporter[] {
  // Scripts and agents are chosen separately.
  return reporters.split(',', 2 * MAX_CHOSEN).flatMap((word) => {
    const [name = '', kind, realm = SITE_REALM] = word.replace(/!$/, '').split(':').map(unescaped);
    const program = REPORTING_PROGRAMS.find((each) => each === kind);
    if (!program || !/^[!-~]{1,255}$/.test(name) || !/^[ -~]{0,253}$/.test(realm)) return [];
    return { name, program, realm, ...(word.endsWith('!') && { has_started: true as const }) };
  });
}

/** The names of hosts, tenants, and tokens are ASCII. */
function escaped(text: string): string {
  return text.replaceAll(/[^\w.-]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
}

function unescaped(text: string): string {
  return text.replaceAll(/%([\dA-F]{2})/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}
