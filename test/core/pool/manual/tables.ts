// The first two tables of "Which address a request gets" in docs/reference/allocations.md.
import {
  allocationsIn,
  isSameOwner,
  isSameVm,
  type Model,
  type Network,
  type Owner,
  type Period,
  type Pool,
  Refusal,
  type Reservation,
  type Stranger,
} from './state.ts';

export interface Want extends Owner {
  readonly network: string;
  /** The demanded address. */
  readonly ip?: string;
  readonly wish?: string;
  readonly pool?: string;
  readonly mac?: string;
  readonly floating?: boolean;
  readonly outside_ranges?: boolean;
  readonly in_reservation?: boolean;
  /** Set for an import, which may demand an excluded address. */
  readonly inExclusion?: boolean;
  /** The addresses that the other NICs of a declaration demand. */
  readonly leftOut?: readonly string[];
}

export const ROWS = [
  'demanded',
  'reserved',
  'wished',
  'fixed',
  'previous',
  'free',
  'sticky',
  'cooling',
  'former',
] as const;
export type Row = (typeof ROWS)[number];

/** Rows 2 to 10. @throws Refusal */
export function addressFor(model: Model, network: Network, want: Want): { ip: string; row: Row } {
  if (want.ip !== undefined) {
    const code = refusalOf(model, network, want, want.ip);
    if (code) throw new Refusal(code);
    return { ip: want.ip, row: 'demanded' };
  }
  const pool = poolOf(network, want.pool);
  const offered = (want.pool ? pool : network).ips.filter((ip) => !want.leftOut?.includes(ip));
  const allowedIn = (state: Network) =>
    offered.filter((ip) => !refusalOf(model, state, { ...want, outside_ranges: false }, ip));
  const allowed = allowedIn(network);

  const isOpen = (ip: string) => pool.ips.includes(ip) && !network.servers.includes(ip) && !reservationAt(network, ip);
  const open = allowed.filter(isOpen);
  const hasRival = (ip: string, ...kinds: Stranger['kind'][]) =>
    strangersAt(network, ip, ...kinds).some(({ mac }) => mac !== want.mac);
  const isWithheld = (ip: string) => hasRival(ip, 'pin', 'device') || strangersAt(network, ip, 'static').length > 0;
  const isUnseen = (ip: string) => !network.strangers?.some((each) => each.ip === ip);
  const reusable = network.policy === 'oldest' ? allowedIn({ ...network, cooling: [] }).filter(isOpen) : [];
  const notCooling = open.filter((ip) => endOf(network.cooling, ip) === 0);
  // Rows 7 to 9 turn to the addresses at which something was seen only if they have no other.
  const isUnused = [...notCooling, ...reusable].some(isUnseen) ? isUnseen : (ip: string) => !isWithheld(ip);
  const idle = notCooling.filter(isUnused);
  const free = idle.filter((ip) => endOf(network.sticky, ip) === 0);
  const previous = previousOf(network, want);
  const unannounced = allowed.filter((ip) => !network.servers.includes(ip) || reservationAt(network, ip));
  const fixed = unannounced.find((ip) => want.mac && network.fixedMacs[ip] === want.mac);
  const held = network.ips.find((ip) => isHeldFor(network, ip, want) && reservationAt(network, ip)!.nic === want.nic);
  const pinned = offered.find(
    (ip) =>
      strangersAt(network, ip, 'pin').some(({ mac }) => mac === want.mac) &&
      !(want.floating || isWithheld(ip) || isHeldFor(network, ip, want)) &&
      !refusalOf(model, network, { ...want, ip, outside_ranges: true }, ip),
  );
  const isLost = (ip: string) => hasRival(ip, 'pin', 'static') || (want.mac !== undefined && hasRival(ip, 'device'));
  const reserved = (matches: (reservation: Reservation) => boolean) => {
    const ips = allowed.filter((ip) => [reservationAt(network, ip)].some((each) => each && matches(each)));
    const usual = ips.find((ip) => ip === previous) ?? ips[0];
    return ips.find((ip) => ip === want.wish && usual !== fixed && !isWithheld(ip)) ?? usual;
  };
  const ofNic = (matches: (reservation: Reservation) => boolean) => {
    const isOwn = (each?: Reservation) => each !== undefined && isSameOwner(each, want) && matches(each);
    const found = reserved(isOwn);
    if (!found && allowedIn({ ...network, fixedMacs: {} }).some((ip) => isOwn(reservationAt(network, ip)))) {
      throw new Refusal('address_reserved');
    }
    return found;
  };
  const hasFormer = network.reservations.some((each) => each.kind === 'former_address' && isSameOwner(each, want));
  /** Whether the owner has had the address while a reservation for nobody included it. */
  const wasRecordedAt = (ip: string) => {
    const reservation = reservationAt(network, ip);
    const last = network.previous.find((each) => isSameOwner(each, want));
    return reservation?.kind === 'user' && !reservation.vm_id && reservation.addedAt! < (last?.releasedAt ?? 0);
  };
  const rows: Partial<Record<Row, () => string | undefined>> = {
    reserved: () => ofNic(({ kind }) => kind !== 'former_address') ?? reserved(({ kind }) => kind === 'user'),
    wished: () =>
      open
        .filter((ip) => ip === want.wish && !fixed && !pinned && !isWithheld(ip) && !hasRival(ip, 'doubtful'))
        .find((ip) => endOf(network.sticky, ip) === 0 || ip === previous),
    fixed: () => fixed ?? pinned,
    previous: () =>
      unannounced.find((ip) => ip === previous && (hasFormer || pool.ips.includes(ip)) && !isLost(ip)) ??
      offered.find(
        (ip) =>
          ip === (previous ?? held) &&
          (network.outsideRanges.includes(ip) || wasRecordedAt(ip)) &&
          !hasRival(ip, 'pin', 'static', 'device', 'doubtful') &&
          !refusalOf(
            model,
            network,
            { ...want, outside_ranges: true, ...(wasRecordedAt(ip) && { ip, in_reservation: true }) },
            ip,
          ),
      ),
    free: () =>
      pool.strategy === 'random' || (model.isCluster && pool.strategy !== 'lowest')
        ? model.anyOf(free)
        : nextOf(pool, free),
    sticky: () => firstToEnd(network.sticky, idle)[0],
    cooling: () => model.anyOf(firstToEnd(network.cooling, reusable.filter(isUnused))),
    former: () => ofNic(({ kind }) => kind === 'former_address'),
  };
  for (const row of ROWS) {
    const ip = rows[row]?.();
    if (ip === undefined) continue;
    if (row === 'free' || (row === 'wished' && !rows.previous!() && ip === nextOf(pool, free))) pool.lastChoice = ip;
    return { ip, row };
  }
  throw new Refusal('pool_exhausted');
}

