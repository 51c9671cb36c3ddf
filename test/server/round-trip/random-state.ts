import { type Address, formatAddress } from '../../../src/base/net/address.ts';
import { firstHost, lastAddress, parseCidr, sizeOf } from '../../../src/base/net/cidr.ts';
import type { Range } from '../../../src/base/net/range.ts';
import { PoolError } from '../../../src/base/errors.ts';
import { decideAdopt } from '../../../src/core/pool/decide/adopt.ts';
import { decideAllocate } from '../../../src/core/pool/decide/allocate.ts';
import { decideAddContainer, decideRemoveContainer } from '../../../src/core/pool/decide/container.ts';
import { NETWORK_STATUSES } from '../../../src/core/pool/network/network-status.ts';
import {
  decideAddNetwork,
  decideRemoveNetwork,
  decideUpdateNetwork,
  type NetworkSpec,
} from '../../../src/core/pool/decide/network.ts';
import { decideRelease } from '../../../src/core/pool/decide/release.ts';
import { decideReserve } from '../../../src/core/pool/decide/reservation.ts';
import { withRetired } from '../../../src/core/pool/decide/retire.ts';
import { decideUpdate } from '../../../src/core/pool/decide/update.ts';
import type { Origin, PoolEvent } from '../../../src/core/pool/events/events.ts';
import { REASONS } from '../../../src/core/pool/reservation/reservation-kind.ts';
import { admit } from '../../../src/core/pool/rules/invariants.ts';
import type { MetadataChange } from '../../../src/core/pool/network/metadata.ts';
import type { Network } from '../../../src/core/pool/network/network.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { STRATEGY_NAMES, strategyNamed } from '../../../src/core/pool/space/strategy.ts';
import { Dice } from './dice.ts';

/** A state that a service may be in, and its time. */
export interface RandomState {
  readonly pool: AddressSpace;
  /** Milliseconds since 1970. */
  readonly now: number;
}

/** Earlier versions could store a UUID in either case as an owner of its own. */
const UUID = '550e8400-e29b-41d4-a716-446655440000';
const VMS = [UUID, UUID.toUpperCase(), ...Array.from({ length: 10 }, (_, i) => `vm-${i}`)];
const CIDRS = [
  '10.0.0.0/24',
  '10.0.1.0/28',
  '10.0.2.0/31',
  '10.4.0.0/14',
  'fd00::/120',
  'fd01::/56',
  'fd02::/127',
  '127.0.0.0/28',
];
const CONTAINERS = ['10.0.0.0/8', '10.0.0.0/24', '10.0.0.0/16', 'fd00::/16', 'fd00::/120'];
const VRFS = [undefined, 'blue'];
/** What a request can set, or could in an earlier release. */
const DESCRIPTIONS = ['a "quoted" text', 'U+FFFD \ufffd, half a pair \ud800', 'two\nlines', 'é 网络 🖧'];
/** Several VMs may have it, also in a network that permits it no longer. */
const SHARED_MAC = '52:54:00:00:00:01';
const GUEST_SETTINGS = {
  gateway_on_link: true,
  point_to_point: true,
  search_domains: ['b.test', 'a.test'],
  ntp_servers: ['10.9.0.123'],
  dhcp_lease_seconds: 600,
  boot_server: '10.9.0.69',
  boot_file: 'a, "b"',
  boot_file_uefi: 'ipxe.efi',
};
const LIFETIMES = [undefined, 'run', 'kept'] as const;
const STEPS = 60;
const STEP_NAMES = [
  'add',
  'change',
  'reserve',
  'release',
  'release',
  'update',
  'adopt',
  'contain',
  'delete',
  ...Array<string>(4).fill('allocate'),
];

/** Makes up what happens to networks in two VRFs, with the decisions of the service. Requests that are refused change nothing. */
export function randomState(seed: number): RandomState {
  const world = new World(new Dice(seed));
  for (let step = 0; step < STEPS; step++) world.step();
  world.link('vm-1', 'abcdef00-0000-4000-8000-000000000001');
  world.pool.advance(world.now);
  return world;
}

class World implements RandomState {
  readonly pool = new AddressSpace();
  now = 1_700_000_000_000;
  readonly #dice: Dice;
  #count = 0;

  constructor(dice: Dice) {
    this.#dice = dice;
    while (!this.pool.find('default')) this.#add(); // its settings may be refused
  }

