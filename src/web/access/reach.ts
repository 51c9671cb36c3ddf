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
