import type { DescribeSubnetsRequest, EC2, NetworkInterface, Subnet, Vpc } from '@aws-sdk/client-ec2';
import type { ObservedAddress, ObservedNetwork, ObservedSubnet } from '../../../observed/resource.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { ListingRequest } from '../provider.ts';
import type { ListingStep } from '../steps.ts';
import type { ProviderCall } from '../writer.ts';
import { awsInterfaceAddresses, toElasticAddress, toPool, translateAwsSubnet, translateVpc } from './resources.ts';
import { loadEc2 } from './sdk.ts';
import { type AwsSession, sendOnce } from './session.ts';

/** The page size. EC2 allows 5 to 1,000, but the SDK parses a page synchronously, which delays allocations. */
const MaxResults = 200;

type Query = Pick<DescribeSubnetsRequest, 'Filters' | 'NextToken'>;

/**
 * Makes the EC2 calls for one region of one account. Each listing or inspection creates its own `AwsRegion`.
 *
 * A shared VPC and its subnets are visible in every account that uses them. Only their owner reports them.
 */
export class AwsRegion {
  readonly #session: AwsSession;
  readonly #ec2: EC2;
  readonly #listing: ListingRequest;
  readonly #account: string;

  private constructor(session: AwsSession, ec2: EC2, listing: ListingRequest, account: string) {
    this.#session = session;
    this.#ec2 = ec2;
    this.#listing = listing;
    this.#account = account;
  }

  static async open(session: AwsSession, listing: ListingRequest): Promise<AwsRegion> {
    const [, account] = /^aws:(\d{12})$/.exec(listing.account) ?? [];
    if (account === undefined) throw new ProviderError('gone', `${listing.account} is not an AWS account`);
    const { EC2 } = loadEc2();
    return new AwsRegion(session, new EC2(await session.in(account, listing.region, listing.signal)), listing, account);
  }

  vpcs(): ListingStep<ObservedNetwork> {
    const read = async (NextToken?: string) => {
      const page = await this.#describeVpcs(NextToken);
      return { resources: this.#owned(page.Vpcs).map(translateVpc), next: page.NextToken };
    };
    return { name: 'vpcs', read };
  }

  /** Lists the pools of VPC IPAM. Only the IPAM's home region reports them. */
  pools(): ListingStep<ObservedNetwork> {
    const read = async (NextToken?: string) => {
      const page = await this.#call('DescribeIpamPools', (options) =>
        this.#ec2.describeIpamPools({ MaxResults, NextToken }, options),
      );
      const resources: ObservedNetwork[] = [];
      for (const pool of this.#owned(page.IpamPools ?? [])) {
        if (pool.IpamRegion !== this.#listing.region || pool.State === 'delete-complete') continue;
        const cidrs = await this.#cidrsOfPool(pool.IpamPoolId);
        if (cidrs) resources.push(toPool(pool, cidrs));
      }
      return { resources, next: page.NextToken };
    };
    return { name: 'pools', read };
  }

  subnets(): ListingStep<ObservedSubnet> {
    const read = async (NextToken?: string) => {
      const page = await this.#describeSubnets({ NextToken });
      return {
        resources: this.#owned(page.Subnets).flatMap((subnet) => translateAwsSubnet(subnet) ?? []),
        next: page.NextToken,
      };
    };
    return { name: 'subnets', read };
  }

  /**
   * Lists the addresses of network interfaces. The owner of a shared VPC also sees the interfaces of other accounts in it, and reports them
   * unless the provider reads that account too.
   *
   * @param isRead whether the provider reads an account
   */
  interfaces(isRead: (account: string) => boolean): ListingStep<ObservedAddress> {
    let owners: ReadonlyMap<string | undefined, string> | undefined;
    const read = async (NextToken?: string) => {
      const page = await this.#describeInterfaces({ NextToken });
      const ours = page.NetworkInterfaces.filter(({ OwnerId = '' }) => OwnerId === this.#account || !isRead(OwnerId));
      if (ours.length > 0) owners ??= await this.#ownersOfSharedVpcs();
      return {
        resources: ours.flatMap((nic) => awsInterfaceAddresses(nic, owners?.get(nic.VpcId))),
        next: page.NextToken,
      };
    };
    return { name: 'interfaces', read };
  }

  elasticAddresses(): ListingStep<ObservedAddress> {
    const read = async () => {
      // This call has no pages.
      const { Addresses } = await this.#call('DescribeAddresses', async (options) =>
        complete('Addresses', await this.#ec2.describeAddresses({}, options)),
      );
      return { resources: Addresses.flatMap((address) => toElasticAddress(address) ?? []) };
    };
    return { name: 'elastic', read };
  }

  /** Finds subnets with a filter, because a missing subnet then gives an empty list instead of an error. */
  findSubnets(filter: 'subnet-id' | 'vpc-id', id: string): Promise<Subnet[]> {
    const Filters = [{ Name: filter, Values: [id] }];
    return allPages(async (NextToken) => {
      const page = await this.#describeSubnets({ Filters, NextToken });
      return [page.Subnets, page.NextToken];
    });
  }

  /** Returns all interfaces in a subnet, including those of AWS services and of the accounts that the subnet is shared with. */
  findInterfaces(subnet: string): Promise<NetworkInterface[]> {
    const Filters = [{ Name: 'subnet-id', Values: [subnet] }];
    return allPages(async (NextToken) => {
      const page = await this.#describeInterfaces({ Filters, NextToken });
      return [page.NetworkInterfaces, page.NextToken];
    });
  }

  /** Builds a call that changes this region. The client already has its credentials, so sending the call needs no other request. */
  change(
    operation: string,
    send: (ec2: EC2, options: { abortSignal: AbortSignal }) => Promise<{ $metadata: { requestId?: string } }>,
  ): ProviderCall {
    return {
      operation,
      send: async (_, signal) => {
        const { $metadata } = await sendOnce(`ec2:${operation}`, this.#subject, signal, (options) =>
          send(this.#ec2, options),
        );
        return { requestId: $metadata.requestId };
      },
    };
  }

  #describeSubnets(request: Query) {
    return this.#call('DescribeSubnets', async (options) =>
      complete('Subnets', await this.#ec2.describeSubnets({ ...request, MaxResults }, options)),
    );
  }

  #describeInterfaces(query: Query) {
    // An account may hide the interfaces that services manage, but their addresses are in use all the same.
    const request = { ...query, MaxResults, IncludeManagedResources: true };
    return this.#call('DescribeNetworkInterfaces', async (options) =>
      complete('NetworkInterfaces', await this.#ec2.describeNetworkInterfaces(request, options)),
    );
  }

  #describeVpcs(NextToken: string | undefined): Promise<{ Vpcs: Vpc[]; NextToken?: string | undefined }> {
    return this.#call('DescribeVpcs', async (options) =>
      complete('Vpcs', await this.#ec2.describeVpcs({ MaxResults, NextToken }, options)),
    );
  }

