import { type DnsRecord, isText, type RecordType, txtData, type Update } from './message.ts';

// A record belongs to this installation if a TXT record of the same name says so. Both are added and removed in one update:
//
//     web1.vm.test.  A    10.88.0.2
//     web1.vm.test.  TXT  "ippool-owner=site1" "10.88.0.2"

const MARK = 'ippool-owner=';
/** The TTL of the records, in seconds. It is short, because an address can go to another VM at any time. */
const TTL = 60;
/** The maximum number of addresses of one name. It stays below BIND's limit of 100 records of one type and name. */
const MAX_ADDRESSES = 50;
/** The record types that decide whether a record may be added to a name. */
const DECISIVE: readonly RecordType[] = ['TXT', 'A', 'AAAA', 'PTR', 'CNAME', 'NS'];

/** The records that a name should have, as a map from each record's data to its type. */
export type Wanted = ReadonlyMap<string, 'A' | 'AAAA' | 'PTR'>;

export interface ZoneUpdatePlan extends Update {
  /** The records of the name after the update. */
  readonly result: readonly DnsRecord[];
  readonly problem: NameProblem | undefined;
}

export interface NameProblem {
  /** Why some wanted records are not added, and the remedy. */
  readonly text: string;
  /** The first address that is left out, if the name belongs to another tenant. */
  readonly ip?: string;
}

export interface NameState {
  readonly name: string;
  readonly wanted: Wanted;
  readonly existing: readonly DnsRecord[];
  /** Whether the name is the zone's apex, whose NS records do not delegate it. */
  readonly isApex: boolean;
  /** The name of a delegation or DNAME that hides this name. */
  readonly hiddenBy: string | undefined;
}

export interface DnsSite {
  /** Marks the records of this installation. */
  readonly owner: string;
  /** Returns the tenant of an address, or undefined if it has none. */
  readonly tenantAt: (ip: string) => string | undefined;
}

export function isMarker({ type, data }: DnsRecord, owner: string): boolean {
  return type === 'TXT' && data.startsWith(txtData(MARK + owner));
}

/** Decides how to change one name. The prerequisites make the server refuse the update if the records that it relies on have changed. */
export function planName(
  { name, wanted, existing, isApex, hiddenBy }: NameState,
  { owner, tenantAt }: DnsSite,
): ZoneUpdatePlan {
  const markerOf = ({ data }: DnsRecord) => txtData(MARK + owner, data);
  const texts = existing.filter(({ type }) => type === 'TXT');
  const markers = texts.filter((record) => isMarker(record, owner));
  const own = existing.filter((record) => isText(record.type) && markers.some(({ data }) => data === markerOf(record)));
  const kept = own.filter(({ data }) => wanted.has(data));
  const removed = [
    ...own.filter((record) => !kept.includes(record)),
    ...markers.filter(({ data }) => !kept.some((record) => markerOf(record) === data)),
  ];

  const missing: DnsRecord[] = [];
  const holders = wanted.size > 1 ? holdersOf(wanted, own, tenantAt) : undefined;
  let excluded: NameProblem | undefined;
  for (const [data, type] of wanted) {
    if (existing.some((record) => record.type === type && record.data === data)) continue;
    if (holders && !holders.includes(tenantAt(data))) excluded ??= takenProblem(name, holders[0], data);
    else missing.push({ name, type, ttl: TTL, data });
    if (missing.length > MAX_ADDRESSES) break;
  }

  const isOfZone = ({ type }: DnsRecord) => isApex && (type === 'NS' || type === 'SOA');
  const foreign = existing.filter((record) => !own.includes(record) && !markers.includes(record) && !isOfZone(record));
  const conflict = missing.length > 0 ? conflictOf(name, foreign, hiddenBy) : undefined;
  const fitting = conflict === undefined ? missing.slice(0, Math.max(0, MAX_ADDRESSES - kept.length)) : [];
  // All TXT records of a name share one TTL, so a marker must use the existing TTL.
  const ttl = texts[0]?.ttl ?? TTL;
  const added = fitting.flatMap((record): DnsRecord[] => [record, { name, type: 'TXT', ttl, data: markerOf(record) }]);

  const crowded = `${name} has more than ${MAX_ADDRESSES} addresses, and the others are left out. Give the VMs different host names`;
  const text = conflict ?? (!excluded && fitting.length < missing.length ? crowded : undefined);
  const decisive = isApex ? DECISIVE.filter((type) => type !== 'NS') : DECISIVE;
  return {
    prerequisites: (added.length > 0 ? decisive : ['TXT' as const]).flatMap((type) => unchanged(name, type, existing)),
    changes: [...removed.map((record): DnsRecord => ({ ...record, class: 'NONE', ttl: 0 })), ...added],
    result: [...existing.filter((record) => !removed.includes(record)), ...added],
    problem: text === undefined ? excluded : { text },
  };
}

