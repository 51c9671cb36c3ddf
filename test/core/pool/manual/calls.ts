// What each call does around the choice of an address, by docs/reference/allocations.md and vms.md, and docs/guides/cni.md and reclaim.md.
import {
  type Allocation,
  allocationsIn,
  allocationsOf,
  copyOf,
  isSameOwner,
  isSameVm,
  type Model,
  networkAround,
  networkOf,
  type Owner,
  poolOf,
  Refusal,
  type Reservation,
} from './state.ts';
import { addressFor, reservationAt, type Want } from './tables.ts';

const CNI_STICKY_SECONDS = 3600;

export interface Request extends Want {
  /** Set for an import, whose rows never mean a NIC with another name. */
  readonly isLiteral?: boolean;
  readonly takesOver?: boolean;
  readonly ttl?: number;
  readonly claim?: boolean;
  readonly host?: string;
}

const isCode = (result: string): boolean => result.includes('_');

/** Returns the addresses of a call, or undoes the call and returns its error code. */
export function attempt(model: Model, call: () => unknown): string[] {
  const before = copyOf(model.networks);
  try {
    const ips = call();
    return Array.isArray(ips) ? ips : [];
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    model.networks = before;
    return [error.message];
  }
}

/** Allocates for all parts of a request. The manual does not say which of several errors is reported. */
function forAll<T>(model: Model, parts: readonly T[], call: (part: T) => Allocation): string[] {
  const results = parts.flatMap((part) => attempt(model, () => [call(part).ip]));
  const code = model.anyOf(results.filter(isCode));
  if (code) throw new Refusal(code);
  return results;
}

/** Row 1. A request without a NIC name and an address also finds a declared NIC. */
function existingOf(model: Model, want: Request): Allocation | undefined {
  const ofVm = networkOf(model, want.network).allocations.filter((each) => isSameVm(each, want));
  const own = ofVm.find(({ nic }) => nic === want.nic);
  if (own || want.nic || want.ip || want.isLiteral) return own;
  const declared = ofVm.filter(({ position }) => position !== undefined).sort((a, b) => a.position! - b.position!);
  const first = model.anyOf(declared.filter(({ position }) => position === declared[0]!.position).map(({ ip }) => ip));
  return declared.find(({ ip, mac }) => ip === first && !(mac && want.mac));
}

export function allocate(model: Model, request: Request): Allocation {
  const { ip, ttl } = request;
  const existing = existingOf(model, request);
  if (existing && ip !== undefined && ip !== existing.ip) throw new Refusal('address_mismatch');
  const allocation = existing ?? takenOver(model, request) ?? created(model, request);
  allocation.mac ??= request.mac;
  const fixed = networkOf(model, request.network).fixedMacs[allocation.ip];
  if (fixed && fixed !== (request.mac ?? fixed)) throw new Refusal('address_reserved');
  if (ttl) allocation.expiresAt = model.now + ttl;
  allocation.missingSince = undefined;
  const hasMoved = existing ? request.host !== existing.host : request.takesOver;
  if (request.host && hasMoved) takeAlong(model, allocation);
  return allocation;
}

/** The addresses that follow another to its new host are no longer missing. The model does not know which are a namesake's. */
function takeAlong(model: Model, moved: Allocation): void {
  for (const each of allocationsOf(model, moved.vm_id!)) {
    if (each.missingSince !== undefined && model.anyOf(['stays', 'follows']) === 'follows') {
      each.missingSince = undefined;
    }
  }
}

/** Requests that succeed or fail together. Their demands come first. */
export function allocateTogether(model: Model, requests: readonly Request[]): string[] {
  const ordered = [...requests.filter(({ ip }) => ip), ...requests.filter(({ ip }) => !ip)];
  const ips = forAll(model, ordered, (each) => allocate(model, each));
  return requests.map((each) => ips[ordered.indexOf(each)]!);
}

/** The entries of a bulk request. The error of an entry may reflect what later entries have got. */
export function allocateEach(model: Model, requests: readonly Request[]): string[] {
  const resultOf = (request: Request) => attempt(model, () => [allocate(model, request).ip])[0]!;
  return requests
    .map(resultOf)
    .map((result, at) => (isCode(result) ? model.anyOf([result, resultOf(requests[at]!)])! : result));
}

/** The short call gives up its MAC rather than fail, and warns if it cannot have its address. */
export function wishFor(model: Model, request: Request): string[] {
  const [first] = attempt(model, () => [allocate(model, request).ip]);
  const ip = isCode(first!) ? allocate(model, { ...request, mac: undefined }).ip : first!;
  return request.wish && request.wish !== ip ? [ip, 'warning'] : [ip];
}

/** A claim, or the failover of a floating address. */
function takenOver(model: Model, request: Request): Allocation | undefined {
  const { vm_id, nic } = request;
  const network = networkOf(model, request.network);
  const found = network.allocations.find(({ ip }) => ip === request.ip);
  if (!found || !(found.vm_id ? found.floating && request.floating : request.claim)) return undefined;
  const reservation = reservationAt(network, found.ip);
  if (reservation?.vm_id && !isSameVm(reservation, request)) throw new Refusal('address_reserved');
  return Object.assign(found, { vm_id, nic });
}

