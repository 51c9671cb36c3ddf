/*
 * Many requests replace a list, although their callers often mean to add to it. This file, vm-losses.ts, and import-losses.ts decide what
 * such a request takes away unasked, and loss-warnings.ts tells the caller. An empty list is a deliberate removal, so it loses nothing.
 */
import { formatMetadata } from '../../api/metadata/metadata-text.ts';
import { METADATA_FIELDS } from '../../api/metadata/metadata-fields.ts';
import type { FencedGroup } from '../../api/schemas/fenced-groups.ts';
import type { TenantRequest } from '../../api/schemas/tokens.ts';
import { abbreviateNames } from '../../base/abbreviate.ts';
import { clipSpans, joinSpans, type Span, subtractSpans } from '../../base/collections/span.ts';
import { lastAddress } from '../../base/net/cidr.ts';
import { formatRange, normalizeRanges, parseRange, type Range } from '../../base/net/range.ts';
import type { TenantSpec } from '../../core/access/decide-tenant.ts';
import { command } from '../../core/engine/wording/remedy.ts';
import { tenantCommand } from '../../core/engine/wording/tenant-command.ts';
import type { NetworkSettings } from '../../core/pool/network/network-settings.ts';
import type { Network } from '../../core/pool/network/network.ts';

export interface Loss {
  readonly warning: string;
  /** The commands that bring back what was lost, and keep what was added. */
  readonly undo: readonly string[];
}

export const REPLACES = 'because the new list replaces the old one';

/** The lists, besides `excluded`, that keep an address from being given to any VM. */
const PROTECTING_LISTS = ['dns_servers', 'ntp_servers', 'routes', 'fixed_macs'] as const;

/**
 * Finds the addresses that a network no longer keeps from VMs.
 *
 * @param after may be the preview of a dry run, which has no allocations
 * @param stored the network with its allocations
 */
export function lostProtections(before: NetworkSettings, after: Network, stored: Network): Loss[] {
  const isFree = (ip: string) => {
    const offset = after.offsetOf(ip);
    const inStored = stored.offsetOf(ip);
    if (offset === undefined || after.assignable.unassignableAt(offset) !== undefined) return false;
    return inStored === undefined || !stored.byOffset(inStored);
  };

  const ofLists = PROTECTING_LISTS.flatMap((field): Loss[] => {
    const entriesIn = ({ meta }: NetworkSettings) =>
      formatMetadata(METADATA_FIELDS[field].kind, meta?.[field]).match(/[^,]+/g) ?? [];
    const kept = entriesIn(after.settings);
    // An entry such as IP=MAC was changed on purpose if the new list still has one of its halves.
    const keptHalves = kept.flatMap(halvesOf);
    const dropped = entriesIn(before).filter((entry) => !halvesOf(entry).some((half) => keptHalves.includes(half)));
    const freed = dropped.flatMap(halvesOf).filter(isFree);
    if (kept.length === 0 || freed.length === 0) return [];

    const warning = `${after.cidrText}: Any VM can get ${abbreviateNames(freed)}, ${REPLACES}`;
    const flag = `--${field.replace('_', '-')}`;
    return [{ warning, undo: [command('network update', after.id, flag, [...dropped, ...kept].join())] }];
  });
  return [...lostExclusions(before, after), ...ofLists];
}

function lostExclusions(before: NetworkSettings, after: Network): Loss[] {
  const kept = excludedRangesOf(after.settings);
  if (kept.length === 0) return [];

  const warningOf = (freed: string) => `${after.cidrText} no longer excludes ${freed}, ${REPLACES}`;
  return lostSpans(after, subtractSpans(excludedRangesOf(before), kept), warningOf);
}

/** Returns a warning for the freed addresses that lie inside the network, with the command that excludes them again. */
export function lostSpans(network: Network, spans: readonly Span[], warningOf: (freed: string) => string): Loss[] {
  const { id, cidr, settings } = network;
  const freed = [...clipSpans(spans, cidr.base, lastAddress(cidr))];
  if (freed.length === 0) return [];

  const textsOf = (all: readonly Span[]) => all.map((span) => formatRange({ ...span, family: cidr.family }));
  const excluded = textsOf(joinSpans([...freed, ...excludedRangesOf(settings)])).join();
  const warning = warningOf(abbreviateNames(textsOf(freed)));
  return [{ warning, undo: [command('network update', id, '--exclude', excluded)] }];
}

/** Returns the excluded ranges of a network, sorted and merged. */
export function excludedRangesOf({ excluded }: NetworkSettings): Range[] {
  return normalizeRanges(excluded.flatMap((text) => parseRange(text) ?? []));
}

/**
 * @param before the VRFs and the existing networks that the tenant had
 * @param requested a list that is omitted counts as empty, but is no deliberate removal
 */
export function lostByTenant(
  before: { readonly vrfs: readonly string[]; readonly networks: readonly Network[] },
  after: TenantSpec,
  requested: Pick<TenantRequest, 'vrfs' | 'networks'>,
): Loss[] {
  const vrfs = requested.vrfs?.length === 0 ? [] : missingFrom(after.vrfs, before.vrfs);
  const isLost = ({ id, vrf }: Network) => !after.networks.includes(id) && !after.vrfs.includes(vrf);
  const networks = requested.networks?.length === 0 ? [] : before.networks.filter(isLost);
  if (vrfs.length + networks.length === 0) return [];

  const names = [...vrfs.map((vrf) => `the VRF ${vrf}`), ...networks.map(({ cidrText }) => cidrText)];
  const whole = {
    ...after,
    vrfs: [...vrfs, ...after.vrfs],
    networks: [...networks.map(({ id }) => id), ...after.networks],
  };
  const warning = `The tenant ${after.name} loses ${abbreviateNames(names)}, because a change must list every VRF and network that stays`;
  return [{ warning, undo: [tenantCommand(whole, after.addresses)] }];
}

/** @param before the members that the group had, if they still exist */
export function lostByFencedGroup(before: FencedGroup, after: FencedGroup): Loss[] {
  const hosts = missingFrom(after.hosts, before.hosts);
  const vms = missingFrom(after.vms, before.vms);
  if (after.vms.length === 0 || hosts.length + vms.length === 0) return [];

  const warning = `The fenced group ${after.name} loses ${abbreviateNames([...hosts, ...vms])}, ${REPLACES}`;
  const flags = ['--hosts', [...hosts, ...after.hosts].join(), '--vms', [...vms, ...after.vms].join()];
  return [{ warning, undo: [command('fenced-group set', after.name, ...flags)] }];
}

/** Joining replaces a host's token. Nothing is lost until then, so there is nothing to undo. */
export function lostByJoining(host: string, served: readonly Network[], granted: readonly Network[]): Loss[] {
  const lost = missingFrom(granted, served).map(({ cidrText }) => cidrText);
  if (lost.length === 0) return [];

  const problem = `If ${host} joins with this secret, it loses its access to ${abbreviateNames(lost)}, ${REPLACES}`;
  return [{ warning: `${problem}. To keep that access, ask for another secret that lists all networks`, undo: [] }];
}

export function missingFrom<T>(list: readonly T[], wanted: readonly T[]): T[] {
  return wanted.filter((each) => !list.includes(each));
}

function halvesOf(entry: string): string[] {
  return entry.split('=');
}
