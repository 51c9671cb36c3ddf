import type { Allocation } from '../allocation/allocation.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Attributes, Origin, PoolEvent } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { decideRelease } from './release.ts';
import { type AttributesSpec, decideUpdate } from './update.ts';

/*
 * A live migration, as two hypervisors report it. Their reports may arrive in any order:
 *
 *     source   runs ------------------------------- stopped: the VM now runs on the target
 *     target          migration begins -- started ----------------------------------------- runs
 *                     (if it fails, the target reports that it stopped, and the VM still runs on the source)
 */

/** Where a VM runs, as its hypervisor reports it. */
export interface VmHostReport {
  readonly host: string;
  /** True when a migration to this host begins, false when it has ended there, and undefined for an ordinary start. */
  readonly migrating?: boolean | undefined;
  /** Whether the migration is only a start that may still fail. It must not replace the target of a live migration. */
  readonly isTentative?: boolean | undefined;
}

/** Whether an allocation is for a VM that runs on a host, or migrates to it. */
export function isOnHost({ host, migrating_to }: Attributes, name: string): boolean {
  return host === name || migrating_to === name;
}

/** The host of an allocation, and the target of its migration. */
export function placedOn({ host, migrating_to }: Attributes): string[] {
  return [host, migrating_to].filter((name) => name !== undefined);
}

/**
 * Whether an allocation represents the hypervisor `name` itself instead of a guest, and so may use that hypervisor's own address. There are
 * two cases: the allocation is named after the hypervisor, as in an inventory; or it is a floating address that the machines configure
 * themselves, as with keepalived.
 */
export function standsForHost(name: string, vm_id: string, attributes: Attributes): boolean {
  const { floating, mac, host, hostname } = attributes;
  if (floating && mac === undefined && host === undefined) return true;
  const labelOf = (text = '') => text.split('.', 1).join().toLowerCase();
  return !isOnHost(attributes, name) && [vm_id, hostname].map(labelOf).includes(labelOf(name));
}

/** Returns the change of `host` and `migrating_to` that follows from a hypervisor's report. */
export function hostChange({ host, migrating_to }: Attributes, report: VmHostReport | undefined): AttributesSpec {
  if (!report) return {};
  if (report.migrating !== false && migrating_to === report.host) return {}; // the VM starts on the target, but still runs on the source
  if (report.migrating && host !== undefined && host !== report.host) {
    return report.isTentative && migrating_to !== undefined ? {} : { migrating_to: report.host };
  }
  return { host: report.host, migrating_to: null };
}

/**
 * Records that a VM has stopped on a host, and keeps its address. During a migration, it then runs on the other host.
 *
 * @param stopped further changes if the VM runs nowhere now
 */
export function decideHostStop(
  network: Network,
  allocation: Allocation,
  host: string,
  origin: Origin,
  stopped: AttributesSpec = {},
): PoolEvent[] {
  const { attributes } = allocation;
  const isMigrating = attributes.migrating_to !== undefined;
  const change = isMigrating ? migrationEnd(attributes, host) : { ...stopped, running_since: null };
  return decideUpdate(network, allocation, change, origin);
}

/** Returns the change that ends a migration, because the VM has stopped on one of its two hosts. */
function migrationEnd({ host, migrating_to }: Attributes, stoppedOn: string): AttributesSpec {
  return { host: stoppedOn === host ? migrating_to : host, migrating_to: null };
}

/** The result of a host's release request. The events must be committed even if the release is refused. */
export interface HostRelease {
  readonly events: PoolEvent[];
  /** `host_mismatch`: the VM runs on another host, and keeps its address. */
  readonly refusal?: PoolError;
}

/**
 * Decides whether to release the address of a VM that has stopped on a host.
 *
 * @param host the host that asks; if undefined, the address is released wherever the VM runs
 */
export function decideHostRelease(
  network: Network,
  allocation: Allocation,
  host: string | undefined,
  origin: Origin,
): HostRelease {
  const { host: current, migrating_to } = allocation.attributes;
  const isLast = host === current && migrating_to === undefined;
  if (host === undefined || current === undefined || isLast) {
    return { events: decideRelease(network, allocation, 'released', origin) };
  }
  const change = isOnHost(allocation.attributes, host) ? migrationEnd(allocation.attributes, host) : {};
  const remaining = change.host ?? current;
  const { vm_id } = allocation;
  const text = `Nothing was released: ${vm_id} runs on host ${remaining}, not on ${host}`;
  const details = { vm_id, ip: network.ipAt(allocation.offset), host: remaining };
  return {
    events: decideUpdate(network, allocation, change, origin),
    refusal: new PoolError('host_mismatch', text, details),
  };
}
