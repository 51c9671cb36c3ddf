import { type Call, CALLS, Refusal } from './description.ts';

/** A change that has not been applied. */
type Pending = 'new' | 'changed' | 'deleted';
type Query = Partial<Record<string, string>>;

interface FakeSubnet {
  readonly cidr: string;
  readonly gateway?: string | undefined;
  pending?: Pending | undefined;
}

interface FakeVnet {
  readonly zone: string;
  readonly alias?: string | undefined;
  readonly tag?: number | undefined;
  subnets: FakeSubnet[];
  /** What differs while it is `changed`. */
  update?: Pick<FakeVnet, 'alias' | 'tag'> | undefined;
  pending?: Pending | undefined;
}

/** The SDN of the fake of Proxmox VE, with the zones `z1`, which is simple, and `vlans`. */
export class FakeSdn {
  readonly vnets = new Map<string, FakeVnet>();
  /** The other kinds of objects of which one has a pending change. */
  readonly changed = new Set<'zone' | 'controller' | 'fabric' | 'fabric node'>();
  /** The IPAM and the DHCP backend of the zone `z1`. With both, Proxmox gives each guest an address, even without a range. */
  allocator: { ipam?: string; dhcp?: string } = { ipam: 'pve' };
  /** What the IPAM `pve` has given to guests. */
  readonly leases: { vnet: string; subnet: string; ip: string; mac: string; vmid: number; hostname?: string }[] = [];
  /** As in Proxmox VE 9. */
  hasFabrics = true;
  /** The tasks of applies, oldest first. One that runs has no status. */
  readonly tasks: { readonly upid: string; status: string | undefined }[] = [];
  /** With which the next tasks end at once; undefined: they keep running. */
  outcome: string | undefined = 'OK';
  /** Of every vnet on a node, unless that is `available`. */
  readonly statuses = new Map<string, 'pending' | 'error'>();

  /** The member `data` for a call. @throws Refusal */
  respond(call: Call, [first = '', second = '']: readonly string[], query: Query): unknown {
    const stateOf = (kind: Parameters<typeof this.changed.has>[0]) =>
      query.pending && this.changed.has(kind) ? 'changed' : undefined;
    switch (call) {
      case CALLS.vnets:
        return [...this.vnets].flatMap(([vnet, { zone, alias, tag, pending, update }]) =>
          view({ type: 'vnet', vnet }, { zone, alias, tag }, pending, query, update),
        );
      case CALLS.subnets:
        return this.#subnets(first, query);
      case CALLS.zones:
        return [
          { zone: 'z1', type: 'simple', ...this.allocator },
          { zone: 'vlans', type: 'vlan', state: stateOf('zone') },
        ];
      case CALLS.ipam:
        return this.#ipamEntries();
      case CALLS.controllers:
        return [{ controller: 'bgp1', type: 'bgp', state: stateOf('controller') }];
      case CALLS.fabrics:
        if (!this.hasFabrics) throw new Refusal(501, "Method 'GET /cluster/sdn/fabrics/all' not implemented");
        return {
          fabrics: [{ id: 'mesh', state: stateOf('fabric') }],
          nodes: [{ node_id: 'pve1', state: stateOf('fabric node') }],
        };
      case CALLS.tasks:
        return [
          { upid: 'UPID:other', type: 'qmstart', starttime: 1e9 },
          ...this.tasks.map((task, starttime) => ({ ...task, type: 'reloadnetworkall', starttime })),
        ];
      case CALLS.content:
        return [...this.vnets]
          .filter(([, { zone, pending }]) => zone === second && pending !== 'new')
          .map(([vnet]) => ({ vnet, status: this.statuses.get(first) ?? 'available' }));
      case CALLS.apply:
        return this.apply();
      default:
        if (call === CALLS.createVnet) this.#createVnet(query);
        else this.#change(call, first, second, query);
        return null;
    }
  }

  /** Makes all pending changes run, before its task does anything, as Proxmox does. Returns the UPID. */
  apply(): string {
    for (const [id, vnet] of this.vnets) {
      if (vnet.pending === 'deleted') this.vnets.delete(id);
      Object.assign(vnet, vnet.update, { update: undefined });
      vnet.subnets = vnet.subnets.filter(({ pending }) => pending !== 'deleted');
      for (const each of [vnet, ...vnet.subnets]) each.pending = undefined;
    }
    this.changed.clear();
    const upid = `UPID:pve1:${String(this.tasks.length + 1).padStart(8, '0')}:0:0:reloadnetworkall::ippool@pve!read:`;
    this.tasks.push({ upid, status: this.outcome });
    return upid;
  }