  step(): void {
    const dice = this.#dice;
    this.now += dice.pick([1, 1, 1, 1000, 20_000]);
    this.pool.advance(this.now);
    const network = dice.pick([...this.pool.networks]);
    const allocation = dice.maybe(() => dice.pick([...network.allocations()].slice(0, 50)));
    switch (dice.pick(STEP_NAMES)) {
      case 'add': {
        this.#add();
        return;
      }
      case 'change': {
        const change = { before: [network], cidr: network.cidr, ends: [], at: this.now };
        this.#do(() =>
          decideUpdateNetwork(this.pool, network, this.#settings(network.cidr), this.#origin()).map((event) =>
            event.type === 'network_updated' ? withRetired(event, change) : event,
          ),
        );
        return;
      }
      case 'contain': {
        const cidr = parseCidr(dice.pick(CONTAINERS))!;
        const vrf = dice.pick(VRFS);
        const spec = {
          cidr,
          vrf,
          name: dice.maybe(() => `box-${this.#count++}`),
          tags: dice.maybe(() => ['a', 'b']),
          meta: dice.maybe(() => this.#metadata()),
          status: dice.pick(NETWORK_STATUSES),
        };
        this.#do(() => decideAddContainer(this.pool, `box-${this.#count++}`, spec, this.#origin()));
        return;
      }
      case 'delete': {
        const block = dice.pick([...this.pool.networks, ...this.pool.tree.containers]);
        if (block.id === 'default') return;
        this.#do(() =>
          block.kind === 'container'
            ? decideRemoveContainer(block, this.#origin(), 1e9)
            : decideRemoveNetwork(block, true, this.#origin(), Infinity, 1e9),
        );
        return;
      }
      case 'reserve': {
        this.#reserve(network);
        return;
      }
      case 'release': {
        this.#do(() => (allocation ? decideRelease(network, allocation, 'released', this.#origin()) : []));
        return;
      }
      case 'adopt': {
        const owner = { vm_id: dice.pick(VMS), nic: dice.pick(['', 'eth1']) };
        const spec = { owner, attributes: this.#attributes(), force: dice.chance(0.5) };
        this.#do(() => (allocation ? decideAdopt(network, allocation, spec, this.#origin()) : []));
        return;
      }
      case 'update': {
        const change = {
          ...this.#attributes(),
          missing_since: dice.maybe(() => this.now - 5),
          host: dice.maybe(() => 'a'),
          migrating_to: dice.maybe(() => 'b'),
        };
        this.#do(() => (allocation ? decideUpdate(network, allocation, change, this.#origin()) : []));
        return;
      }
      default: {
        this.#allocate(network);
        return;
      }
    }
  }

  link(vmId: string, linked_uuid: string): void {
    for (const { network, allocation } of this.pool.ofVm(vmId)) {
      this.#do(() => decideUpdate(network, allocation, { linked_uuid }, this.#origin()));
    }
  }

  #add(): void {
    const dice = this.#dice;
    const cidr = parseCidr(dice.pick(CIDRS))!;
    const id = this.pool.find('default') ? `net-${++this.#count}` : 'default';
    const subnets = cidr.family === 4 && this.#count % 4 === 1 && { subnet_length: 30, gateway: undefined };
    const spec = { ...this.#settings(cidr), ...subnets, cidr, vrf: dice.pick(VRFS), special: true };
    this.#do(() => decideAddNetwork(this.pool, id, spec, this.#origin()));
  }

  #settings(cidr: NonNullable<NetworkSpec['cidr']>): NetworkSpec {
    const dice = this.#dice;
    const ranges = () => Array.from({ length: dice.below(4) }, () => this.#range(cidr));
    return {
      gateway: dice.maybe(() => this.#address(cidr)),
      excluded: dice.maybe(ranges),
      ranges: dice.chance(0.2) ? ranges() : undefined,
      strategy: dice.maybe(() => dice.pick(STRATEGY_NAMES)),
      name: dice.maybe(() => `name-${dice.below(1000)}`),
      description: dice.maybe(() => dice.pick(DESCRIPTIONS)),
      tags: dice.maybe(() => ['b', 'a']),
      cooldown_seconds: dice.maybe(() => dice.pick([0, 60, 3600])),
      sticky_seconds: dice.maybe(() => dice.pick([0, 60, 3600])),
      cooldown_policy: dice.maybe(() => dice.pick(['refuse', 'oldest'])),
      ...this.#lifecycle(),
      unique_mac: dice.chance(0.2),
      max_addresses: dice.maybe(() => 1),
      max_prefixes: dice.maybe(() => 1),
      meta: dice.maybe(() => ({ ...this.#metadata(), ...this.#fixedMacs(cidr) })),
      pools: dice.maybe(() => [
        { name: 'a', range: this.#range(cidr), strategy: dice.maybe(() => dice.pick(STRATEGY_NAMES)), ttl: 7200 },
        { name: 'b', share: 1, purpose: 'é', max_addresses: dice.pick([null, 1000]), cooldown_seconds: 60 },
      ]),
    };
  }

  #fixedMacs(cidr: NonNullable<NetworkSpec['cidr']>): MetadataChange {
    const ip = formatAddress(cidr.family, firstHost(cidr) + 1n);
    return this.#count % 3 === 0 ? { fixed_macs: { [ip]: '00:50:56:00:00:07' } } : {};
  }

  #lifecycle() {
    const status = this.#dice.chance(0.8) ? 'active' : this.#dice.pick(NETWORK_STATUSES);
    return { status, expires_at: status === 'reserved' ? this.now + 1e12 : undefined };
  }

  #metadata(): MetadataChange {
    const dice = this.#dice;
    const texts = ['role', 'purpose', 'environment', 'tier', 'region', 'site', 'platform', 'owner', 'account'];
    return {
      ...Object.fromEntries(texts.map((name) => [name, dice.pick([undefined, null, 'prd', 'dev'])])),
      vlan: dice.pick([undefined, null, 1, 4094]),
      mtu: dice.pick([undefined, 9000]),
      domain: dice.pick([undefined, 'example.net']),
      dns_servers: dice.pick([undefined, [], ['10.0.0.53', 'fd00::53']]),
      routes: dice.pick([undefined, [{ to: '::/0', via: 'fd00::1' }]]),
      ...(this.#count % 2 === 0 && GUEST_SETTINGS),
      labels: dice.pick([undefined, null, {}, { team: 'web', 'a/b': 'é "1"' }]),
    };
  }

  #reserve(network: Network): void {
    const dice = this.#dice;
    const spec = {
      range: this.#range(network.cidr),
      reason: dice.pick([...DESCRIPTIONS, REASONS.former_address, REASONS.added_range]),
      responsible: this.#count % 2 === 0 ? 'Platform team' : undefined,
      owner: dice.maybe(() => ({ vm_id: dice.pick(VMS), nic: dice.pick(['', 'eth1']) })),
      expires_at: dice.maybe(() => this.now + dice.pick([500, 1_000_000])),
    };
    this.#do(() => decideReserve(network, `res-${++this.#count}`, spec, this.#origin()));
  }

  #allocate(network: Network): void {
    const dice = this.#dice;
    const vm_id = dice.chance(0.8) ? dice.pick(VMS) : '';
    const key = vm_id === '' ? dice.maybe(() => `key ${dice.below(4)}`) : undefined;
    const nic = vm_id === '' ? '' : dice.pick(['', '', 'eth1', 'eth0#1']);
    const { cidr } = network;
    const isPrefix = cidr.family === 6 && dice.chance(0.3);
    const spec = {
      owner: { vm_id, nic, ...(key === undefined ? {} : { key }) },
      attributes: {
        ...this.#attributes(),
        mac: dice.maybe(() => dice.pick(['auto', SHARED_MAC])),
        lifetime: vm_id === '' ? undefined : LIFETIMES[this.#count % LIFETIMES.length],
      },
      ttl: dice.maybe(() => dice.pick([1, 30, 3600])),
      ip: dice.chance(0.3) ? network.ipAt(this.#address(cidr).value - network.origin) : undefined,
      count: isPrefix ? undefined : dice.pick([undefined, 1, 3, 8]),
      prefixLength: isPrefix ? cidr.prefixLength + dice.below(129 - cidr.prefixLength) : undefined,
    };
    const strategy = strategyNamed(network.settings.strategy, () => dice.next());
    this.#do(() => decideAllocate(this.pool, network, spec, strategy, this.#origin()));
  }

  #attributes() {
    const dice = this.#dice;
    return {
      hostname: dice.maybe(() => `web-${dice.below(9)}.example.net`),
      description: dice.maybe(() => dice.pick(DESCRIPTIONS)),
      tags: dice.maybe(() => ['role:db', 'a']),
      floating: dice.maybe(() => true as const),
      meta: dice.maybe(() => ({
        role: 'db',
        purpose: dice.pick([null, 'é']),
        environment: 'a',
        ...(this.#count % 2 === 0 && { primary: true, aliases: ['www'], ptr: 'mail.example.org' }),
        labels: { 'a/b': '"1"' },
      })),
    };
  }

  #address({ family, base, prefixLength }: NonNullable<NetworkSpec['cidr']>): Address {
    const size = sizeOf({ family, base, prefixLength });
    return { family, value: base + BigInt(this.#dice.below(Number(size < 40n ? size : 40n))) };
  }

  #range(cidr: NonNullable<NetworkSpec['cidr']>): Range {
    const { family, value: first } = this.#address(cidr);
    const last = first + BigInt(this.#dice.pick([0, 0, 3, 20]));
    return { family, first, last: last > lastAddress(cidr) ? first : last };
  }

  #origin(): Origin {
    return { at: this.now, actor: 'test', request_id: 'r' };
  }

  #do(decide: () => readonly PoolEvent[]): void {
    let events: readonly PoolEvent[];
    try {
      events = decide();
    } catch (error) {
      if (error instanceof PoolError) return;
      throw error;
    }
    for (const decided of events) {
      const isStored = decided.type === 'ip_allocated' && this.#dice.chance(0.1);
      const event = isStored ? { ...decided, id: `old.${++this.#count}` } : decided;
      const problem = admit(this.pool, event);
      if (problem !== undefined) throw new Error(problem);
    }
  }
}
