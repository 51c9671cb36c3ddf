import {
  type CreateSubnet,
  type DeleteSubnet,
  MARK_TAG,
  type ProviderAction,
  type RemoveRange,
} from '../../drift/action.ts';
import { parseAddress } from '../../../../base/net/address.ts';
import { contains } from '../../../../base/net/cidr.ts';
import { canonicalCidrs } from '../../../../base/net/canonical.ts';
import { actionCidrOf, cloudRouterOf, formatUsers, recheck } from '../cloud-rules.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { ProviderWriter, SubnetInspection } from '../writer.ts';
import type { GcpApi } from './api.ts';
import { gcpCallOf, isChanging, type SubnetworkChange } from './operations.ts';
import { GcpProject } from './project.ts';
import { gcpCallsOf, insertionOf, projectOf } from './requests.ts';
import { nameIn, projectIn, reservedByGoogle, type Subnetwork, translateGcpSubnet } from './resources.ts';
import type { GcpSettings } from './settings.ts';

/** The progress of an action, and the change that is still needed. */
interface Progress extends Pick<SubnetInspection, 'subnet' | 'usedBy'> {
  readonly change?: Omit<SubnetworkChange, 'region'>;
}

/** Changes subnetworks of Google Cloud. The clients `reading` and `writing` differ in the scopes of their tokens. */
export function gcpWriter(reading: GcpApi, writing: GcpApi, settings: GcpSettings): ProviderWriter {
  return {
    actions: ['create_subnet', 'delete_subnet', 'add_range', 'remove_range'],
    callsOf: (action) => gcpCallsOf(action, settings),
    reservedIn: (action) => ({
      gateway: cloudRouterOf(actionCidrOf(action)),
      reserved: reservedByGoogle(actionCidrOf(action)),
    }),
    async inspect(action, signal) {
      recheck(() => gcpCallsOf(action, settings));
      const region = regionOf(action);
      const name = action.kind === 'create_subnet' ? action.name : action.subnet;
      // Check for operations first. In the other order, an operation that ends between the two reads would be missed by both.
      const isPending = await isChanging(reading, region, name, signal);
      const { change, ...found } = await new Inspector(reading, settings, signal).inspect(action);
      if (isPending) return { ...found, isPending };
      return { ...found, next: change && gcpCallOf(writing, { ...change, region }) };
    },
  };
}

/** Reads the resources that are needed to determine the progress of one action. */
class Inspector {
  readonly #api: GcpApi;
  readonly #settings: GcpSettings;
  readonly #signal: AbortSignal;

  constructor(api: GcpApi, settings: GcpSettings, signal: AbortSignal) {
    this.#api = api;
    this.#settings = settings;
    this.#signal = signal;
  }

  async inspect(action: ProviderAction): Promise<Progress> {
    if (action.kind === 'create_subnet') return this.#creation(action);

    const { subnet: subnetwork, cidr } = action;
    const found = await this.#find(action, subnetwork);
    if (!found) return {};
    const subnet = translateGcpSubnet(found);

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
    const ours = named && translateGcpSubnet(named);
    if (ours?.tags?.[MARK_TAG] === action.mark) return { subnet: ours };
    const all = (await this.#project(action.account, action.region).listSubnetworks()).map(translateGcpSubnet);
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
    let nics = 0;
    let statics = 0;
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

  #project(account: string, region: string): GcpProject {
    return new GcpProject(this.#api, { account, region, signal: this.#signal });
  }
}

const regionOf = (action: ProviderAction) => `${projectOf(action)}/regions/${action.region}`;

function isIn(action: ProviderAction, text = ''): boolean {
  const address = parseAddress(text);
  return address !== undefined && contains(actionCidrOf(action), address);
}
