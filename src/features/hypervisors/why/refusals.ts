// Finds the refused starts of a VM.
import { DAY_MS } from '../../../base/time-units.ts';
import { nearestHostName } from '../../../base/net/host-name.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import { isSameHost } from '../../../core/pool/owner/normalize.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { ReportedRefusal } from '../host-state/guests.ts';
import type { HostTable } from '../host-state/table.ts';
import { isLimited, type Scope, seesHosts } from '../../../core/engine/scope/scope.ts';
import { readMac } from '../../../base/net/search-text.ts';
import type { Vm } from '../vms/vm.ts';
import type { FindingKind } from './ratings.ts';
import { ago, ASK_OPERATOR, brokenLink, type LinkFinding } from './finding.ts';

/** After this time, a refused start is no news: the VM may have run and been deleted since, or nobody misses it. */
export const REFUSAL_MS = DAY_MS;

export interface HostRefusal extends ReportedRefusal {
  /** Undefined for a token that is limited to networks or to a tenant, and to no host. */
  readonly host: string | undefined;
  /** Whether the VM is not assigned to that host, so that the refused domain is a copy, or has never run. */
  readonly isElsewhere?: boolean;
}

/** Finds a VM's latest refused start. A domain that could not be linked to its VM has a different ID, and is recognized by its MAC. */
export function latestRefusal(hosts: HostTable, scope: Scope, vm: Vm): HostRefusal | undefined {
  const ids = [vm.id, vm.linkedUuid ?? vm.id].map(foldVm);
  const addresses = vm.nics.flatMap((nic) => nic.addresses);
  const hasDomain = hasStarted(addresses);
  const matches = (host: string, { vm_id, macs }: ReportedRefusal) => {
    const hasId = ids.includes(vm_id);
    const hasMac = () =>
      addresses.some(
        ({ network, allocation }) => macs.includes(allocation.attributes.mac ?? '') && hosts.serves(host, network.id),
      );
    // For a limited token, the ID alone is not enough, because another tenant may have a VM with the same ID.
    if (isLimited(scope)) return hasId && (scope.host === undefined ? hasMac() : scope.host === host);
    return hasId || hasMac();
  };
  const found = latest(hosts, matches, hasDomain || isLimited(scope) ? ids : undefined);
  const refusal = found && { ...found, isElsewhere: found.host !== vm.host };
  // The token of a host finds only the refusals of that host, whose agent has shown their texts to the user.
  return refusal && !seesHosts(scope) ? { ...refusal, host: undefined, text: ASK_OPERATOR } : refusal;
}

/** Finds a refusal by host name or MAC. This is for a VM that was refused its first address, and so is not in the pool. */
export function refusalNamed(hosts: HostTable, scope: Scope, text: string): HostRefusal | undefined {
  if (!seesHosts(scope)) return undefined;
  const mac = readMac(text) ?? '';
  const name = nearestHostName(text) ?? text;
  return latest(
    hosts,
    (host, { hostname, macs }) =>
      (scope.host ?? host) === host && (isSameHost(hostname, text) || isSameHost(hostname, name) || macs.includes(mac)),
  );
}

/** The finding for a stopped VM that has addresses. */
export function refusedStart(refusal: HostRefusal, now: number): LinkFinding {
  const kind = refusal.isElsewhere ? 'refused_elsewhere' : 'refused_start';
  return refusedLink(now - refusal.at < REFUSAL_MS ? kind : 'refused_long_ago', 'The last start', refusal, now);
}

/** The finding for a VM without an address. @param text says that it has none */
export function refusedFirstStart(text: string, refusal: HostRefusal, now: number): LinkFinding {
  const { vm_id, hostname = vm_id } = refusal;
  const headline = refusedLink('refused_first_start', `The start of VM ${hostname}`, refusal, now).text;
  return { ...refusedLink('refused_first_start', `${text}: the start of VM ${vm_id}`, refusal, now), headline };
}

/** @param subject the beginning of a sentence */
function refusedLink(kind: FindingKind, subject: string, { host, at, text }: HostRefusal, now: number): LinkFinding {
  return brokenLink(kind, `${subject} was refused${host === undefined ? '' : ` on ${host}`} ${ago(at, now)}`, text);
}

/** @param ids limits the search to the refusals of these VMs, which avoids reading all other refusals */
function latest(
  hosts: HostTable,
  matches: (host: string, refusal: ReportedRefusal) => boolean,
  ids?: readonly string[],
): HostRefusal | undefined {
  let found: HostRefusal | undefined;
  for (const [host, { refusals }] of hosts.guests) {
    for (const refusal of ids?.flatMap((id) => refusals.get(id) ?? []) ?? refusals.values()) {
      if (refusal.at >= (found?.at ?? 0) && matches(host, refusal)) found = { ...refusal, host };
    }
  }
  return found;
}
