import type { ObservedAddress, ObservedNetwork, ObservedSubnet, Resource } from '../../../observed/resource.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { ListingRequest } from '../provider.ts';
import type { ListingStep } from '../steps.ts';
import type { GcpApi, GcpCollection, ListRequest } from './api.ts';
import {
  addressesOfInstance,
  GCP_FIELDS,
  type GcpAddress,
  type GcpNetwork,
  type Instance,
  type Interface,
  nameIn,
  projectIn,
  type Subnetwork,
  toServiceRange,
  toStaticAddresses,
  translateGcpNetwork,
  translateGcpSubnet,
} from './resources.ts';

/**
 * Reads one region of one project. A `GcpProject` is not reused across listings or inspections. The empty region name stands for the global
 * resources: networks, and some addresses.
 *
 * It does not use `aggregatedList`, which mixes all regions in its pages, and leaves out those that it cannot reach.
 */
export class GcpProject {
  readonly #api: GcpApi;
  readonly #listing: ListingRequest;
  readonly #id: string;
  /** Caches the link to each subnetwork's network, by project and then by subnetwork name. */
  readonly #networks = new Map<string, ReadonlyMap<string, string>>();

  constructor(api: GcpApi, listing: ListingRequest) {
    const [, id] = /^gcp:([a-z0-9][a-z0-9.:-]*)$/.exec(listing.account) ?? [];
    if (id === undefined) throw new ProviderError('gone', `${listing.account} is not a Google Cloud project`);
    this.#api = api;
    this.#listing = listing;
    this.#id = id;
  }

  networks(): ListingStep<ObservedNetwork>[] {
    if (this.#listing.region) return [];
    const request = this.#request('networks', 'global/networks', GCP_FIELDS.network);
    return [this.#step('networks', request, (items) => (items as GcpNetwork[]).map(translateGcpNetwork))];
  }

  subnets(): ListingStep<ObservedSubnet>[] {
    const { region } = this.#listing;
    const ranges = this.#step('ranges', this.#addresses(), (items) =>
      (items as GcpAddress[]).map((range) => toServiceRange(range, region ? `addresses/${range.name}` : range.name)),
    );
    if (!region) return [ranges];
    return [
      this.#step('subnetworks', this.#subnetworks(this.#id), (items) =>
        (items as Subnetwork[]).map(translateGcpSubnet),
      ),
      ranges,
    ];
  }

  /** Returns the steps that list the static addresses, and then the addresses of the instances in each zone. */
  async addresses(): Promise<ListingStep<ObservedAddress>[]> {
    const reserved = this.#step('addresses', this.#addresses(), async (items) => {
      const addresses: ObservedAddress[] = [];
      for (const address of items as GcpAddress[]) {
        addresses.push(...toStaticAddresses(await this.#placed(address), this.#id));
      }
      return addresses;
    });
    const ofInstances = (await this.#zones()).map((zone) =>
      this.#step(zone, this.#instances(zone), (items) =>
        (items as Instance[]).flatMap((instance) => addressesOfInstance(instance, this.#id)),
      ),
    );
    return [reserved, ...ofInstances];
  }

  /** Returns all subnetworks in the region. */
  listSubnetworks(): Promise<Subnetwork[]> {
    return this.#api.listAll(this.#subnetworks(this.#id));
  }

  /** Returns the possible users of a subnetwork in this project and region: the interfaces of instances, and the static addresses. */
  async listUsers(): Promise<{ interfaces: Interface[]; addresses: GcpAddress[] }> {
    const interfaces: Interface[] = [];
    for (const zone of await this.#zones()) {
      const instances = await this.#api.listAll<Instance>(this.#instances(zone));
      interfaces.push(...instances.flatMap(({ networkInterfaces = [] }) => networkInterfaces));
    }
    return { interfaces, addresses: await this.#api.listAll(this.#addresses()) };
  }

  async #zones(): Promise<string[]> {
    const { region } = this.#listing;
    if (!region) return [];
    const request = this.#request('regions', 'regions', ['name', 'zones']);
    const regions = await this.#api.listAll<{ name: string; zones?: string[] }>(request);
    const found = regions.find(({ name }) => name === region);
    if (!found) throw new ProviderError('denied', `gcp:${this.#id} has no region ${region}: correct settings.regions`);
    return (found.zones ?? []).map(nameIn).sort();
  }

  /**
   * Adds the network to an internal address, which names only its subnetwork. The network stays unknown if the host project is unreadable.
   */
  async #placed(address: GcpAddress): Promise<GcpAddress> {
    if (address.network || !address.subnetwork) return address;
    const host = projectIn(address.subnetwork);
    if (!this.#networks.has(host)) {
      const subnetworks = await this.#api.listAll<Subnetwork>(this.#subnetworks(host)).catch((error: unknown) => {
        if (host !== this.#id && error instanceof ProviderError && error.failure === 'denied') return [];
        throw error;
      });
      this.#networks.set(host, new Map(subnetworks.map(({ name, network }) => [name, network])));
    }
    const network = this.#networks.get(host)?.get(nameIn(address.subnetwork));
    return network === undefined ? address : { ...address, network };
  }

  #addresses(): ListRequest {
    const { region } = this.#listing;
    return region
      ? this.#request('addresses', `regions/${region}/addresses`, GCP_FIELDS.address)
      : this.#request('globalAddresses', 'global/addresses', GCP_FIELDS.address);
  }

  #instances(zone: string): ListRequest {
    return this.#request('instances', `zones/${zone}/instances`, GCP_FIELDS.instance);
  }

  #subnetworks(project: string): ListRequest {
    return this.#request('subnetworks', `regions/${this.#listing.region}/subnetworks`, GCP_FIELDS.subnetwork, project);
  }

  #request(collection: GcpCollection, path: string, fields: readonly string[], project = this.#id): ListRequest {
    return { collection, path: `${project}/${path}`, fields, signal: this.#listing.signal };
  }

  /** @param translate converts the items of a page, and returns undefined for each item to skip */
  #step<R extends Resource>(
    name: string,
    request: ListRequest,
    translate: (items: unknown[]) => (R | undefined)[] | Promise<(R | undefined)[]>,
  ): ListingStep<R> {
    const read = async (token: string | undefined) => {
      const { items, next } = await this.#api.list(request, token);
      return { resources: (await translate(items)).filter((resource) => resource !== undefined), next };
    };
    return { name, read };
  }
}
