import type { Random } from '../random.ts';
import { CIDRS, CONTAINER, HOSTS } from './draw.ts';
import { type History, isSuccess } from './history.ts';
import { type Node, secretOf } from './node.ts';
import { LAB } from './operations/cloud.ts';
import { CLUSTERS } from './operations/integrations.ts';
import type { Profile } from './profile.ts';

/** Creates the networks, tokens, and provider that the clients start with. */
export async function setUp(node: Node, history: History, random: Random, profile: Profile): Promise<void> {
  const post = async (path: string, body: object) => {
    const answer = await history.send(node, { method: 'POST', url: `/api/v1${path}`, body });
    if (!isSuccess(answer)) throw new Error(`POST ${path} failed in the setup: ${JSON.stringify(answer.body)}`);
    return answer.body;
  };
  const token = (name: string, settings: object) => post('/tokens', { name, secret: secretOf(name), ...settings });
  const ids: string[] = [];
  for (const [index, cidr] of CIDRS.slice(0, 3).entries()) {
    const settings = {
      name: index === 0 ? 'default' : undefined,
      strategy: random.pick(['lowest', 'lowest', 'round-robin']),
      sticky_seconds: random.pick([0, 2]),
      cooldown_seconds: random.pick([0, 0, 0, 1]),
      unique_mac: random.next() < 0.85, // agents serve only such networks
      ...(profile.hasRanges && { sticky_seconds: 60, ranges: [rangeIn(cidr)] }),
      ...(profile.hasSubnets && index < 2 && { gateway: null, subnet_length: 30 + index }),
    };
    ids.push((await post('/networks', { cidr, gateway: cidr.replace(/0?\/\d+$/, '1'), ...settings })).id);
  }
  await post('/networks', { cidr: CONTAINER, kind: 'container' });
  await post('/tenants', { name: 'acme', networks: ids.slice(0, 2), addresses: random.pick([5, 20, 50]) });
  await Promise.all([
    token('limited', { role: 'operator', addresses: 3 }),
    token('of-tenant', { role: 'operator', tenant: 'acme' }),
    ...HOSTS.map((host) => token(host, { role: 'allocator', own: true })),
    ...CLUSTERS.map((cluster) => token(cluster, { role: 'operator' })),
    post('/providers', LAB).then(() => post('/providers/lab/sync', {})),
  ]);
}

/** Four addresses that requests seldom name. */
function rangeIn(cidr: string): string {
  return cidr.replace(/0?\/\d+$/, cidr.includes(':') ? '8/126' : '8/30');
}

/** Lets the agent of each host report that it serves the first two networks. */
export async function registerHosts(node: Node, history: History): Promise<void> {
  const body = { bindings: CIDRS.slice(0, 2).map((cidr) => ({ networks: [cidr] })) };
  for (const host of HOSTS) await history.send(node, { method: 'PUT', url: `/api/v1/hosts/${host}`, body });
}
