// Compares the rows of a file with the stored devices, and notes what the import would replace or leave behind.
import { quotedExcerpt } from '../../base/input/file-error.ts';
import { isObject } from '../../base/input/json.ts';
import { isSameHostOrShortName } from '../../base/net/host-name.ts';
import { networkWordsOf } from '../../base/remedy.ts';
import { foldVm } from '../../base/uuid.ts';
import { userLabelsOf } from '../../core/own-labels.ts';
import type { NetworkAllocation } from '../../client/client.ts';
import type { FileRows, NetworkOfImport } from '../rows/file-rows.ts';
import type { ImportClient } from '../requests/import-run.ts';
import type { KnownNetworks } from './known-networks.ts';
import { type Identity, identityOfRow, StoredAllocations } from './stored-allocations.ts';

type Row = Readonly<Record<string, unknown>>;

/** The fields that a row replaces as a whole, with the word for one of their values. */
const NOUNS = {
  hostname: 'host name',
  mac: 'MAC',
  aliases: 'alias',
  ptr: 'PTR name',
  labels: 'label',
  tags: 'tag',
  description: 'description',
  role: 'role',
  purpose: 'purpose',
  environment: 'environment',
} as const;
const DNS_FIELD = /^(?:hostname|aliases|ptr)$/;
/** A name that more addresses have, such as `printer` or `dhcp`, identifies no device. */
const MAX_NAMESAKES = 8;

/** Call this after the service has accepted the rows. It also finds the lines that add no allocation. */
export async function compareWithStored(rows: FileRows, client: ImportClient, networks: KnownNetworks): Promise<void> {
  const stored = await StoredAllocations.read(rows, client);
  if (stored.isEmpty) return;
  const networksOf = await networks.finder();
  function* matches() {
    for (const { line, row: sent } of rows.allocations.objects()) {
      const row = asServiceReads(sent);
      const identity = identityOfRow(row);
      let around: readonly NetworkOfImport[] | undefined;
      const isIn = (test: (network: NetworkOfImport) => boolean) =>
        (around ??= networksOf(row, identity.ip)).some(test);
      const isOfVrfAndFamily = (other: NetworkAllocation) =>
        isIn(({ vrf, cidr }) => vrf === other.vrf && cidr.family === (other.ip.includes(':') ? 6 : 4));
      const own = (
        identity.ip === undefined
          ? stored.with('vm_id', identity).filter((other) => isOfSameNic(row, other))
          : stored.with('ip', identity)
      ).find(({ network_id }) => isIn(({ id }) => id === network_id));
      yield { line, row, identity, own, isOfVrfAndFamily };
    }
  }

  /** The stored allocations that the file lists, or that a note has named. Neither kind is left behind. */
  const known = new Set<NetworkAllocation>();
  const adding = new Set<number>();
  for (const { line, row, identity, own } of matches()) {
    rows.existing.add(line);
    if (!own) {
      adding.add(line);
    } else {
      known.add(own);
      for (const reason of replacementsOf({ ...row, mac: identity.mac }, own)) rows.noteChange(line, reason);
      for (const reason of hostAndLeaseOf(row, own)) rows.noteChange(line, reason);
    }
  }
  for (const line of adding) rows.existing.delete(line);
  for (const { line, row, identity, own, isOfVrfAndFamily } of matches()) {
    for (const { subject, former, isNamesake } of formerOf(row, identity, own, stored)) {
      if (known.has(former) || !isOfVrfAndFamily(former)) continue;
      known.add(former);
      const command = `ippool release ${networkWordsOf(former.ip, former.vrf)}`;
      const advice = isNamesake ? '' : `. If that is no longer in use, run ${command}`;
      rows.noteChange(line, `${subject} also keeps the address ${former.ip}${advice}`);
    }
  }
}

/** In JSON, `assigned_to` may name the VM, and tags that are an object are labels. */
function asServiceReads(row: Row): Row {
  const labels = isObject(row.tags) && { labels: row.labels ?? row.tags, tags: undefined };
  return { ...row, vm_id: row.vm_id ?? row.assigned_to, ...labels };
}

function isOfSameNic(row: Row, { vm_id, nic }: NetworkAllocation): boolean {
  return vm_id !== null && foldVm(vm_id) === foldVm(String(row.vm_id)) && nic === (row.nic ?? '');
}