function created(model: Model, request: Request): Allocation {
  const { vm_id, nic, floating } = request;
  const network = networkOf(model, request.network);
  const mac = request.mac ?? allocationsIn(model).find((each) => nic && isSameOwner(each, request) && each.mac)?.mac;
  const { ip, row } = addressFor(model, network, { ...request, mac });
  model.usedRows.add(row);
  const allocation = { ip, vm_id, nic, floating, mac: network.fixedMacs[ip] };
  network.allocations.push(allocation);
  if (network.outsideRanges.includes(ip)) network.sticky = network.sticky.filter((each) => each.ip !== ip);
  network.cooling = network.cooling.filter((each) => each.ip !== ip);
  return allocation;
}

export function release(model: Model, allocations: readonly Allocation[], defaultSticky = 0): void {
  for (const each of allocations) free(model, each, defaultSticky);
}

function free(model: Model, allocation: Allocation, defaultSticky: number): void {
  const { ip, vm_id, nic } = allocation;
  const network = networkAround(model, ip);
  const { cooldown } = poolOf(network, ip);
  const sticky = network.stickySeconds || defaultSticky;
  network.allocations = network.allocations.filter((each) => each.ip !== ip);
  if (cooldown) network.cooling.push({ ip, vm_id, nic, until: model.now + cooldown });
  network.previous.push({ ...allocation, releasedAt: model.now });
  if (sticky && vm_id) network.sticky.push({ ip, vm_id, nic, until: model.now + sticky });
}

/** Completes the last request, whose parts have all seen the same sticky addresses and cursors, and lets time pass. */
export function pass(model: Model, seconds: number): void {
  const now = (model.now += seconds);
  for (const network of model.networks) {
    const hasNoAddress = (owner: Owner) => !network.allocations.some((each) => isSameOwner(each, owner));
    network.sticky = network.sticky.filter(hasNoAddress);
    network.previous = network.previous.filter(hasNoAddress);
    release(
      model,
      network.allocations.filter(({ expiresAt = Infinity }) => expiresAt <= now),
    );
    network.reservations = network.reservations.filter(({ expiresAt = Infinity }) => expiresAt > now);
    for (const pool of network.pools) pool.cursor = pool.lastChoice;
    network.cooling = network.cooling.filter(({ until }) => until > now);
    network.sticky = network.sticky.filter(({ until }) => until > now);
  }
}

export function reserve(model: Model, reservation: Reservation): void {
  const network = networkAround(model, reservation.ips[0]!);
  const isInside = (ip: string) => reservation.ips.includes(ip);
  const isFor = (owner: Owner) => isSameVm(reservation, owner) && ['', owner.nic].includes(reservation.nic);
  const surrounds = !reservation.vm_id && reservation.ips.length > 1;
  const overlaps = (other: Reservation) =>
    other.ips.some(isInside) && !(other.kind === 'hold' && (surrounds || isSameVm(other, reservation)));
  if (network.reservations.some(overlaps)) throw new Refusal('reservation_overlap');
  if (network.allocations.some((each) => isInside(each.ip) && !isFor(each) && !surrounds)) {
    throw new Refusal('address_taken');
  }
  network.reservations.push({ ...reservation, addedAt: model.now });
}

export function unreserve(model: Model, matches: (reservation: Reservation) => boolean): void {
  for (const network of model.networks) network.reservations = network.reservations.filter((each) => !matches(each));
}

const takeFromCni: (allocation: Allocation, isNew: boolean) => unknown = (each) => (each.cni &&= 'borrowed');

/** Gives addresses to the NICs of a declaration, a start, or a container. Each part is one NIC in one network. */
function placeNics(
  model: Model,
  vm: string,
  parts: readonly Request[],
  onPlaced = takeFromCni,
  matchMore?: typeof rename,
): string[] {
  const matches = new Map<Request, Allocation>();
  const isMatched = (allocation: Allocation) => [...matches.values()].includes(allocation);
  const candidatesOf = ({ network }: Request) =>
    networkOf(model, network).allocations.filter((each) => each.vm_id === vm && !each.floating);
  for (const part of parts) {
    const [found, second] = candidatesOf(part).filter(
      ({ ip, nic, mac }) => ip === part.ip || nic === part.nic || (mac && mac === part.mac),
    );
    // A demand for an address that another NIC of the request keeps is also invalid.
    if (second && parts.length > 1) throw new Refusal(model.anyOf(['address_mismatch', 'invalid_request']));
    if (second || (found && isMatched(found))) throw new Refusal('address_mismatch');
    if (found) matches.set(part, found);
  }
  for (const part of parts.filter((each) => !matches.has(each) && !each.ip)) {
    const unnamed = candidatesOf(part).find(({ nic, mac }) => nic === '' && !(mac && part.mac));
    if (unnamed && !isMatched(unnamed)) matches.set(part, unnamed);
  }
  matchMore?.(model, vm, parts, matches);
  for (const [{ nic, mac }, allocation] of matches) Object.assign(allocation, { nic, mac: mac ?? allocation.mac });
  const leftOut = parts.flatMap(({ ip }) => ip ?? []);
  return forAll(model, parts, (part) => {
    const allocation = allocate(model, { ...part, leftOut });
    onPlaced(allocation, !matches.has(part));
    return allocation;
  });
}

