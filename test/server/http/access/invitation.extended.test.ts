import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { OPERATIONS_BY_ID } from '../../../../src/api/endpoints.ts';
import { parseJoinSecret } from '../../../../src/api/joining/join-secret.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { unsealKey } from '../../../../src/base/process/sealed-key.ts';
import { newSecret } from '../../../../src/base/process/secret.ts';
import { Cluster } from '../../../../src/features/cluster/members/cluster.ts';
import { startLan } from '../../../features/hypervisors/agent/service.ts';
import { FakeMembership, member, UNPROBED } from '../../../support/fake-membership.ts';
import { nodeFolder } from '../../../support/invitations.ts';

const HOUR = 3_600_000;
/** NetBox refuses an unknown token with 403. */
const NETBOX = ['GET /netbox/api/status/', 'GET /netbox/api/ipam/prefixes/'];
const FORBIDDEN = { code: 'forbidden' };
const refusedAs = (reason: string) => ({ code: 'unauthorized', details: { reason }, message: /cluster invite/ });

async function start(t: TestContext, members = [member('hv1')]) {
  const folder = await nodeFolder(t);
  const membership = new FakeMembership(members);
  const cluster = new Cluster({ membership, node: 'hv1', name: '1', ownsMembers: true, ...UNPROBED });
  const site = await startLan(t, { cluster, keyFiles: folder.keyFiles, hasNetbox: true });
  const invite = async (name = 'hv2') => {
    const { password, request } = folder.seal(name);
    const { secret } = await site.admin.cluster.invite(request);
    const claim = (own = newSecret(), options = {}) =>
      site.clientWith(secret).cluster.claimInvitation(name, own, options);
    return { secret, password, request, claim };
  };
  const waiting = async () => {
    await site.app.invitations.sweep();
    return (await folder.keyFiles.ids()).length;
  };
  const tokenNames = async () => (await site.admin.tokens.list()).map(({ name }) => name);
  return { ...site, ...folder, invite, waiting, tokenNames };
}

async function statusOf(url: string, route: string, secret: string): Promise<number> {
  const [method, path] = route.replaceAll(/\{\w+\}/g, 'hv2').split(' ');
  const response = await nodeFetch()(url + path, { method, headers: { Authorization: `Bearer ${secret}` } });
  await response.text();
  return response.status;
}

