import { withinLimit } from '../../../base/collections/list-change.ts';
import { fieldError, PoolError } from '../../../base/errors.ts';
import { severalRealmsError } from '../../../core/engine/scope/realms.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { attachmentKeysOf } from '../../../core/pool/allocation/attachment.ts';
import { declaredPosition } from '../../../core/pool/allocation/declaration.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isDeviceName, isFirstNicName, mayBeFirstNic, newNicName } from '../../../core/pool/owner/nic-name.ts';
import { byPosition } from '../../../core/pool/tree/network-order.ts';
import type { Declaration, DeclaredNic } from './declaration.ts';
import type { VmOptions } from './options.ts';
import { primaryIndexOf } from './primary.ts';
import { hasFixedAddress, shareNetwork, type VmAddress, type VmNic, vmNotFoundError } from './vm.ts';

const MAX_NICS = 16;
const MAX_NETWORKS_OF_NIC = 4;

/** A change of some NICs of a VM. The NICs and networks that it does not name stay. */
export interface Amendment extends Omit<Declaration, 'nics'> {
  readonly changedNics: readonly ChangedNic[];
  /** The names of the NICs whose addresses are released. */
  readonly removedNics: readonly string[];
}

/** A NIC to add or to change. Its `networks` are added to those that it has. */
interface ChangedNic extends Omit<DeclaredNic, 'name'> {
  /** Undefined means the NIC that has one of the networks, or else eth0, or else the VM's first NIC. */
  readonly name: string | undefined;
  readonly removedNetworks: readonly string[];
}

interface Amended {
  readonly declaration: Declaration;
  /** The only allocations that the declaration may release or replace. */
  readonly dropped: readonly LocatedAllocation[];
  /** The fixed addresses that the amendment does not name. */
  readonly kept: readonly LocatedAllocation[];
}

/** A changed NIC with its networks resolved. */
interface Change {
  readonly nic: ChangedNic;
  readonly field: string;
  readonly added: readonly Network[];
  readonly removed: readonly Network[];
  readonly replaces: boolean;
}

/** A NIC after the amendment. It lacks `before` if it is new, and `change` if the amendment does not name it. */
interface Entry {
  readonly before?: VmNic | undefined;
  change?: Change;
}

/**
 * Turns an amendment into a declaration of the whole VM. Call it in the transaction that commits the declaration, so that concurrent
 * amendments all take effect.
 *
 * @throws PoolError `network_not_found`, `allocation_not_found`, `ambiguous_vrf`, `address_mismatch`, `invalid_request`
 */
export function amend(options: VmOptions, scope: Scope, amendment: Amendment): Amended {
  const { changedNics, removedNics, ...rest } = amendment;
  const changes = changedNics.map((nic, index): Change => {
    const resolve = (text: string) => options.visibility.resolveNetwork(scope, text, nic.vrf ?? amendment.vrf);
    const field = `nic_changes.set[${index}]`;
    const replaces = amendment.replace === true;
    return { nic, field, added: nic.networks.map(resolve), removed: nic.removedNetworks.map(resolve), replaces };
  });

  const all = options.finder.assemble(amendment.vmId, allocationsOf(options, scope, amendment, changes)).nics;
  const before = all.filter(hasFixedAddress);
  if (before.length === 0 && changes.every(({ added }) => added.length === 0)) throw vmNotFoundError(amendment.vmId);
  const removed = removedNics.flatMap((name) => nicsNamed(name, before));
  const staying = before.filter((nic) => !removed.includes(nic));
  const entries = entriesOf(staying, changes);

  const dropped = [...removed.flatMap(fixedAddressesOf), ...entries.flatMap(droppedBy)];
  const kept = entries.flatMap(({ before: nic, change }) =>
    fixedAddressesOf(nic).filter((each) => !dropped.includes(each) && !change?.added.includes(each.network)),
  );

  // The changed NICs come first, so that the index in an error is the one in the request.
  const indexOf = ({ change }: Entry) => (change ? changes.indexOf(change) : changes.length);
  const nics = withPositions(entries, before)
    .sort((a, b) => indexOf(a) - indexOf(b))
    .flatMap((entry) => declaredNicOf(entry, before, dropped) ?? []);
  return { declaration: { ...rest, nics: withinLimit(nics, MAX_NICS, 'nic_changes.set') }, dropped, kept };
}

