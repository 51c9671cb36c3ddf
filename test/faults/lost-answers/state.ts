import type { Client } from '../../../src/client/client.ts';

/** The text of each VM, network, and other object of a site, without what differs from run to run. */
export type State = Readonly<Record<string, string>>;

/** Fields that a clock, a random source, or background work decides. */
const UNSTABLE = /^(?:id|etag|sync_state|resources|realization|history|last_seen|silent_seconds)$/;
const TIME = /\d{4}-\d\d-\d\dT[\d:.]+Z/g;
const RANDOM_ID = /\b(?:net|plan|prop|token|hook|res)-[a-z\d]{8,13}\b/g;

export async function stateOf(client: Client): Promise<State> {
  const networks = await client.networks.list();
  const allocations = await Array.fromAsync(client.allocations.list());
  const renumberings = await client.renumberings.list();
  const providers = await client.providers.list();
  const objects: Record<string, unknown> = {};

  for (const network of networks) {
    const isOwn = ({ network_id }: { network_id: string }) => network_id === network.id;
    objects[`network ${network.vrf} ${network.cidr}`] = {
      ...settingsOf(network),
      reservations: network.kind === 'container' ? [] : await client.networks.reservations(network.id),
      renumbering: renumberings.find((each) => isOwn(each) || each.to_network_id === network.id)?.status,
    };
  }
  for (const [name, own] of Map.groupBy(allocations, ({ vm_id, ip }) => (vm_id ? `VM ${vm_id}` : `device ${ip}`))) {
    objects[name] = own;
  }

  Object.assign(objects, {
    tokens: await client.tokens.list(),
    tenants: await client.tokens.tenants(),
    webhooks: await client.webhooks.list(),
    accounts: await client.accounts.list(),
    expired: (await Array.fromAsync(client.allocations.list({ status: 'expired' }))).length,
    plans: await Promise.all((await client.plans.list()).map(({ id }) => client.plans.get(id))),
    recommendations: (await client.recommendations.list()).map(({ kind }) => kind),
    hosts: await client.hosts.listAll(),
    groups: await client.fencedGroups.list(),
    exemptions: await client.filterExemptions.list(),
    providers,
    limits: await Promise.all(providers.map(({ name }) => client.providers.limits(name))),
    freezes: await client.providers.freezes(),
    policies: await client.proposals.policies(),
    proposals: await Array.fromAsync(client.proposals.list()),
    rules: await client.drift.rules(),
    links: await client.drift.links(),
    mappings: await client.drift.mappings(),
    drift: await client.drift.summary(),
  });
  return Object.fromEntries(Object.entries(objects).map(([name, value]) => [name, textOf(value)]));
}

/** The counts of a network follow from its VMs and children, which are objects of their own. */
function settingsOf(network: object): object {
  return Object.fromEntries(Object.entries(network).filter(([name]) => !/^(?:stats|usage|children)|_ips$/.test(name)));
}

function textOf(value: unknown): string {
  const text = JSON.stringify(value, (name, each: unknown) => (UNSTABLE.test(name) ? undefined : each));
  return text.replaceAll(TIME, 'TIME').replaceAll(RANDOM_ID, 'ID');
}
