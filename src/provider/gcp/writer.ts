import {
  type CreateSubnet,
  type DeleteSubnet,
  MARK_TAG,
  type ProviderAction,
  type RemoveRange,
} from '../../drift/action.ts';
import { parseAddress } from '../../net/address.ts';
import { contains } from '../../net/cidr.ts';
import { canonicalCidrs } from '../canonical.ts';
import { formatUsers, prefixOf, recheck, routerOf } from '../cloud-rules.ts';
import { ProviderError } from '../error.ts';
import type { Inspection, Writer } from '../writer.ts';
import type { Api } from './api.ts';
import { callOf, type Change, isChanging } from './operations.ts';
import { Project } from './project.ts';
import { callsOf, insertionOf, projectOf } from './requests.ts';
import { nameIn, projectIn, reservedIn, type Subnetwork, toSubnet } from './resources.ts';
import type { GcpSettings } from './settings.ts';

/** The progress of an action, and the change that is still needed. */
interface Progress extends Pick<Inspection, 'subnet' | 'usedBy'> {
  readonly change?: Omit<Change, 'region'>;
}

/** Changes subnetworks of Google Cloud. The clients `reading` and `writing` differ in the scopes of their tokens. */
export function gcpWriter(reading: Api, writing: Api, settings: GcpSettings): Writer {
  return {
    actions: ['create_subnet', 'delete_subnet', 'add_range', 'remove_range'],
    callsOf: (action) => callsOf(action, settings),
    reservedIn: (action) => ({ gateway: routerOf(prefixOf(action)), reserved: reservedIn(prefixOf(action)) }),
    async inspect(action, signal) {
      recheck(() => callsOf(action, settings));
      const region = regionOf(action);
      const name = action.kind === 'create_subnet' ? action.name : action.subnet;
      // Check for operations first. In the other order, an operation that ends between the two reads would be missed by both.
      const isPending = await isChanging(reading, region, name, signal);
      const { change, ...found } = await new Inspector(reading, settings, signal).inspect(action);
      if (isPending) return { ...found, isPending };
      return { ...found, next: change && callOf(writing, { ...change, region }) };
    },
  };
}

/** Reads what one inspection needs. */
class Inspector {
  readonly #api: Api;
  readonly #settings: GcpSettings;
  readonly #signal: AbortSignal;

  constructor(api: Api, settings: GcpSettings, signal: AbortSignal) {
    this.#api = api;
    this.#settings = settings;
    this.#signal = signal;
  }

  async inspect(action: ProviderAction): Promise<Progress> {
    if (action.kind === 'create_subnet') return this.#creation(action);
    const { subnet: subnetwork, cidr } = action;
    const found = await this.#find(action, subnetwork);
    if (!found) return {};
    const subnet = toSubnet(found);
    if (action.kind === 'delete_subnet') {
      return { subnet, usedBy: await this.#usersOf(action), change: { operation: 'subnetworks.delete', subnetwork } };
    }
    const { fingerprint, secondaryIpRanges: ranges = [] } = found;
    // A patch replaces all ranges. With the fingerprint, Google refuses it if they have changed since this reading.
    const patch = (secondaryIpRanges: typeof ranges) =>
      ({ operation: 'subnetworks.patch', subnetwork, body: { fingerprint, secondaryIpRanges } }) as const;
    const range = ranges.find(({ ipCidrRange }) => canonicalCidrs([ipCidrRange]).includes(cidr));
    if (action.kind === 'add_range' && !range) {
      return { subnet, change: patch([...ranges, { rangeName: action.name, ipCidrRange: cidr }]) };
    }
    if (action.kind !== 'remove_range') return { subnet };
    if (found.ipCidrRange === cidr) {
      throw new ProviderError('denied', `${cidr} is the primary range of ${subnetwork}: delete the subnetwork instead`);
    }
    if (!range) return { subnet };
    const usedBy = await this.#usersOf(action, range.rangeName);
    return { subnet, usedBy, change: patch(ranges.filter((each) => each !== range)) };
  }

  async #creation(action: CreateSubnet): Promise<Progress> {
    const named = await this.#find(action, action.name);
    const ours = named && toSubnet(named);
    if (ours?.tags?.[MARK_TAG] === action.mark) return { subnet: ours };
    const all = (await this.#project(action.account, action.region).listSubnetworks()).map(toSubnet);
    const subnet = all.find((each) => each?.network === action.parent && each?.cidrs.includes(action.cidr));
    // Our subnet may have appeared between the two reads.
    if (subnet?.tags?.[MARK_TAG] === action.mark) return { subnet };
    return { subnet, change: { operation: 'subnetworks.insert', body: insertionOf(action) } };
  }

  /**
   * Describes the users of a subnetwork in all of the provider's projects, because it may be shared. With `range`, counts only the users of
   * that range.
   */
  async #usersOf(action: DeleteSubnet | RemoveRange, range?: string): Promise<string | undefined> {
    const isInside = ({ subnetwork = '' }) =>
      nameIn(subnetwork) === action.subnet && projectIn(subnetwork) === projectOf(action);
    let [nics, statics] = [0, 0];
    for (const project of this.#settings.projects) {
      const { interfaces, addresses } = await this.#project(`gcp:${project}`, action.region).listUsers();
      nics += interfaces
        .filter(isInside)
        .filter((nic) => !range || nic.aliasIpRanges?.some((alias) => alias.subnetworkRangeName === range)).length;
      statics += addresses.filter(isInside).filter(({ address }) => !range || isIn(action, address)).length;
    }
    return formatUsers([nics, 'interface', 'interfaces'], [statics, 'static address', 'static addresses']);
  }

  async #find(action: ProviderAction, name: string): Promise<Subnetwork | undefined> {
    const path = `${regionOf(action)}/subnetworks/${name}`;
    const found = (await this.#api.find('subnetworks', path, this.#signal)) as Subnetwork | undefined;
    if (found === undefined || found.name === name) return found;
    throw new ProviderError('transient', `The response for ${path} is not a subnetwork`);
  }

  #project(account: string, region: string): Project {
    return new Project(this.#api, { account, region, signal: this.#signal });
  }
}

const regionOf = (action: ProviderAction) => `${projectOf(action)}/regions/${action.region}`;

function isIn(action: ProviderAction, text = ''): boolean {
  const address = parseAddress(text);
  return address !== undefined && contains(prefixOf(action), address);
}
