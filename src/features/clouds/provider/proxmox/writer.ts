import { abbreviateNames } from '../../../../base/abbreviate.ts';
import { type CreateSubnet, type DeleteSubnet, MARK_TAG, type TagSubnet } from '../../drift/action.ts';
import { formatUsers, recheck } from '../cloud-rules.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { newSubnetGatewayOf } from '../gateway.ts';
import { retagged } from '../tags.ts';
import type { ProviderWriter, SubnetInspection } from '../writer.ts';
import { formatAlias, MAX_ALIAS, parseAlias } from './alias.ts';
import type { ProxmoxApi, ProxmoxChange } from './cluster.ts';
import {
  APPLY,
  createSubnet,
  createVnet,
  deleteSubnet,
  deleteVnet,
  proxmoxCallsOf,
  subnetIdOf,
  updateVnet,
  vnetOf,
} from './requests.ts';
import { bridgesOf, translateProxmoxSubnet } from './resources.ts';
import {
  findOpenApply,
  readLaggingNodes,
  readOtherChanges,
  readVnets,
  refuseAllocatingZone,
  type StagedVnet,
} from './sdn.ts';

/** The pending change that belongs to an action: its vnet and subnet, and their expected state. */
interface Own {
  readonly vnet: string | undefined;
  readonly subnet?: string;
  readonly state: 'new' | 'changed' | 'deleted';
}

/** Creates a separate vnet for each subnet, with an ID derived from the mark. Applies SDN only while nobody else has pending changes. */
export function proxmoxWriter(cluster: ProxmoxApi, ownIpam: string | undefined): ProviderWriter {
  return {
    actions: ['create_subnet', 'delete_subnet', 'tag_subnet'],
    isParentless: true,
    callsOf: proxmoxCallsOf,
    reservedIn: (action) => ({ gateway: newSubnetGatewayOf(action) }),
    async inspect(action, signal) {
      recheck(() => proxmoxCallsOf(action));
      const sdn = new StagedSdn(cluster, await readVnets(cluster, signal), signal);
      if (action.kind === 'create_subnet') return sdn.inspectCreation(action, ownIpam);
      return action.kind === 'tag_subnet' ? sdn.inspectTagging(action) : sdn.inspectDeletion(action as DeleteSubnet);
    },
  };
}

/** Determines the progress of an action from the SDN configuration and its pending changes. Each inspection uses a new instance. */
class StagedSdn {
  readonly #cluster: ProxmoxApi;
  readonly #vnets: readonly StagedVnet[];
  readonly #signal: AbortSignal;

  constructor(cluster: ProxmoxApi, vnets: readonly StagedVnet[], signal: AbortSignal) {
    this.#cluster = cluster;
    this.#vnets = vnets;
    this.#signal = signal;
  }