  /** Only a zone with DHCP has any, and its gateways are among them. */
  #ipamEntries(): object[] {
    if (this.allocator.ipam !== 'pve' || !this.allocator.dhcp) return [];
    const gateways = [...this.vnets].flatMap(([vnet, { subnets }]) =>
      subnets.flatMap(({ cidr, gateway }) => (gateway ? { vnet, subnet: cidr, ip: gateway, gateway: 1 } : [])),
    );
    return [...gateways, ...this.leases].map((entry) => ({ zone: 'z1', ...entry }));
  }

  #subnets(id: string, query: Query): object[] {
    const { zone, subnets } = this.#vnet(id);
    return subnets.flatMap(({ cidr, gateway, pending }) => {
      const [network, mask] = cidr.split('/');
      const subnet = idOf(zone, cidr);
      return view(
        { type: 'subnet', subnet, id: subnet, vnet: id, zone, cidr, network, mask },
        { gateway },
        pending,
        query,
      );
    });
  }

  #change(call: Call, id: string, subnetId: string, query: Query): void {
    const vnet = this.#vnet(id);
    const subnet = vnet.subnets.find(({ cidr }) => idOf(vnet.zone, cidr) === subnetId);
    if (call === CALLS.updateVnet) {
      vnet.update = { ...vnet.update, alias: query.alias };
      vnet.pending ??= 'changed';
    } else if (call === CALLS.createSubnet) {
      const { subnet: cidr = '', gateway } = query;
      if (
        [...this.vnets.values()].some(
          ({ zone, subnets }) => zone === vnet.zone && subnets.some((each) => each.cidr === cidr),
        )
      ) {
        throw new Refusal(
          500,
          `create sdn subnet object failed: sdn subnet object ID '${idOf(vnet.zone, cidr)}' already defined`,
        );
      }
      vnet.subnets.push({ cidr, gateway, pending: 'new' });
    } else if (call === CALLS.deleteSubnet) {
      if (!subnet || subnet.pending === 'deleted') {
        throw new Refusal(500, 'delete sdn subnet object failed: no such subnet');
      }
      if (subnet.pending === 'new') vnet.subnets = vnet.subnets.filter((each) => each !== subnet);
      else subnet.pending = 'deleted';
    } else if (vnet.subnets.some(({ pending }) => pending !== 'deleted')) {
      throw new Refusal(500, "delete sdn vnet object failed: Can't delete vnet if subnets exists");
    } else if (vnet.pending === 'new') {
      this.vnets.delete(id);
    } else {
      vnet.pending = 'deleted';
    }
  }

  #createVnet({ vnet = '', zone = '', alias, tag }: Query): void {
    const refusal = (reason: string) => new Refusal(500, `create sdn vnet object failed: ${reason}`);
    if (this.vnets.has(vnet)) throw refusal(`sdn vnet object ID '${vnet}' already defined`);
    if (zone !== 'z1' && zone !== 'vlans') throw refusal('cannot lookup undefined type!');
    if (zone === 'vlans' && tag === undefined) throw refusal('missing vlan tag');
    this.vnets.set(vnet, {
      zone,
      alias,
      tag: tag === undefined ? undefined : Number(tag),
      subnets: [],
      pending: 'new',
    });
  }

  #vnet(id: string): FakeVnet {
    const vnet = this.vnets.get(id);
    if (!vnet || vnet.pending === 'deleted') throw new Refusal(500, `sdn vnet '${id}' does not exist`);
    return vnet;
  }
}

function idOf(zone: string, cidr: string): string {
  return `${zone}-${cidr.replace('/', '-')}`;
}

/** An object as a list shows it, if it does. With `pending=1`, the members of a new one are all in `pending`. */
function view(
  identity: object,
  members: object,
  state: Pending | undefined,
  { running, pending }: Query,
  update = {},
): object[] {
  if (!pending) {
    return state === (running ? 'new' : 'deleted') ? [] : [{ ...identity, ...members, ...(!running && update) }];
  }
  return [
    state === 'new'
      ? { ...identity, state, pending: members }
      : { ...identity, ...members, state, pending: state && update },
  ];
}