describe("a new node's secret", () => {
  it("a new cluster node's invitation secret works only on the two routes needed to join, and is refused everywhere once used", async (t) => {
    const { url, invite } = await start(t);
    const routes = [
      ...Object.keys(OPERATIONS_BY_ID).filter((id) => OPERATIONS_BY_ID[id].permission !== 'public'),
      ...NETBOX,
      'POST /cni/v2/ADD',
      'PUT /ovn/v1/networks/lan/clusters/east',
    ];
    const { secret, claim } = await invite();
    const passed = async (refusal: number) => {
      const found = [];
      for (const route of routes) if ((await statusOf(url, route, secret)) !== refusal) found.push(route);
      return found;
    };
    assert.deepEqual(await passed(403), [
      'GET /api/v1/cluster/status',
      'POST /api/v1/cluster/invitations/{name}/claim',
    ]);
    await claim();
    assert.deepEqual(await passed(401), NETBOX);
    for (const route of NETBOX) assert.equal(await statusOf(url, route, secret), 403);
  });

  it("if several machines redeem the same cluster invitation at once, only one gets the CA's key and an admin token", async (t) => {
    const { invite, key, clientWith, keyFiles, tokenNames } = await start(t);
    const { claim, password, secret } = await invite();
    assert.equal(await claim(newSecret(), { dryRun: true }), undefined);
    await assert.rejects(claim(secret), { code: 'token_exists' });
    assert.deepEqual(await tokenNames(), ['root', 'invite:hv2']);

    const secrets = [newSecret(), newSecret(), newSecret()];
    const results = await Promise.allSettled(secrets.map((each) => claim(each)));
    assert.deepEqual(results.map(({ status }) => status).sort(), ['fulfilled', 'rejected', 'rejected']);
    const winner = results.findIndex(({ status }) => status === 'fulfilled');
    const { sealed_key } = results[winner].value;
    assert.equal(unsealKey(sealed_key, password), key);
    assert.equal(unsealKey(sealed_key, (await invite('hv3')).password), undefined);
    assert.equal((await keyFiles.ids()).length, 1, 'only the key for hv3 still waits');
    assert.equal(
      (await clientWith(secrets[winner]).tokens.list()).find(({ name }) => name === 'node:hv2').role,
      'admin',
    );
    await assert.rejects(claim(), refusedAs('used'));
  });

  it("inviting a node to the cluster requires an admin token and a request signed with the key of the cluster's CA", async (t) => {
    const { admin, seal, clientWith, waiting, tokenNames } = await start(t);
    const { request } = seal('hv2');
    const operator = clientWith((await admin.tokens.create({ name: 'op', role: 'operator' })).secret);
    await assert.rejects(operator.cluster.invite(request), FORBIDDEN);
    for (const wrong of [
      (await nodeFolder(t)).seal('hv2').request,
      { ...request, name: 'hv3' },
      { ...request, sealed_key: seal('hv2').request.sealed_key },
      { ...request, signature: 'a' },
    ]) {
      await assert.rejects(admin.cluster.invite(wrong), { ...FORBIDDEN, message: /as root on a node/ });
    }
    assert.deepEqual([await waiting(), await tokenNames()], [0, ['root', 'op']]);
  });

  it("an invitation to join the cluster can be redeemed only with its own secret, and only for the invited node's name", async (t) => {
    const { admin, invite, clientWith } = await start(t);
    const { secret, claim } = await invite();
    const added = await admin.hosts.add('hv2', { networks: ['lan'], urls: ['https://ippool.test'] });
    const ofHost = clientWith(parseJoinSecret(added.secret).token);
    await assert.rejects(admin.cluster.claimInvitation('hv2', newSecret()), FORBIDDEN);
    await assert.rejects(ofHost.cluster.claimInvitation('hv2', newSecret()), FORBIDDEN);
    await assert.rejects(clientWith(secret).cluster.claimInvitation('hv3', newSecret()), FORBIDDEN);
    await assert.rejects(admin.tokens.rotate('invite:hv2'), { message: /cluster invite/ });

    // A hypervisor may use both secrets, in either order.
    await admin.hosts.revokeJoinSecret('hv2');
    await assert.rejects(ofHost.networks.list(), { code: 'unauthorized' });
    assert.ok(await claim());
  });

  it('an invitation to join the cluster stops working after an hour, or when it is revoked or replaced', async (t) => {
    const { admin, app, invite, waiting } = await start(t);
    const replaced = await invite();
    const expiring = await invite();
    const revoked = await invite('hv3');
    await admin.tokens.revoke('invite:hv3');
    for (const { claim } of [replaced, revoked]) await assert.rejects(claim(), refusedAs('unknown'));
    app.pass(HOUR - 1);
    assert.equal(await waiting(), 1);
    app.pass(1);
    await assert.rejects(expiring.claim(), refusedAs('expired'));
    assert.equal(await waiting(), 0);
  });

  it('the server keeps the encrypted CA key for an invited cluster node in a private file, never in the store, backups, or log', async (t) => {
    const { url, admin, app, dir, invite } = await start(t);
    const { request, secret } = await invite();
    const [name] = readdirSync(join(dir, 'invitations'));
    const path = join(dir, 'invitations', name);
    assert.deepEqual([readFileSync(path, 'utf8'), statSync(path).mode & 0o777], [request.sealed_key, 0o600]);

    const headers = { Authorization: `Bearer ${(await admin.tokens.create({ name: 'a', role: 'admin' })).secret}` };
    const texts = [JSON.stringify([...app.reducers.snapshot().events])];
    for (const page of ['backup', 'audit?details=object']) {
      texts.push(await (await fetch(`${url}/api/v1/${page}`, { headers })).text());
    }
    for (const text of texts) assert.match(text, /invite:hv2/);
    for (const text of [...texts, JSON.stringify(app.log)]) {
      for (const hidden of [request.sealed_key, secret]) assert.ok(!text.includes(hidden));
    }
  });

  it('if the server lacks the CA key that it must hand to an invited cluster node, the join fails without using up the invitation', async (t) => {
    const { invite, keyFiles, tokenNames } = await start(t);
    const { claim } = await invite();
    await keyFiles.remove((await keyFiles.ids())[0]);
    await assert.rejects(claim(), { code: 'conflict' });
    assert.deepEqual(await tokenNames(), ['root', 'invite:hv2']);
  });

  it("redeeming a cluster node's invitation revokes the token of the previous machine with the same name", async (t) => {
    const { invite, clientWith } = await start(t);
    const former = newSecret();
    const current = newSecret();
    await (await invite()).claim(former);
    await (await invite()).claim(current);
    await assert.rejects(clientWith(former).tokens.list(), { code: 'unauthorized' });
    await clientWith(current).tokens.list();
  });

  it("the server refuses to invite a new cluster node if the node's name is taken or an existing node is down", async (t) => {
    const down = { state: undefined };
    const broken = await start(t, [member('hv1'), member('hv2'), member('hv3', down)]);
    await assert.rejects(broken.invite('hv3'), { code: 'node_exists', message: /remove-node hv3/ });
    await assert.rejects(broken.invite('hv4'), { code: 'quorum_at_risk', message: /remove-node hv3/ });
    await (await start(t, [member('hv1'), member('hv2', { ...down, isLearner: true })])).invite('hv2');
  });
});
