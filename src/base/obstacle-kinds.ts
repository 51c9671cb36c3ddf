/*
 * An obstacle keeps an address from VMs although the pool's own state would allow it. This table says what each kind means for a request,
 * and has the words that refusals, `ippool address`, `why`, `status`, and the console share. core/pool/network/obstacles.ts applies it.
 */
import { shellWord } from './shell-quote.ts';

/** Who is behind an obstacle. A caller who may not learn a name gets the sentence without it. */
export interface ObstacleFacts {
  readonly host?: string | undefined;
  /** The VM's ID, or for a static address, words such as `VM 100 (web)`. */
  readonly guest?: string | undefined;
}

/** Who gets past an obstacle. With `unless_other`, that is its own VM or NIC, and any request that may be it for lack of a MAC. */
type Passage = 'nobody' | 'own' | 'unless_other';

/** The ways in which a VM comes to an address. An omitted way is open to anyone. */
export interface ObstacleRules {
  /** ippool chooses an address. It first looks for one without any obstacle. */
  readonly choice?: Passage;
  /** The owner gets back the address that it has released. */
  readonly previous?: Passage;
  /** The request, or a pin for its MAC, prefers the address. */
  readonly wish?: Passage;
  /** A request names the address, and is not forced. */
  readonly demand?: Passage;
  /** The VM asks again for the address that it has on record. */
  readonly record?: Passage;
}

interface ObstacleRow extends ObstacleRules {
  /** Returns the words that follow "ADDRESS is". */
  readonly is: (facts: ObstacleFacts) => string;
  /** The value of the API's `limited_by`, and the words that follow "limited by". Absent if a user cannot free such addresses. */
  readonly limit?: readonly [name: string, words: string];
  /** Returns what an operator can do, and the command for that. */
  readonly remedy?: (facts: ObstacleFacts & { readonly ip: string; readonly network: string }) => [string, string];
}

const askWhy = ({ guest = 'VM' }: ObstacleFacts): [string, string] => [
  'Find out why ippool cannot record it',
  `ippool why ${shellWord(guest)}`,
];

/** If several kinds limit the room in a network, `limited_by` names the first. */
const ROWS = {
  running_guest: {
    choice: 'nobody',
    previous: 'own',
    wish: 'own',
    demand: 'own',
    is: ({ host = 'a host', guest }) =>
      `listed by ${host} for ${guest ? `its running guest ${guest}` : 'a running guest'}`,
    limit: ['running_guests', 'unrecorded guests'],
    remedy: askWhy,
  },
  // The host's entry or saved response may be outdated, so a demand gets only a warning.
  listed_vm: {
    choice: 'nobody',
    previous: 'own',
    wish: 'own',
    is: ({ host = 'a host', guest }) => `listed by ${host} for ${guest ? `its VM ${guest}` : 'a VM'}`,
    limit: ['listed_vms', 'unrecorded VMs'],
    remedy: askWhy,
  },
  // A claim can take an address too, so agent-guard.ts refuses a demand for this kind and for a static address, in every commit.
  dispute: {
    choice: 'nobody',
    previous: 'own',
    wish: 'nobody',
    record: 'own',
    is: ({ host = 'a host' }) => `disputed by ${host} after a loss of data, so two guests could get it`,
    limit: ['disputes', 'disputed addresses'],
    remedy: ({ host = 'HOST' }) => ['See what that host reports', `ippool host show ${shellWord(host)}`],
  },
  // The sentence leaves out the MAC, because a VM's ID and MAC suffice to take it over.
  pin: {
    choice: 'own',
    previous: 'own',
    wish: 'own',
    is: ({ host }) => `pinned to a client by a static host of dnsmasq${host ? ` on ${host}` : ''}`,
    limit: ['pins', 'pins of dnsmasq'],
    remedy: ({ host = 'each host', ip }) => [
      `On ${host}, ippool doctor lists the unused pins. Remove each there, as with`,
      unpinCommand(ip),
    ],
  },
  device: {
    choice: 'own',
    previous: 'unless_other',
    wish: 'own',
    is: () => 'used by an unknown device',
    limit: ['devices', 'unknown devices'],
    remedy: ({ network }) => [
      'Move such devices to other addresses, or enlarge the network',
      `ippool drift list -n ${network}`,
    ],
  },
  static_address: {
    choice: 'nobody',
    previous: 'own',
    wish: 'nobody',
    is: ({ host, guest = 'a guest' }) => `a static address of ${guest}${host ? ` on ${host}` : ''}`,
    limit: ['static_addresses', 'static addresses'],
  },
  server: {
    choice: 'nobody',
    previous: 'nobody',
    is: () => 'an address of the machine that runs ippool',
  },
  // The hook may run in a VM, which still gets its own address back.
  hypervisor: { choice: 'nobody', is: () => "the address from which a hypervisor's hook calls" },
  // The reservation is not committed yet.
  imported_reservation: { choice: 'nobody', is: () => 'reserved by this import' },
  // The sighting is old or doubtful, so ippool only prefers other addresses.
  suspected_device: { is: () => 'possibly used by an unknown device' },
} as const satisfies Record<string, ObstacleRow>;

export type ObstacleKind = keyof typeof ROWS;
export const OBSTACLE_KINDS: Readonly<Record<ObstacleKind, ObstacleRow>> = ROWS;

export type ObstacleLimit = Extract<(typeof ROWS)[ObstacleKind], { limit: unknown }>['limit'][0];

export const OBSTACLE_LIMITS = Object.fromEntries(
  Object.values(OBSTACLE_KINDS).flatMap(({ limit }) => (limit ? [limit] : [])),
) as Readonly<Record<ObstacleLimit, string>>;

export function obstacleLimitOf(kind: ObstacleKind): ObstacleLimit | undefined {
  return OBSTACLE_KINDS[kind].limit?.[0] as ObstacleLimit | undefined;
}

/** Returns the words that follow "ADDRESS is". */
export function describeObstacle(obstacle: ObstacleFacts & { readonly kind: ObstacleKind }): string {
  return OBSTACLE_KINDS[obstacle.kind].is(obstacle);
}

/** Returns the command that removes a pin from a libvirt network. @param network quoted for a shell */
export function unpinCommand(ip: string, network = 'NETWORK', flags = '--live --config'): string {
  return `virsh net-update ${network} delete ip-dhcp-host "<host ip='${ip}'/>" ${flags}`;
}