/** Says what a row takes from the allocation that it updates. */
function* replacementsOf(row: Row, stored: NetworkAllocation): Generator<string> {
  const { ip, vm_id, hostname } = stored;
  const before: Row = { ...stored, labels: userLabelsOf(stored) };
  const lost = Object.entries(NOUNS).flatMap(([field, noun]) => {
    const keyOf = (text: string) => (DNS_FIELD.test(field) ? text.toLowerCase().replace(/\.$/, '') : text);
    const kept = new Set(textsOf(row[field]).map(keyOf));
    // An empty value leaves its field alone, except that an empty list removes the tags.
    if (kept.size === 0 && !(field === 'tags' && Array.isArray(row.tags))) return [];
    const gone = textsOf(before[field]).filter((text) => !kept.has(keyOf(text)));
    return gone.map((text) => ({ field, text: `the ${noun} ${quotedExcerpt(text)}` }));
  });
  const isRenamed = lost.some(({ field }) => field === 'hostname');
  const name = vm_id ?? (isRenamed ? '' : hostname);
  const device = name === '' ? ip : `${ip} (${name})`;
  if (lost.length > 0) {
    yield `it replaces ${new Intl.ListFormat('en').format(lost.map(({ text }) => text))} of ${device}`;
  }
  const claimant = vm_id === null && name !== '' && !row.hostname ? row.vm_id : undefined;
  if (typeof claimant === 'string' && !isSameHostOrShortName(claimant, name)) {
    yield `it gives ${device} to the VM ${claimant}`;
  }
}

/** Says if a row moves its VM to another hypervisor, and if it has another expiry than the allocation, which an import does not change. */
function* hostAndLeaseOf(row: Row, stored: NetworkAllocation): Generator<string> {
  const { ip, vm_id, host, linked_uuid, expires_at } = stored;
  if (vm_id !== null && host !== undefined && typeof row.host === 'string' && row.host !== host) {
    yield linked_uuid === undefined
      ? `it moves ${vm_id} from the hypervisor ${host} to ${row.host}`
      : `without its hypervisor: ${vm_id} is on ${host}`;
  }

  const listed = typeof row.expires_at === 'string' ? Date.parse(row.expires_at) : undefined;
  if (!expires_at) {
    if ((listed ?? row.ttl) !== undefined) {
      yield `without its expiry: ${ip} stays permanent, because an import changes no lease`;
    }
  } else if (listed === undefined ? vm_id === null : listed !== Date.parse(expires_at)) {
    yield `the lease of ${ip} still ends at ${expires_at}: to change that, run ippool allocation renew ${networkWordsOf(ip, stored.vrf)} --ttl TIME`;
  }
}

function textsOf(value: unknown): string[] {
  if (isObject(value)) return Object.entries(value).map(([key, text]) => `${key}=${String(text)}`);
  return [value].flat().filter((text): text is string => typeof text === 'string' && text !== '');
}

/**
 * Finds the other allocations of a row's device. An import releases nothing, so the old address stays when a sheet is corrected and
 * imported again. A router or a VM may well have an address in each network, so a name counts only when it comes to the row's address.
 */
function* formerOf(row: Row, identity: Identity, own: NetworkAllocation | undefined, stored: StoredAllocations) {
  const { ip, mac, hostname } = identity;
  for (const former of stored.with('mac', identity)) yield { subject: `its MAC ${mac}`, former };
  if (ip === undefined) return;

  if (!own?.vm_id) {
    for (const former of stored.with('vm_id', identity)) {
      if (isOfSameNic(row, former) && (!mac || !former.mac)) yield { subject: `the VM ${String(row.vm_id)}`, former };
    }
  }

  const namesakes = stored.with('hostname', identity);
  if (namesakes.length > MAX_NAMESAKES || (own && identityOfRow(own).hostname === hostname)) return;
  for (const former of namesakes) {
    if (!isSameHostOrShortName(former.hostname, String(row.hostname))) continue;
    const subject = quotedExcerpt(former.hostname);
    if (former.vm_id === null) yield { subject, former };
    // A name alone is no reason to release the address of a VM, which may be running.
    else if (!row.vm_id) yield { subject: `${subject} (the VM ${former.vm_id})`, former, isNamesake: true };
  }
}
