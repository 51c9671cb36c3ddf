import { THRESHOLDS, type Thresholds } from '../../../src/core/engine/thresholds.ts';
import { Random } from '../random.ts';

export const UUID = '3f2b8c1e-7a4d-4e9b-b1c6-5d0e9f8a7b6c';
const VMS = ['web', UUID, UUID.toUpperCase(), 'db', 'lb1', 'lb2', 'lb3', 'cache'];

/**
 * What differs between seeds. A fault often needs a few features to meet, and the others only get in its way, so each seed
 * exaggerates some features and leaves out others ("swarm testing", Groce et al., 2012).
 */
export interface Profile {
  /** How many operations each client draws. */
  readonly operations: number;
  readonly thresholds: Thresholds;
  readonly compactBytes: number;
  /** The probability that long work pauses at a point where it may. */
  readonly pauses: number;
  /** The most turns of the event loop that a write to the journal takes. */
  readonly diskTurns: number;
  /** Virtual milliseconds in a turn of the event loop. */
  readonly turnMs: number;
  readonly vms: readonly string[];
  /** Whether agents usually report VMs under the UUIDs of domains. */
  readonly hasDomains?: boolean;
  /** How many addresses at the start of a network the requests name. */
  readonly addresses: number;
  /** Whether users sign in with OpenID Connect. */
  readonly hasUsers: boolean;
  /** Whether a renumbering of the first network into the second begins early in the run. */
  readonly isRenumbering: boolean;
  /** Whether the hosts register before the first request. Otherwise some do so by chance. */
  readonly hasAgents?: boolean;
  /** Whether the addresses that requests name lie outside the ranges of the first networks, and are sticky. */
  readonly hasRanges?: boolean;
  /** Whether the first two networks give each VM a subnet. */
  readonly hasSubnets?: boolean;
  /** The probability that a request has each feature. */
  readonly odds: Readonly<Record<Feature, number>>;
  /** Routes that are drawn much more often than usual. */
  readonly favorites?: RegExp;
}

export type Feature = 'ip' | 'floating' | 'lease' | 'ownerless' | 'nic' | 'mac' | 'host' | 'range' | 'token' | 'detail';

type Theme = Partial<Omit<Profile, 'odds'>> & { readonly odds?: Partial<Profile['odds']> };

/** Features that interact, but would seldom be common in the same seed by chance. Half of the seeds have one of these themes. */
const THEMES: readonly Theme[] = [
  // Floating addresses change hands while others look at their owners.
  {
    odds: { ip: 0.9, floating: 0.9, ownerless: 0, token: 0 },
    favorites: /allocations(?:\/bulk)?$|reconcile|DELETE .*vms/,
  },
  // Leases expire and addresses are adopted during a renumbering.
  {
    isRenumbering: true,
    vms: VMS.slice(0, 3),
    addresses: 3,
    turnMs: 150,
    odds: { ip: 0.95, floating: 0, lease: 0.9, ownerless: 0.4, nic: 0, token: 0 },
    favorites: /v1\/allocations(?:\/\{id\})?$/,
  },
  // Leases that agents serve expire into holds, some of them inside reservations, while other VMs want the addresses.
  {
    hasAgents: true,
    turnMs: 150,
    odds: { lease: 0.8, mac: 0.9, host: 0.7, nic: 0.3, ownerless: 0, token: 0 },
    favorites: /v1\/allocations(?:\/\{id\})?$|PUT .*(?:vms|hosts)|reservations/,
  },
  // Domains are linked to VMs that users declare, change, and delete meanwhile.
  {
    hasAgents: true,
    hasDomains: true,
    vms: VMS.filter((id) => id.toLowerCase() !== UUID),
    odds: { mac: 1, host: 0.1, lease: 0.1, ownerless: 0, token: 0 },
    favorites: /(?:PUT|DELETE) .*vms|PUT .*hosts|v1\/import/,
  },
  // Served networks grow and shrink while their hosts report and VMs ask for addresses.
  { hasAgents: true, favorites: /resize|PUT .*hosts|v1\/allocations$/ },
  // VMs with addresses outside the ranges are deleted and come back, while others ask for those addresses or for any.
  {
    hasAgents: true,
    hasRanges: true,
    odds: { ip: 0.6, floating: 0, lease: 0.1, ownerless: 0, token: 0 },
    favorites: /(?:PUT|DELETE) .*vms|replace-addresses|v1\/allocations$/,
  },
  // VMs get their own subnets, while their networks are emptied, reshaped, and given another subnet length.
  {
    hasSubnets: true,
    addresses: 6,
    vms: VMS.slice(0, 3),
    odds: { ip: 0.3, range: 0.05, token: 0 },
    favorites: /v1\/allocations$|ip\/(?:allocate|release)|reservations|resize|split|merge|PATCH .*\{network\}$/,
  },
  // Hosts clean up with complete lists, while scripts, agents, and CNI start and move VMs there.
  {
    hasAgents: true,
    vms: VMS,
    odds: { host: 0.7, lease: 0, ownerless: 0, token: 0 },
    favorites: /reconcile|ip\/allocate|v1\/allocations$|PUT .*hosts.*vms|ADD/,
  },
  // Addresses are recorded in reservations and released, while those reservations come and go.
  {
    turnMs: 5,
    odds: { ip: 0.3, floating: 0, ownerless: 0.4, token: 0 },
    favorites: /reservations$|POST .*v1\/allocations$|release|vms.*restore/,
  },
  // Imports meet changes of their networks, and reserved networks expire.
  { favorites: /import|split|merge|move|restore|(?:DELETE|PATCH) .*\{network\}$|v1\/networks$/ },
];

/** The theme of the seeds in which users sign in, because only they can approve a proposal. */
const REVIEWS: Theme = { operations: 25, turnMs: 60, favorites: /v1\/proposals|decommission/ };

export function profileOf(seed: number): Profile {
  const random = new Random(seed);
  const usual = usualProfile(seed, random);
  const drawn = random.next() < 0.5 ? random.pick(THEMES) : {};
  const theme = usual.hasUsers ? REVIEWS : drawn;
  return { ...usual, ...theme, odds: { ...usual.odds, ...theme.odds } };
}

function usualProfile(seed: number, random: Random): Profile {
  return {
    operations: random.pick([10, 15, 25]),
    thresholds: seed % 2 === 0 ? { largeCommit: 2, batch: 2 } : THRESHOLDS,
    compactBytes: random.pick([2 ** 24, 2 ** 24, 40_000, 8000]),
    pauses: random.pick([0, 0, 0.05, 0.3]),
    diskTurns: random.pick([1, 3, 8]),
    turnMs: random.pick([5, 20, 60]),
    vms: VMS.slice(0, random.pick([3, 5, 8])),
    addresses: random.pick([2, 3, 6]),
    hasUsers: seed % 10 === 3,
    isRenumbering: random.next() < 0.2,
    odds: {
      ip: random.pick([0.2, 0.6, 0.9]),
      floating: random.pick([0, 0.3, 0.9]),
      lease: random.pick([0, 0.3, 0.8]),
      ownerless: random.pick([0, 0.1, 0.4]),
      nic: random.pick([0, 0, 0.3]),
      mac: random.pick([0, 0, 0.3]),
      host: random.pick([0, 0, 0.3]),
      range: random.pick([0, 0, 0.15]),
      token: random.pick([0, 0, 0.3]),
      detail: random.pick([0.05, 0.2]),
    },
  };
}
