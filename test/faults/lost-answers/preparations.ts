// Prepare a site for a command, where lines of other commands cannot.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { TokenTable } from '../../../src/core/access/token-table.ts';
import { Cluster } from '../../../src/features/cluster/members/cluster.ts';
import { byToken, type Identify } from '../../../src/server/http/access.ts';
import { FakeMembership, member, UNPROBED } from '../../support/fake-membership.ts';
import { until } from '../../support/until.ts';
import type { CommandCase, CommandSite } from './command-site.ts';
import type { Site } from './trial.ts';

type Prepare = NonNullable<CommandCase['prepare']>;

export const clusterOf = () => {
  const membership = new FakeMembership([member('1'), member('2'), member('3')]);
  return { cluster: new Cluster({ membership, node: '1', name: 'site', ownsMembers: true, ...UNPROBED }) };
};

export const addNodeToken: Prepare = ({ app }) => {
  const origin = { at: app.clock.now, actor: 'root', request_id: 'join' };
  app.reducers.apply({
    type: 'token_added',
    token: 'token-node3',
    name: 'node:3',
    digest: 'd',
    role: 'admin',
    ...origin,
  });
  return undefined;
};

/** Leaves two networks in every other /20 of the container, so that its defragmentation has two steps. */
export const fragment: Prepare = async ({ client }) => {
  for (let third = 16; third < 256; third += 32) {
    for (const each of [third, third + 2]) await client.networks.add({ cidr: `10.0.${each}.0/24` });
  }
  return (await client.recommendations.list()).find(({ kind }) => kind === 'defragment')?.id;
};

export const recommended =
  (kind: string): Prepare =>
  async ({ client }) =>
    (await client.recommendations.list()).find((each) => each.kind === kind)?.id;

/** Registers the agents of hv1 and hv2. */
export const addHosts: Prepare = async ({ client }) => {
  for (const name of ['hv1', 'hv2']) await client.hosts.report(name, { bindings: [{ networks: ['lan'] }] });
};

export const savePlan: Prepare = async ({ client, run }) => {
  await run('plan @plan.json --save');
  return (await client.plans.list())[0]?.id;
};

/** Lets a provider report a subnet in a network, and returns the key of one of them. */
export const report =
  (kind: 'network' | 'subnet', cidr = '10.1.0.0/24'): Prepare =>
  async ({ client }) => {
    const listings = [
      { kind: 'network', complete: true, resources: [{ kind: 'network', id: 'n', cidrs: [] }] },
      {
        kind: 'subnet',
        complete: true,
        resources: [{ kind: 'subnet', id: 's', name: 'web', network: 'n', cidrs: [cidr] }],
      },
    ];
    await client.discovery.push({ provider: 'lab', listings } as Parameters<typeof client.discovery.push>[0]);
    return (await client.discovery.page({ kind })).rows[0]?.key;
  };

/** Runs lines after another preparation, whose result they get as `$ID`. */
export const followedBy =
  (first: Prepare, ...lines: string[]): Prepare =>
  async (site) => {
    const id = String(await first(site));
    for (const line of lines) assert.equal((await site.run(line.replace('$ID', id))).code, 0, line);
    return id;
  };

export const driftOf =
  (first: Prepare): Prepare =>
  async (site) => {
    await first(site);
    for await (const { id } of site.client.drift.list()) return id;
    return assert.fail('no drift');
  };

/** A linked network whose subnet has grown since. */
export const grownSubnet: Prepare = async (site) => {
  await followedBy(report('subnet'), 'drift import --apply')(site);
  return report('subnet', '10.1.0.0/23')(site);
};

/** A linked network in which an unknown device uses an address. */
export const strayDevice: Prepare = async (site) => {
  await followedBy(report('subnet'), 'drift import --apply')(site);
  const resources = [{ kind: 'address', id: 'a', ip: '10.1.0.9', source: 'lease', network: 'n' }] as const;
  await site.client.discovery.push({
    provider: 'lab',
    listings: [{ kind: 'address', complete: true, resources: [...resources] }],
  });
};

export const syncedSubnet: Prepare = async ({ client, run }) => {
  await run('provider sync lab');
  return until('a subnet', async () => (await client.discovery.page({ kind: 'subnet' })).rows[0]?.key);
};

export const propose: Prepare = async (site) => {
  const key = String(await syncedSubnet(site));
  return /prop-\w+/.exec((await site.run(`proposal add ${key} --kind tag_subnet --tag a=b --apply`)).stdout)?.[0];
};

/** Proposes with another token than the command's. */
export const proposeAsOther: Prepare = async (site) => {
  const observation = String(await syncedSubnet(site));
  const request = { kind: 'tag_subnet', observation, tags: { a: 'b' }, dry_run: false } as const;
  await site.client.proposals.propose(request);
  for await (const { id } of site.client.proposals.list()) return id;
  return assert.fail('no proposal');
};

