import type { Client, ListedNetwork, Tenant, Token } from '../../client/client.ts';
import { take } from '../lists.ts';
import { networksMatching } from '../networks/matching.ts';

type Filters = Readonly<Record<string, string>>;

/** Returns the tenants that own a network which matches the filters. */
export async function tenantsMatching(client: Client, filters: Filters): Promise<readonly Tenant[]> {
  const tenants = await client.tokens.tenants();
  if (Object.keys(filters).length === 0) return tenants;
  const networks = await take(networksMatching(client, filters));
  return tenants.filter((tenant) => networks.some((network) => has(tenant, network)));
}

/** The number of IDs in one request, which keeps its URL short enough for proxies. */
const MAX_IDS = 200;

/** Returns the networks with these IDs. A tenant keeps the ID of a deleted network, which is left out here. */
export async function existingNetworks(client: Client, ids: readonly string[]): Promise<ListedNetwork[]> {
  const found: ListedNetwork[] = [];
  for (let start = 0; start < ids.length; start += MAX_IDS) {
    const { rows } = await client.networks.page({ ids: ids.slice(start, start + MAX_IDS).join(), limit: MAX_IDS });
    found.push(...rows);
  }
  return found;
}

/** Returns the tokens that can access a network which matches the filters. A token with no tenant and no networks can access all. */
export async function tokensMatching(client: Client, filters: Filters): Promise<readonly Token[]> {
  const tokens = await client.tokens.list();
  if (Object.keys(filters).length === 0) return tokens;
  const [tenants, networks] = await Promise.all([client.tokens.tenants(), take(networksMatching(client, filters))]);
  return tokens.filter((token) => {
    const tenant = tenants.find(({ name }) => name === token.tenant);
    return networks.some(
      (network) => (token.networks?.includes(network.id) ?? true) && (!tenant || has(tenant, network)),
    );
  });
}

function has({ vrfs, networks }: Tenant, { id, vrf }: ListedNetwork): boolean {
  return vrfs.includes(vrf) || networks.includes(id);
}