/** "Who may have an address": the error of the first state that refuses the request. */
function refusalOf(model: Model, network: Network, want: Want, ip: string): string | undefined {
  const reservation = reservationAt(network, ip);
  const demandsHeld = want.ip === ip && isHeldFor(network, ip, want);
  const isForAnyNic =
    demandsHeld || (reservation?.kind === 'user' && reservation.nic === '' && isSameVm(reservation, want));
  const cooling = network.cooling.find((each) => each.ip === ip);
  const mayEndCooldown = (last: Owner) =>
    isSameOwner(last, want) || (isForAnyNic && isSameVm(last, want)) || (want.floating && last.nic === want.nic);
  if (network.allocations.some((each) => each.ip === ip)) return 'address_taken';
  if (cooling && !mayEndCooldown(cooling)) return 'address_taken';
  const isGateway = !network.hasSubnets && ip === network.ips[0];
  const isImported = want.inExclusion && want.ip === ip && !isGateway;
  if (network.excluded.includes(ip) && !isImported) return 'address_reserved';
  const demandsStatic = want.ip === ip && strangersAt(network, ip, 'static').some(({ mac }) => mac === want.mac);
  const isRecorded = want.outside_ranges || demandsHeld || demandsStatic;
  if (network.outsideRanges.includes(ip) && (!isRecorded || network.hasSubnets)) return 'address_reserved';
  const isOwn = network.outsideRanges.includes(ip) ? isSameVm : isSameOwner;
  const isOpened = want.in_reservation && want.ip === ip && reservation?.kind === 'user' && !reservation.vm_id;
  if (reservation && !isOwn(reservation, want) && !isForAnyNic && !isOpened) return 'address_reserved';
  return fitsMac(model, want, network.fixedMacs[ip]) ? undefined : 'address_reserved';
}

/** The default pool has the addresses outside all pools. If none of them is usable, it is the first pool. */
function poolOf({ pools, excluded, outsideRanges, servers }: Network, wanted: string | undefined): Pool {
  const pool = pools.find(({ name }) => name === wanted)!;
  const isUsable = pool.ips.some((ip) => ![...excluded, ...outsideRanges, ...servers].includes(ip));
  return wanted || isUsable ? pool : (pools.find(({ name }) => name) ?? pool);
}

function strangersAt({ strangers = [] }: Network, ip: string, ...kinds: Stranger['kind'][]): Stranger[] {
  return strangers.filter((each) => each.ip === ip && kinds.includes(each.kind));
}

function isHeldFor(network: Network, ip: string, vm: Owner): boolean {
  const reservation = reservationAt(network, ip);
  return reservation?.kind === 'hold' && isSameVm(reservation, vm);
}

function fitsMac(model: Model, want: Want, fixed: string | undefined): boolean {
  if (fixed === undefined) return true;
  if (want.mac) return want.mac === fixed;
  return !allocationsIn(model).some((each) => each.mac === fixed);
}

/** A hold takes precedence over the reservation around it. */
export function reservationAt({ reservations }: Network, ip: string): Reservation | undefined {
  const found = reservations.filter(({ ips }) => ips.includes(ip));
  return found.find(({ kind }) => kind === 'hold') ?? found[0];
}

function previousOf({ previous, sticky, cooling }: Network, owner: Owner): string | undefined {
  const last = previous.find((each) => isSameOwner(each, owner));
  return [...sticky, ...cooling].find((each) => each.ip === last?.ip && isSameOwner(each, owner))?.ip;
}

/** The choice of `lowest` or `round-robin`. */
function nextOf({ strategy, ips, cursor }: Pool, free: readonly string[]): string | undefined {
  return free.find((ip) => strategy === 'round-robin' && ips.indexOf(ip) > ips.indexOf(cursor!)) ?? free[0];
}

/** When the last period of an address ends; 0 if it has none. */
function endOf(periods: readonly Period[], ip: string): number {
  return Math.max(0, ...periods.filter((period) => period.ip === ip).map(({ until }) => until));
}

function firstToEnd(periods: readonly Period[], ips: readonly string[]): string[] {
  const first = Math.min(...ips.map((ip) => endOf(periods, ip)));
  return ips.filter((ip) => endOf(periods, ip) === first);
}
