import { ApiError, type Client, type Network, type NetworkChange } from '../../client/client.ts';

/** The maximum number of attempts at a change that conflicts with a concurrent change of the network. */
const ATTEMPTS = 8;

/** Makes a change that depends on the network's current settings, and retries if the network was modified concurrently. */
export async function changeNetwork(
  { networks }: Client,
  name: string,
  { vrf }: { readonly vrf: string | undefined },
  decide: (current: Network) => NetworkChange,
): Promise<Network> {
  for (let attempt = 1; ; attempt++) {
    const { value, etag } = await networks.getTagged(name, { vrf });
    try {
      return await networks.update(value.id, decide(value), { ifMatch: etag });
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 'precondition_failed' || attempt >= ATTEMPTS) throw error;
    }
  }
}
