/*
 * After a loss of data, only the hosts know which addresses their guests have. The roster therefore records who reports for each host
 * without an agent, which of them are awaited, and enough about the data's past to recognize a loss from a host's note (note.ts).
 * Agents have their own state. The roster has an agent only if a note has named it while the data did not know it.
 */

/** `hook` also stands for a user's own program, which sends lists or offers. */
export const PROGRAMS = ['hook', 'vm-run', 'cni'] as const;
export type GuestProgram = (typeof PROGRAMS)[number];

export const REPORTING_PROGRAMS = [...PROGRAMS, 'agent'] as const;
export type ReportingProgram = (typeof REPORTING_PROGRAMS)[number];

/** The realm of a caller who speaks for a whole host. Any other realm is `tenant:NAME`, or `token:NAME` for a token with some networks. */
export const SITE_REALM = '';

/** A program that starts guests on a host, and saves their addresses. */
export interface ReporterKey {
  readonly name: string;
  readonly program: ReportingProgram;
  /** A tenant can send any host's name, so its reporters are separate from those of the site, and from those of other tenants. */
  readonly realm: string;
}

export function reporterKeyOf({ name, program, realm }: ReporterKey): string {
  return JSON.stringify([name, program, realm]);
}

/** An address that a guest has, according to its host. */
export interface RosterDispute {
  /** The network's ID. */
  readonly network: string;
  readonly ip: string;
  readonly vm_id: string;
}

export interface HostReporter extends ReporterKey {
  /** What has happened since the last loss. An `idle` reporter was not awaited, but a note may yet show that it has had addresses. */
  readonly status: 'idle' | 'awaited' | 'heard';
  /** The IDs of the networks to which its token is limited. For an inferred reporter, those in which it has addresses. */
  readonly networks?: readonly string[] | undefined;
  /** Set if it has never called, and only allocations or another host's note name it. */
  readonly is_inferred?: true | undefined;
  /** Set if it has started a guest with a note. Only a folder with such a note can speak for it then. */
  readonly has_started?: true | undefined;
  /** What it has reported after a loss, but the data records for another VM or host. No other VM gets these addresses, even once they are free. */
  readonly disputed?: readonly RosterDispute[] | undefined;
  /** When it called last, to within a day; milliseconds since 1970. */
  readonly called_at?: number | undefined;
  /** When it joined, or when an address of its host changed last; milliseconds since 1970. */
  readonly held_at?: number | undefined;
}

/** A reporter whose status is yet to be decided. */
export type ReporterFacts = Omit<HostReporter, 'status'>;

export interface RosterOrigin {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/** A process has opened the data in order to write. That ends the previous run. */
export interface RunBegan extends RosterOrigin {
  readonly type: 'run_began';
  /** Counts from 1. Two copies of the data use the same numbers, but different IDs. */
  readonly number: number;
  readonly run: string;
  /** Only in a snapshot: how many addresses each realm has got in this run. */
  readonly positions?: Readonly<Record<string, number>>;
}

/** Replaces all that is known about a reporter. */
export interface ReporterSet extends RosterOrigin, HostReporter {
  readonly type: 'reporter_set';
}

/** The data lacks changes that callers were told of. The `reporter_set` events that follow say who is awaited. */
export interface LossNoticed extends RosterOrigin {
  readonly type: 'loss_noticed';
  /** A realm's note begins a wait only in that realm. */
  readonly realm: string;
  /** Exceeds that of every note from before the loss, so that those notes begin no second wait. */
  readonly generation: number;
  /** The IDs of the networks with addresses that no host will bring back. They wait for `resume`. */
  readonly networks: readonly string[];
}

/** A user has ended the wait for one host, or all of it. */
export interface WaitResumed extends RosterOrigin {
  readonly type: 'wait_resumed';
  readonly name?: string | undefined;
}

/** All hosts of `serve --wait-for` have been heard since the data was created or lost. */
export interface NamedHostsHeard extends RosterOrigin {
  readonly type: 'named_hosts_heard';
}

/** The host is forgotten, and only its own next call brings it back. */
export interface HostRetired extends RosterOrigin {
  readonly type: 'host_retired';
  readonly name: string;
}

export type RosterEvent = RunBegan | ReporterSet | LossNoticed | WaitResumed | NamedHostsHeard | HostRetired;