export const failedProposal: Prepare = async (site) => {
  const proposal = String(await propose(site));
  const origin = { at: site.app.clock.now, actor: 'root', request_id: 'execution' };
  site.app.reducers.apply({ type: 'proposal_ended', proposal, status: 'failed', reason: 'denied', ...origin });
  return proposal;
};

/** Makes the caller with the token `root` a signed-in user, who may approve. */
export const asSignedInUser = () => {
  const tokens = new TokenTable();
  const ofToken = byToken({ tokens, now: Date.now });
  const identify: Identify = async (...call) => {
    const scope = await ofToken(...call);
    return scope.actor === 'root' ? { ...scope, person: 'oidc:ada', isApprover: true } : scope;
  };
  return { tokens, identify };
};

/** Carries out the approved proposals, which takes time on the site's clock. */
function executeUntil({ app }: Pick<CommandSite, 'app'>, what: string, isDone: () => Promise<boolean>) {
  return until(what, async () => {
    app.executor.poll();
    await app.executor.idle();
    await app.syncs.idle();
    app.pass(30_000);
    await app.follower.run();
    return (await isDone()) || undefined;
  });
}

/** The network `app`, whose subnet ippool has created. Later proposals wait for an approval. */
export const realizedNetwork: Prepare = async (site) => {
  const add =
    'network add 10.1.3.0/24 --name app --account onprem:fake-1 --region region-1 --realize --provider lab --apply';
  await followedBy(syncedSubnet, 'policy set lab --provider lab --approvals none', add)(site);
  await executeUntil(site, 'the subnet', async () => (await site.client.networks.get('app')).status === 'active');
  await site.run('policy remove lab');
};

/** An address that was declined, and whose device has left since. */
export const declinedAddress: Prepare = async (site) => {
  await followedBy(strayDevice, 'drift decline --apply')(site);
  await site.client.discovery.push({ provider: 'lab', listings: [{ kind: 'address', complete: true, resources: [] }] });
};

/** A sync that runs until it is canceled, because nothing works on it. */
export const stuckSync: Prepare = async (site) => {
  await syncedSubnet(site);
  await site.app.syncs.close();
  await site.client.providers.sync('lab');
};

export async function assertSyncCanceled({ client }: Site): Promise<void> {
  const [latest] = await client.providers.syncs('lab');
  assert.equal(latest?.status, 'cancelled');
}

/** A network is missing only from a listing that is newer than itself. */
export const laterSync: Prepare = (site) => {
  site.app.pass(1000);
  return syncedSubnet(site);
};

/** A linked subnet with a tag that its network lacks. */
export const strayTag: Prepare = async (site) => {
  const { client, run } = site;
  const tag = 'proposal add $ID --kind tag_subnet --tag a=b --apply';
  await followedBy(syncedSubnet, 'drift import --apply', 'policy set lab --provider lab --approvals none', tag)(site);
  await executeUntil(site, 'the tag', async () => (await client.proposals.page({ status: 'done' })).rows.length > 0);
  await run('policy remove lab');
  await laterSync(site);
  await site.app.syncs.idle();
};

/** A recorded device that a provider sees with another MAC. */
export const otherMac: Prepare = async (site) => {
  const allocate = 'allocate --ip 10.1.0.9 --mac 52:54:00:00:00:01';
  await followedBy(report('subnet'), 'drift import --apply', allocate)(site);
  site.app.pass(1000);

  const mac = '52:54:00:00:00:02';
  const seen = { kind: 'address', id: 'a', ip: '10.1.0.9', mac, source: 'lease', network: 'n' } as const;
  await site.client.discovery.push({
    provider: 'lab',
    listings: [{ kind: 'address', complete: true, resources: [seen] }],
  });
};

/** A second machine reports as hv1, and is refused. */
export const newMachine: Prepare = async ({ client }) => {
  const reportFrom = (machine: string) =>
    client.hosts.as({ version: '2.0.0', machine: [machine] }).report('hv1', { bindings: [{ networks: ['lan'] }] });
  await reportFrom('dmi:00000001');
  await assert.rejects(reportFrom('dmi:00000002'), { code: 'host_conflict' });
};

/** The messages that have arrived since {@link failedDelivery} last ran. */
export const deliveries: unknown[] = [];

/** All runs share it, because its port is part of the state that they compare. */
const receiver = createServer((request, response) => {
  deliveries.push(request.headers['webhook-id']);
  response.writeHead(204, { connection: 'close' }).end();
}).unref();

/** A webhook that has given up on one event. */
export const failedDelivery: Prepare = async ({ app, client, run }) => {
  if (!receiver.listening) await once(receiver.listen(0, '127.0.0.1'), 'listening');
  deliveries.length = 0;

  const { id } = await client.webhooks.add({ url: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}` });
  await run('allocate web1');
  await app.webhooks.fail(id, app.events.newest(), { reason: 'it responded with 503' });
  return id;
};
