import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { awaitHosts } from '../../features/hypervisors/agent/service.ts';
import { start } from './site.ts';

const PENDING = { code: 'agents_pending' };
const LOST = { vm_id: 'lost', ip: '10.9.0.2' };
const ELSEWHERE = { vm_id: 'far', ip: '10.7.0.5', network: '10.7.0.0/24', gateway: '10.7.0.1' };

/** A service that waits for hv1 and hv2. */
async function startWaiting(t: TestContext, options = {}) {
  const site = await start(t, { waitFor: ['hv1', 'hv2'], ...options });
  const offer = (host: string, allocations: unknown[] = [], client = site.admin) =>
    client.offer({ host, allocations, complete: true });
  const wait = async () => (await site.admin.summary()).host_wait;
  const limitedTo = async (network: string, more = {}) => {
    const { secret } = await site.admin.tokens.create({
      name: `of-${network}`,
      role: 'allocator',
      networks: [network],
      ...more,
    });
    return site.clientWith(secret);
  };
  return { ...site, offer, wait, limitedTo };
}

describe('while hosts are awaited', () => {
  it('a new VM is refused with the names of the missing hosts, until the last one has been heard', async (t) => {
    const { allocate, offer, wait } = await startWaiting(t);
    await assert.rejects(allocate('new'), {
      ...PENDING,
      message: /from hv1, hv2\. .*start a VM, or run vm-hook\.sh offer with the user.*ippool resume HOST/,
    });

    assert.equal((await offer('hv2')).not_heard, undefined);
    await assert.rejects(allocate('new'), { ...PENDING, details: { hosts: ['hv1'] } });

    await offer('hv1', [LOST]);
    assert.equal((await allocate('new')).ip, '10.9.0.3');
    assert.equal(await wait(), undefined);
  });

  it('the message does not blame the data, because the flag may be new', async (t) => {
    const { wait } = await startWaiting(t);
    assert.match((await wait()).problem, /^The data is new, or --wait-for is new\. /);
  });

  it('the refusal of a host whose token has another name says how to correct either', async (t) => {
    const { offer, limitedTo } = await startWaiting(t);
    const client = await limitedTo('lan', { name: 'hv1', own: true });
    await assert.rejects(offer('hv1.example.com', [], client), {
      code: 'forbidden',
      message: /hv1\.example\.com: use a token with that name\. .* set IPPOOL_HYPERVISOR=hv1 instead$/,
    });
    assert.equal((await offer('hv1', [], client)).not_heard, undefined);
  });

  it('repairs, recorded VMs, demands, and reservations work, and the service is healthy', async (t) => {
    const { admin, allocate, wait } = await startWaiting(t);
    await admin.offer({ host: 'hv1', allocations: [LOST] });
    assert.equal((await allocate('lost')).ip, LOST.ip);
    await admin.allocations.create({ network: 'lan', vm_id: 'static', ip: '10.9.0.4' });
    await admin.networks.reserve('lan', { range: '10.9.0.5', vm_id: 'planned', reason: 'next week' });
    assert.equal((await allocate('planned')).ip, '10.9.0.5');

    assert.equal((await admin.health()).status, 'healthy');
    assert.deepEqual((await wait()).hosts, ['hv1', 'hv2']);
    assert.equal((await admin.summary()).hosts.total, 0);
  });

  it('a wish waits, and so does a VM whose previous address is sticky', async (t) => {
    const { admin, allocate } = await startWaiting(t, { sticky_seconds: 3600 });
    await assert.rejects(allocate('wisher', { ip: '10.9.0.4' }), PENDING);

    await admin.allocations.create({ network: 'lan', vm_id: 'stopped', ip: '10.9.0.4' });
    await admin.ip.release('stopped', { network: 'lan' });
    await assert.rejects(allocate('stopped'), PENDING);
  });

  it("NetBox's list of available addresses waits too", async (t) => {
    const { admin, url, offer } = await startWaiting(t, { hasNetbox: true });
    let count = 0;
    const get = async (path: string, networks?: string[]) => {
      const { secret } = await admin.tokens.create({ name: `t${++count}`, role: 'operator', networks });
      const response = await fetch(`${url}/netbox/api/ipam/prefixes/${path}`, {
        headers: { authorization: `Token ${secret}` },
      });
      return { status: response.status, text: await response.text() };
    };
    const available = `${JSON.parse((await get('')).text).results[0].id}/available-ips/`;

    assert.match((await get(available)).text, /heard from hv1, hv2/);
    const limited = await get(available, ['lan']);
    assert.equal(limited.status, 503);
    assert.doesNotMatch(limited.text, /hv1/);

    await offer('hv1');
    await offer('hv2');
    assert.equal((await get(available)).status, 200);
  });

  it('a declared VM and the replacement of an address wait too', async (t) => {
    const { admin } = await startWaiting(t);
    await assert.rejects(admin.vms.set('new', { nics: [{ name: 'eth0', networks: ['lan'] }] }), PENDING);

    const { id } = await admin.allocations.create({ network: 'lan', hostname: 'printer', ip: '10.9.0.4' });
    await assert.rejects(admin.allocations.replaceAddress(id, { network: 'lan' }), PENDING);
  });

  it('an import chooses no address, even in a network that it adds', async (t) => {
    const { admin } = await startWaiting(t);
    const importing = (row: object) =>
      admin.import({ networks: [{ cidr: '10.7.0.0/24' }], allocations: [{ network: '10.7.0.0/24', ...row }] });
    await assert.rejects(importing({ vm_id: 'new' }), (error) => JSON.stringify(error.details).includes('hv1, hv2'));

    await importing({ vm_id: 'static', ip: '10.7.0.9' });
    assert.equal((await admin.ip.allocate({ network: '10.7.0.0/24', vm_id: 'static' })).ip, '10.7.0.9');
  });

  it('a renumbering waits, and names no host, because tenants can read its problem', async (t) => {
    const { admin, app, offer } = await startWaiting(t);
    await offer('hv1', [LOST]);
    await admin.networks.add({ name: 'new', cidr: '10.8.0.0/24' });
    await admin.renumberings.start('lan', { to: 'new' });
    await app.renumberingJob.run();

    const { problem } = await admin.renumberings.get('lan');
    assert.match(problem, /lost gets no new address: .* until its hosts have reported/);
    assert.doesNotMatch(problem, /hv2/);
  });

  it('a token that is limited to a network learns no name of a host', async (t) => {
    const { limitedTo, offer } = await startWaiting(t);
    const client = await limitedTo('lan');
    const request = { network: 'lan', vm_id: 'new' };
    const answers = [
      await client.ip.allocate(request).catch(({ code, message, details }) => ({ code, message, details })),
      await client.allocations.bulk({ requests: [request] }),
      await offer('hv3', [], client),
    ];
    assert.equal(JSON.stringify(answers).match(/agents_pending|not_heard/g).length, 3);
    assert.doesNotMatch(JSON.stringify(answers), /hv1|hv2/);
  });
});