/** Returns the allocations of the VM that is meant: those in the realms of the named networks, and those that were declared with them. */
function allocationsOf(
  { finder, realms }: VmOptions,
  scope: Scope,
  amendment: Amendment,
  changes: readonly Change[],
): LocatedAllocation[] {
  const visible = finder.visible(scope, amendment);
  const named = realms.of(
    changes.flatMap(({ added, removed }) => [...added, ...removed].map((network) => ({ network }))),
  );
  const declared = visible.filter(({ allocation }) => declaredPosition(allocation.attributes) !== undefined);
  const joined = realms.of(declared);

  // A declaration gives each position to one NIC. So two NICs with the same position were declared separately.
  const { nics } = finder.assemble(amendment.vmId, declared);
  const isOneVm = joined.length < 2 || new Set(nics.map(({ position }) => position)).size === nics.length;
  const isMeant = named.length === 0 || joined.length === 0 || named.some((realm) => joined.includes(realm));
  const own = [...named, ...joined];
  if (!isOneVm || !isMeant || (own.length === 0 && realms.of(visible).length > 1)) {
    const networks = [...changes.flatMap(({ added }) => added).map((network) => ({ network })), ...visible];
    throw severalRealmsError(amendment.vmId, networks, 'list all of its NICs (nics, or --only)');
  }
  return visible.filter(({ network }) => own.length === 0 || own.includes(realms.keyOf(network)));
}

function nicsNamed(name: string, nics: readonly VmNic[]): VmNic[] {
  const found = nics.filter((nic) => nic.name === name);
  if (found.length > 0) return found;
  const names = nics.map((nic) => nic.name || 'one without a name').join(', ');
  throw fieldError('nic_changes.remove', `The VM has no NIC ${name} to remove; it has ${names || 'none'}`);
}

/** Pairs each change with the NIC that it means. New NICs come last, so that the guest's first NIC stays first. */
function entriesOf(nics: readonly VmNic[], changes: readonly Change[]): Entry[] {
  const entries: Entry[] = nics.map((before) => ({ before }));
  for (const change of changes) {
    const meant = nicMeantBy(change, nics);
    const entry = meant && entries.find(({ before }) => before === meant);
    if (entry?.change) throw fieldError(change.field, `Two changes concern the NIC ${meant?.name}: combine them`);
    if (entry) entry.change = change;
    else entries.push({ change });
  }
  return entries;
}

/** One MAC may be in several networks, as with a VLAN. So a change that names another NIC in other networks does not mean this one. */
function isMeantByMac(nic: VmNic, change: Change, named: readonly VmNic[]): boolean {
  const { name, mac } = change.nic;
  if (mac === undefined || nic.mac !== mac) return false;
  if (name === undefined || isInAny(nic, [...change.added, ...change.removed])) return true;
  if (named.length > 0) return named.some((each) => shareNetwork(nic, each));
  return change.added.length === 0 || change.replaces || (nic.name === '' && isFirstNicName(name));
}