/** A new NIC name takes the place of an omitted NIC in the same network. With two names, the declaration is never unclear. */
function rename(model: Model, vm: string, parts: readonly Request[], matches: Map<Request, Allocation>): void {
  const all = allocationsOf(model, vm);
  const isOf = ({ nic, mac }: Request, each: Allocation) => each.nic === nic || (mac && each.mac === mac);
  const renamed = parts.flatMap((part) => {
    const isNew =
      !all.some((each) => isOf(part, each)) && !parts.some((other) => other.nic === part.nic && matches.has(other));
    const former = networkOf(model, part.network).allocations.find((each) => {
      if (!all.includes(each) || each.position === undefined || each.floating || each.cni || (part.mac && each.mac)) {
        return false;
      }
      const keeper = parts.find((other) => isOf(other, each) || matches.get(other)?.nic === each.nic);
      return keeper ? keeper.nic === part.nic : isNew;
    });
    return former && !part.ip && !matches.has(part) ? [[part, former] as const] : [];
  });
  for (const [part, former] of renamed) matches.set(part, former);
}

export function declare(model: Model, vm: string, parts: readonly Request[]): void {
  const ips = placeNics(
    model,
    vm,
    parts.map((part) => ({ ...part, outside_ranges: true })),
    takeFromCni,
    rename,
  );
  release(
    model,
    allocationsOf(model, vm).filter((each) => each.position !== undefined && !each.cni && !ips.includes(each.ip)),
  );
}

export function replace(model: Model, old: Allocation, ip: string): void {
  const { vm_id, nic, mac } = old;
  const network = networkAround(model, ip);
  release(model, [old]);
  const next = allocate(model, { network: network.name, vm_id, nic, mac, ip, outside_ranges: true });
  Object.assign(next, { ...old, ip, mac: mac ?? next.mac, missingSince: undefined });
}

export function attach(model: Model, vm: string, parts: readonly Request[]): string[] {
  placeNics(model, vm, parts, (each, isNew) => (each.cni ??= isNew ? 'owned' : 'borrowed'));
  return allocationsIn(model)
    .filter((each) => each.cni && isSameOwner(each, parts[0]!))
    .map(({ ip }) => ip)
    .sort();
}

export function detach(model: Model, owner: Owner): void {
  const attached = allocationsIn(model).filter((each) => isSameOwner(each, owner));
  release(
    model,
    attached.filter(({ cni, host }) => cni === 'owned' && !host),
    CNI_STICKY_SECONDS,
  );
  for (const each of attached) each.cni = undefined;
}

/** A move places the fixed addresses, and the floating ones that have a host. */
export function move(model: Model, vm: string): void {
  for (const each of allocationsOf(model, vm)) if (each.host || !each.floating) each.missingSince = undefined;
}

export function start(model: Model, vm: string, parts: readonly Request[]): void {
  placeNics(model, vm, parts);
  for (const each of allocationsOf(model, vm)) if (each.host) each.missingSince = undefined;
}

export interface VmList {
  readonly live: readonly string[];
  readonly host?: string;
  readonly network?: string;
  readonly grace_seconds: number;
  readonly dry_run: boolean;
}

export function reconcile(model: Model, { live, host, network, grace_seconds, dry_run }: VmList): void {
  const filtered = network ? networkOf(model, network).allocations : allocationsIn(model);
  const containers = allocationsIn(model).flatMap(({ cni, vm_id }) => (cni ? [vm_id] : []));
  const spared = [...live, ...containers];
  const unlisted = filtered.filter(
    (each) => each.vm_id && !spared.includes(each.vm_id) && (!host || each.host === host),
  );
  const livesElsewhere = ({ vm_id }: Allocation) =>
    host && allocationsOf(model, vm_id!).some((each) => !each.floating && (each.host ?? host) !== host);
  for (const each of unlisted.filter(livesElsewhere)) each.missingSince = undefined;

  const missing = unlisted.filter((each) => !livesElsewhere(each));
  const isDue = ({ missingSince = Infinity }: Allocation) => missingSince + grace_seconds <= model.now;
  const leaked = missing.filter((each) => missing.filter((other) => isSameVm(each, other)).every(isDue));
  for (const each of filtered) if (live.includes(each.vm_id!)) each.missingSince = undefined;
  for (const each of missing) each.missingSince ??= model.now;
  if (!dry_run) release(model, leaked);
}