describe('hearing a host', () => {
  for (const [title, live, more, isHeard] of [
    ['an empty complete list', [], {}, true],
    ['an empty complete list without allow_empty', [], { allow_empty: undefined }, true],
    ['an empty list with spare_most', [], { spare_most: true }, false],
    ['a complete list with addresses', [LOST], {}, true],
    ['a list of only IDs', ['lost'], {}, false],
    ['a dry run', [LOST], { dry_run: true }, false],
    ['a list for one network', [LOST], { network: 'lan' }, false],
    ['a list for some VMs', [LOST], { scope: { vm_id_prefix: 'l' } }, false],
    ['a list that is not complete', [], { complete: false, allow_empty: true }, false],
    ['a list with an address that no network contains', [LOST, ELSEWHERE], {}, false],
  ]) {
    it(`${title} ${isHeard ? 'ends' : 'does not end'} the wait for its host`, async (t) => {
      const { send, wait } = await startWaiting(t);
      await send(live, more);
      assert.deepEqual((await wait()).hosts, isHeard ? ['hv2'] : ['hv1', 'hv2']);
    });
  }

  it('a host is not heard until the network of its entry is back, and both the host and the operator learn why', async (t) => {
    const { admin, offer, send, wait } = await startWaiting(t);
    const why =
      /10\.7\.0\.5 of far is not back.*ippool network add 10\.7\.0\.0\/24.*If far no longer has 10\.7\.0\.5 on hv1, .* run vm-hook\.sh destroy far 10\.7\.0\.5.*repeat the start of far/;
    assert.match((await offer('hv1', [LOST, ELSEWHERE])).not_heard, why);
    assert.match((await wait()).problem, why);
    const { warnings } = await send([LOST, ELSEWHERE]);
    assert.match(warnings.join(), /10\.7\.0\.5 of far is not back.*on hv1, remove it from that host's list/);

    await admin.networks.add({ cidr: '10.7.0.0/24' });
    assert.equal((await offer('hv1', [LOST, ELSEWHERE])).not_heard, undefined);
    assert.doesNotMatch((await wait()).problem, /hv1/);
  });

  it('a host is not heard through a token that cannot see the network of an entry', async (t) => {
    const { admin, offer, limitedTo } = await startWaiting(t);
    await admin.networks.add({ cidr: '10.7.0.0/24' });
    const client = await limitedTo('lan', { name: 'hv1', own: true });
    assert.match((await offer('hv1', [LOST, ELSEWHERE], client)).not_heard, /give the host a token that sees it/);
    assert.equal((await offer('hv1', [LOST], client)).not_heard, undefined);
  });

  it("a token for some networks cannot speak for a whole host, unless it is that host's own", async (t) => {
    const { offer, limitedTo, wait } = await startWaiting(t);
    const client = await limitedTo('lan');
    const { not_heard, restored } = await offer('hv1', [LOST], client);
    assert.deepEqual(restored, [LOST]);
    assert.match(not_heard, /limited to some networks.*--own/);
    assert.equal((await offer('guess', [], client)).not_heard, not_heard);

    const { hosts, problem } = await wait();
    assert.deepEqual(hosts, ['hv1', 'hv2']);
    assert.match(problem, /hv1 has reported, but its token is limited to some networks/);
    assert.doesNotMatch(problem, /guess/);
  });

  it('a host is not heard while its repairs wait for an agent', async (t) => {
    const { app, offer, wait } = await startWaiting(t);
    awaitHosts(app, 'kvm1');
    assert.match((await offer('hv1', [LOST])).not_heard, /heard from kvm1 \(agent\)/);
    assert.deepEqual((await wait()).hosts, ['hv1', 'hv2', 'kvm1']);
  });

  it('an offer that came before an agent was heard is to be repeated, which ends the wait for its host', async (t) => {
    const { app, admin, offer, wait } = await startWaiting(t);
    awaitHosts(app, 'kvm1');
    await offer('hv1', [LOST]);
    await admin.hosts.resume('kvm1');
    assert.match(
      (await wait()).problem,
      /hv1 has reported, but .*Once the agents have registered their VMs, repeat the offer/,
    );

    await offer('hv1', [LOST]);
    assert.deepEqual((await wait()).hosts, ['hv2']);
  });

  it('a host is not heard while a quota keeps its address from coming back', async (t) => {
    const { admin, allocate, offer, limitedTo } = await startWaiting(t);
    const client = await limitedTo('lan', { name: 'hv1', own: true, addresses: 1 });
    await admin.allocations.create({ network: 'lan', vm_id: 'gone', ip: '10.9.0.6', host: 'hv1' });
    await offer('hv2');

    assert.match((await offer('hv1', [LOST], client)).not_heard, /ask for a larger quota/);
    await assert.rejects(allocate('new'), PENDING);

    await admin.ip.release('gone', { network: 'lan' });
    assert.equal((await offer('hv1', [LOST], client)).not_heard, undefined);
  });

  it("a host is not heard while its own token cannot bring back the address of another host's VM", async (t) => {
    const { admin, offer, limitedTo } = await startWaiting(t);
    const { id } = await admin.networks.add({ cidr: '10.7.0.0/24' });
    const client = await limitedTo('lan', { name: 'hv1', own: true, networks: ['lan', id] });
    await offer('hv2', [{ ...ELSEWHERE, vm_id: LOST.vm_id }]);

    // The VM is not gone, but this host's file may be stale.
    const why = /its current host must hand it over.*If lost no longer has 10\.9\.0\.2 on hv1, /;
    assert.match((await offer('hv1', [LOST], client)).not_heard, why);
  });

  it('an address that is reserved, or withheld for its VM, does not prolong the wait', async (t) => {
    const { admin, allocate, offer } = await startWaiting(t);
    await admin.networks.reserve('lan', { range: '10.9.0.3', reason: 'printer' });
    await admin.allocations.create({ network: 'lan', vm_id: LOST.vm_id, ip: '10.9.0.6', host: 'hv1' });

    assert.equal((await offer('hv1', [LOST, { vm_id: 'old', ip: '10.9.0.3' }])).not_restored.length, 2);
    await offer('hv2');
    assert.doesNotMatch((await allocate('new')).ip, /\.[23]$/);
  });

  it('a conflict does not prolong the wait, because no new VM can get that address', async (t) => {
    const { offer, wait } = await startWaiting(t);
    await offer('hv1', [LOST]);
    assert.equal((await offer('hv2', [{ ...LOST, vm_id: 'rival' }])).conflicts.length, 1);
    assert.equal(await wait(), undefined);
  });

  it('status names a host that reports under another name, but only during the wait', async (t) => {
    const { offer, wait } = await startWaiting(t);
    await offer('hv1.example.com');
    assert.match((await wait()).problem, /hv1\.example\.com has reported, but is not in --wait-for/);

    await offer('hv1');
    await offer('hv2');
    assert.equal((await offer('hv1.example.com', [ELSEWHERE])).not_heard, undefined);
  });
});