/**
 * Drops each alias whose tenant also uses the name as a host name. The remaining aliases come last, so that a host name wins a name
 * that no tenant holds yet.
 */
export function withoutDisplaced(wanted: Wanted, aliases: ReadonlySet<string>, { tenantAt }: DnsSite): Wanted {
  const hosts = [...wanted].filter(([ip]) => !aliases.has(ip));
  const tenants = new Set(hosts.map(([ip]) => tenantAt(ip)));
  return new Map([...hosts, ...[...wanted].filter(([ip]) => !tenants.has(tenantAt(ip)))]);
}

/**
 * Returns the tenants that may add addresses to a name. These are the tenants of its existing records, as long as one of them still
 * wants the name, and otherwise the first tenant that wants it.
 */
function holdersOf(wanted: Wanted, own: readonly DnsRecord[], tenantAt: DnsSite['tenantAt']): (string | undefined)[] {
  const present = own.map(({ data }) => tenantAt(data));
  if (present.length > 0) for (const ip of wanted.keys()) if (present.includes(tenantAt(ip))) return present;
  const [first = ''] = wanted.keys();
  return [tenantAt(first)];
}

function takenProblem(name: string, tenant: string | undefined, ip: string): NameProblem {
  const holder = tenant === undefined ? 'a VM without a tenant' : `the tenant ${tenant}`;
  return { text: `${name} belongs to ${holder}, so ${ip} is left out. Give that address another host name`, ip };
}

function conflictOf(name: string, foreign: readonly DnsRecord[], hiddenBy: string | undefined): string | undefined {
  if (hiddenBy !== undefined) {
    return `${name} is below ${hiddenBy}, which is delegated or redirected. Add that zone to --dns-zones, or change the name`;
  }
  const isReverse = name.endsWith('.arpa');
  const alternative = isReverse ? 'give the VM another address' : 'give the VM another host name';
  const marker = foreign.find(({ type, data }) => type === 'TXT' && data.startsWith(MARK, 1))?.data;
  if (marker !== undefined) {
    const other = JSON.stringify(marker.slice(1 + MARK.length, 1 + marker.charCodeAt(0)));
    return `${name} belongs to the ippool with --dns-owner ${other}. Release it there, or ${alternative}`;
  }
  const type = foreign.find((record) => record.type !== 'TXT')?.type;
  return type && `${name} has a record that ippool did not create (${type}). Delete that record, or ${alternative}`;
}

/** The prerequisites that a name has exactly its known records of a type (RFC 2136, sections 2.4.2 and 2.4.3). */
function unchanged(name: string, type: RecordType, existing: readonly DnsRecord[]): DnsRecord[] {
  const records = existing.filter((record) => record.type === type).map((record) => ({ ...record, ttl: 0 }));
  return records.length > 0 ? records : [{ name, type, class: 'NONE', ttl: 0, data: '' }];
}