  /** Maps the ID of each VPC that another account owns to the key of that account. */
  async #ownersOfSharedVpcs(): Promise<Map<string | undefined, string>> {
    const vpcs = await allPages(async (token) => {
      const { Vpcs, NextToken } = await this.#describeVpcs(token);
      return [Vpcs, NextToken];
    });
    return new Map(
      vpcs.flatMap(({ VpcId, OwnerId = this.#account }) =>
        OwnerId === this.#account ? [] : [[VpcId, `aws:${OwnerId}`]],
      ),
    );
  }

  /** Returns the CIDRs of an IPAM pool, or undefined if the pool has been deleted since it was listed. */
  #cidrsOfPool(IpamPoolId: string | undefined) {
    return allPages(async (NextToken) => {
      const page = await this.#call('GetIpamPoolCidrs', (options) =>
        this.#ec2.getIpamPoolCidrs({ IpamPoolId, MaxResults, NextToken }, options),
      );
      return [page.IpamPoolCidrs ?? [], page.NextToken];
    }).catch((error: unknown) => {
      if (error instanceof ProviderError && error.failure === 'gone') return undefined;
      throw error;
    });
  }

  #owned<T extends { OwnerId?: string | undefined }>(resources: readonly T[]): T[] {
    return resources.filter(({ OwnerId = this.#account }) => OwnerId === this.#account);
  }

  #call<T>(operation: string, send: (options: { abortSignal: AbortSignal }) => Promise<T>): Promise<T> {
    return this.#session.call(`ec2:${operation}`, this.#subject, this.#listing.signal, send);
  }

  get #subject(): string {
    return `${this.#listing.account} in ${this.#listing.region}`;
  }
}

/**
 * Checks that a page contains its list, which EC2 sends even when empty. The SDK accepts any XML, and a proxy's error page must not be
 * mistaken for an empty result.
 */
function complete<K extends string, T extends Partial<Record<K, unknown>>>(list: K, page: T) {
  if (page[list] === undefined) throw new ProviderError('transient', `The EC2 response has no ${list}`);
  return page as T & { [P in K]: NonNullable<T[P]> };
}

async function allPages<T>(read: (token?: string) => Promise<[items: T[], next: string | undefined]>): Promise<T[]> {
  const all: T[] = [];
  let token: string | undefined;
  do {
    const [items, next] = await read(token);
    all.push(...items);
    token = next;
  } while (token);
  return all;
}