function nicMeantBy(change: Change, nics: readonly VmNic[]): VmNic | undefined {
  const { field, added, removed } = change;
  const { name, mac, ips = [] } = change.nic;
  const hasIp = ({ network, allocation }: VmAddress) => ips.some((ip) => network.offsetOf(ip) === allocation.offset);
  const named = nics.filter((nic) => nic.name === name);
  const identified = nics.filter((nic) => isMeantByMac(nic, change, named) || fixedAddressesOf(nic).some(hasIp));
  const other = identified.find((nic) => isInAny(nic, added)) ?? identified[0];
  if (other && named.length > 0 && !identified.some((nic) => named.includes(nic))) {
    const text = `The NIC ${name} exists, but its MAC or address belongs to ${other.name || 'the unnamed NIC'}. Remove or rename one NIC first`;
    throw new PoolError('address_mismatch', text, { field });
  }
  const known = named.find((nic) => identified.includes(nic)) ?? other ?? named[0];
  if (known) return known;

  const [first] = nics;
  if (name !== undefined) {
    // A hook leaves a VM's first NIC unnamed.
    const isOtherMac = mac !== undefined && mac !== 'auto' && first?.mac !== undefined;
    return name === 'eth0' && first?.name === '' && !isOtherMac ? first : undefined;
  }

  const [loser, second] = nics.filter((nic) => isInAny(nic, removed));
  if (second) {
    throw fieldError(`${field}.name`, `The NICs ${loser?.name} and ${second.name} are both in that network: name one`);
  }
  const inNetwork = nics.filter((nic) => isInAny(nic, added));
  const candidates = inNetwork.length > 0 ? inNetwork : nics;
  return loser ?? candidates.find((nic) => nic.name === 'eth0') ?? candidates[0];
}

/** Returns the addresses that a change removes from its NIC, and those that it replaces with an address in another network. */
function droppedBy({ before, change }: Entry): VmAddress[] {
  if (!change) return [];
  const addresses = fixedAddressesOf(before);
  const isIn = (network: Network) => addresses.some((each) => each.network === network);
  const absent = change.removed.find((network) => !isIn(network));
  if (absent) {
    throw fieldError(`${change.field}.remove_networks`, `The NIC has no address in ${absent.cidrText} to remove`);
  }

  const dropped = addresses.filter(({ network }) => change.removed.includes(network));
  if (!change.replaces) return dropped;

  for (const { cidr } of change.added.filter((network) => !isIn(network))) {
    const alike = addresses.filter(({ network }) => network.cidr.family === cidr.family);
    if (alike.some((each) => change.removed.includes(each.network))) continue;
    const old = alike.find((each) => !dropped.includes(each) && !change.added.includes(each.network));
    if (old) dropped.push(old);
  }
  return dropped;
}

/** Each NIC keeps its position. A NIC that is not declared takes one too, so that it stays before a new NIC. */
function withPositions(entries: readonly Entry[], all: readonly VmNic[]): (Entry & { readonly position: number })[] {
  let next = 0;
  return entries.map((entry) => {
    const position = Math.max(next, entry.before?.position ?? 0);
    // The declaration may give a hook's address to a new NIC in the same network, which then takes its place.
    const mayBeTaken =
      entry.before?.name === '' &&
      !entry.change &&
      entries.some(
        ({ before, change }) =>
          !before && change && isInAny(entry.before, change.added) && !isAdditional({ change }, all),
      );
    if (!mayBeTaken) next = position + 1;
    return { ...entry, position };
  });
}