  async inspectCreation(action: CreateSubnet, ownIpam: string | undefined): Promise<SubnetInspection> {
    const { zone = '', cidr, mark } = action;
    const own = { vnet: vnetOf(mark), subnet: subnetIdOf(action), state: 'new' } as const;
    const vnet = this.#vnets.find((each) => each.vnet === own.vnet);

    if (!vnet) {
      await refuseAllocatingZone(this.#cluster, zone, ownIpam, this.#signal);
      const all = this.#vnets.flatMap((each) => each.subnets.flatMap((subnet) => translateProxmoxSubnet(each, subnet)));
      const subnet = all.find((each) => each.zone === zone && each.cidrs.includes(cidr));
      return { subnet, ...(await this.#unlessBlocked(createVnet(action), own)) };
    }

    if (!hasMark(vnet, mark)) {
      throw new ProviderError(
        'denied',
        `The vnet ${own.vnet} does not have the ownership mark of this subnet: propose the subnet again`,
      );
    }

    const staged = vnet.subnets.find((each) => each.subnet === own.subnet);
    const [subnet] = translateProxmoxSubnet(vnet, staged ?? { subnet: own.subnet, cidr, zone });
    if (!staged) return { subnet, next: this.#call(createSubnet(action)) };
    if (vnet.state ?? staged.state) return { subnet, ...(await this.#unlessBlocked(APPLY, own)) };

    const applying = await this.#whileApplying();
    if (applying) return { subnet, ...applying };
    const nodes = await readLaggingNodes(this.#cluster, zone, own.vnet, this.#signal);
    return nodes.length === 0 ? { subnet } : { subnet, ...waitingFor(`the vnet on ${nodes.join(', ')}`) };
  }

  /** Returns the next step of a change of tags. Only the vnet's alias, which stores the tags, is changed. */
  async inspectTagging(action: TagSubnet): Promise<SubnetInspection> {
    const vnet = this.#vnets.find((each) => hasMark(each, action.mark));
    const staged = vnet?.subnets.find((each) => each.subnet === action.subnet);
    if (!vnet || !staged) {
      throw new ProviderError('denied', `The subnet ${action.subnet} is not in a vnet with ippool's ownership mark`);
    }
    const [subnet] = translateProxmoxSubnet(vnet, staged);
    const current = parseAlias(vnet.alias ?? '');
    const tags = retagged(current.tags ?? {}, action);
    if (!tags && !vnet.state) return { subnet, ...(await this.#whileApplying()) };
    const alias = formatAlias({ ...current, ...(tags && { tags }) });
    if (alias.length > MAX_ALIAS) {
      throw new ProviderError(
        'denied',
        `The alias of ${vnet.vnet} would exceed ${MAX_ALIAS} characters: use fewer tags`,
      );
    }
    const isOwn = !tags && vnet.differences.every((name) => name === 'alias');
    const own = { vnet: isOwn ? vnet.vnet : undefined, state: 'changed' } as const;
    return { subnet, ...(await this.#unlessBlocked(tags ? updateVnet(vnet.vnet, alias) : APPLY, own)) };
  }

  /** Returns the next step of deleting a subnet. Its vnet is deleted too if the vnet has the mark. */
  async inspectDeletion({ subnet: id, cidr, mark }: DeleteSubnet): Promise<SubnetInspection> {
    const marked = this.#vnets.find((each) => hasMark(each, mark));
    const vnet = marked ?? this.#vnets.find(({ subnets }) => subnets.some((each) => each.subnet === id));
    if (!vnet) return (await this.#whileApplying()) ?? {};
    const staged = vnet.subnets.find((each) => each.subnet === id);
    const [subnet] = translateProxmoxSubnet(
      vnet,
      staged ?? { subnet: id, cidr, ...(vnet.zone && { zone: vnet.zone }) },
    );
    const hasOthers = marked?.subnets.some((each) => each !== staged);
    const usedBy = hasOthers ? 'other subnets of its vnet' : await this.#readUsers(vnet.vnet);
    let change: ProxmoxChange = APPLY;
    if (staged && staged.state !== 'deleted') change = deleteSubnet(vnet.vnet, id);
    else if (marked && marked.state !== 'deleted') change = deleteVnet(vnet.vnet);
    // Undoing a creation that was never applied needs no apply, so it need not wait for others' pending changes.
    if (marked?.state === 'new') return { subnet, usedBy, next: this.#call(change) };
    return {
      subnet,
      usedBy,
      ...(await this.#unlessBlocked(change, { vnet: marked?.vnet, subnet: id, state: 'deleted' })),
    };
  }

  /**
   * Returns the change as the next call, or waits if others have pending changes. Our apply would activate their changes, and their apply
   * would activate half of our action.
   */
  async #unlessBlocked(change: ProxmoxChange, own: Own): Promise<SubnetInspection> {
    const others = await readOtherChanges(this.#cluster, this.#signal);
    for (const { vnet, state, subnets } of this.#vnets) {
      if (state && !(vnet === own.vnet && state === own.state)) others.push(`vnet ${vnet}`);
      for (const each of subnets) {
        if (each.state && !(each.subnet === own.subnet && each.state === own.state)) {
          others.push(`subnet ${each.subnet}`);
        }
      }
    }
    if (others.length === 0) return { next: this.#call(change) };
    return waitingFor(`others to apply or discard their changes of SDN: ${abbreviateNames(others, 5)}`);
  }

  /** Waits while the latest apply is running or has failed. After a failure, only a person can tell whether another apply is safe. */
  async #whileApplying(): Promise<SubnetInspection | undefined> {
    const task = await findOpenApply(this.#cluster, this.#signal);
    if (task?.status === undefined) return task && waitingFor(`the task ${task.upid}`);
    return waitingFor(`an administrator to apply SDN again: ${task.upid} has failed (${task.status.slice(0, 200)})`);
  }

  /** Describes how many guests and templates have an interface in a vnet, in their current or pending configuration. */
  async #readUsers(vnet: string): Promise<string | undefined> {
    const { guests, isPartial } = await this.#cluster.guests(this.#signal);
    if (isPartial) return 'guests that cannot be read, possibly: a node is down, or the token lacks VM.Audit on /vms';
    let count = 0;
    for (const guest of guests) {
      const configs = await this.#cluster.configs(guest, this.#signal);
      if (!configs) throw new ProviderError('transient', `The guest ${guest.vmid} moved while it was being read`);
      if (configs.flatMap(bridgesOf).includes(vnet)) count++;
    }
    return formatUsers([count, 'guest', 'guests']);
  }

  #call(change: ProxmoxChange): SubnetInspection['next'] {
    return { operation: change.operation, send: (_, signal) => this.#cluster.send(change, signal) };
  }
}

function hasMark({ vnet, alias = '' }: StagedVnet, mark: string | undefined): boolean {
  return mark !== undefined && vnet === vnetOf(mark) && parseAlias(alias).tags?.[MARK_TAG] === mark;
}

function waitingFor(waitsFor: string): SubnetInspection {
  return { isPending: true, waitsFor };
}