/** Returns undefined for a NIC that the declaration need not list. */
function declaredNicOf(
  { before, change, position }: Entry & { readonly position: number },
  all: readonly VmNic[],
  dropped: readonly LocatedAllocation[],
): DeclaredNic | undefined {
  const name = change?.nic.name ?? (before?.name || newNicName((free) => all.some((nic) => nic.name === free)));
  const isRenamed = name !== before?.name;
  // A declaration takes over what it lists. So it lists the address of a hook, an import, or a container only if that must change too.
  const changesAll = change !== undefined && (isRenamed || (change.nic.mac ?? change.nic.primary) !== undefined);
  const isListed = ({ allocation: { nic, size, attributes }, isDeclared, replacedBy }: VmAddress) => {
    if (nic !== before?.name || replacedBy !== undefined) return false;
    return (isDeclared && attachmentKeysOf(attributes).length === 0) || (changesAll && size === 1n);
  };
  const remaining = fixedAddressesOf(before).filter((address) => !dropped.includes(address));
  const isRouter = before === all.find((nic) => nic.addresses.some(hasGateway)) && primaryIndexOf(all) < 0;
  const routers =
    isRouter && change && change.nic.primary === undefined ? displacedRouters(remaining, change.added) : [];
  const staying = remaining.filter((address) => isListed(address) || routers.includes(address.network));

  const networks = [...new Set([...staying.map(({ network }) => network), ...(change?.added ?? [])])];
  if (change && !before && networks.length === 0) {
    throw fieldError(`${change.field}.networks`, `The VM has no NIC ${change.nic.name}, and a new NIC needs a network`);
  }
  if (networks.length === 0) return undefined;

  const listed = { name, position, networks: networks.map(({ id }) => id) };
  if (!change) return listed;

  withinLimit(networks, Math.max(MAX_NETWORKS_OF_NIC, staying.length), `${change.field}.networks`);
  // A renamed NIC is matched by its addresses.
  const { ips = [] } = change.nic;
  const pinned = staying
    .filter(({ network }) => isRenamed && !ips.some((ip) => network.offsetOf(ip) !== undefined))
    .map(({ network, allocation }) => network.ipAt(allocation.offset));
  const gateways = routers.length > 0 && { primary: true, primaryNetworks: routers.map(({ id }) => id) };
  const additional = isAdditional({ before, change }, all) && { isAdditional: true };
  return { ...change.nic, ...listed, ips: [...ips, ...pinned], ...gateways, ...additional };
}

/**
 * Whether a changed NIC cannot be a name for the addresses that a hook has left unnamed. If the first NIC then has at most one address in
 * each family, they are the first NIC's, and a later one such as `eth1` or `backup` needs its own.
 */
function isAdditional({ before, change }: Entry, all: readonly VmNic[]): boolean {
  const name = change?.nic.name ?? before?.name ?? '';
  const unnamed = all.find((nic) => nic.name === '');
  if (!unnamed || unnamed === before || isFirstNicName(name)) return false;

  const ofUnnamed = fixedAddressesOf(unnamed).map(({ network }) => network);
  const first = all.slice(0, all.indexOf(unnamed)).find((nic) => nic !== before);
  const isLater = !mayBeFirstNic(name) || !isDeviceName(name) || first !== undefined || isInAny(before, ofUnnamed);
  const families = [...ofUnnamed, ...fixedAddressesOf(first).map(({ network }) => network)].map(
    ({ cidr }) => cidr.family,
  );
  return isLater && new Set(families).size === families.length;
}

/**
 * A guest takes its gateway from the first address of its NIC, and a new address may come first. If one does, this returns the networks
 * that have provided the gateways so far.
 */
function displacedRouters(addresses: readonly VmAddress[], added: readonly Network[]): Network[] {
  const routers = [4, 6].flatMap(
    (family) => addresses.find((each) => each.network.cidr.family === family && hasGateway(each)) ?? [],
  );
  const fresh = added.filter((network) => !addresses.some((each) => each.network === network));
  const isDisplaced = routers.some(({ network, isDeclared }) =>
    fresh.some((other) => other.cidr.family === network.cidr.family && (!isDeclared || byPosition(other, network) < 0)),
  );
  return isDisplaced ? routers.map(({ network }) => network) : [];
}

function hasGateway({ network }: VmAddress): boolean {
  return network.gateway !== undefined || network.subnets !== undefined;
}

function isInAny(nic: VmNic | undefined, networks: readonly Network[]): boolean {
  return fixedAddressesOf(nic).some(({ network }) => networks.includes(network));
}

function fixedAddressesOf(nic: VmNic | undefined): VmAddress[] {
  return nic?.addresses.filter(({ allocation }) => !allocation.attributes.floating) ?? [];
}
