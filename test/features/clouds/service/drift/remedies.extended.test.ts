import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError } from '../../../../support/error-response.ts';
import { SCOPE } from '../../../../support/service.ts';
import { address, keyOf, MAC, NORTH, OTHER_MAC, startDriftSite, subnet, vpc } from './site.ts';

const DAY = 86_400_000;
const WEB = subnet('web', '10.0.1.0/24', { gateway: '10.0.1.1', tags: { env: 'prod', old: '1' } });

async function imported(...more: Parameters<Awaited<ReturnType<typeof startDriftSite>>['see']>[0]) {
  const site = await startDriftSite();
  await site.see([vpc('10.0.0.0/16', { name: 'shop' }), WEB, ...more]);
  await site.apply('import');
  return site;
}

describe('the remedies of networks', () => {
  it('linking a network to its discovered cloud subnet excludes the addresses that the cloud reserves, and keeps existing exclusions', async () => {
    const site = await startDriftSite();
    const { id } = await site.add('10.0.1.0/24', { name: 'web', gateway: '10.0.1.254', excluded: ['10.0.1.100'] });
    await site.see([subnet('web', '10.0.1.0/24', { gateway: '10.0.1.1', reserved: ['10.0.1.2'] })]);
    assert.deepEqual(await site.lines(), ['unlinked 10.0.1.0/24']);
    await site.apply('link');
    assert.deepEqual(await site.lines(), []);
    assert.deepEqual(site.pool.network(id).settings.excluded, ['10.0.1.1-10.0.1.2', '10.0.1.100']);
  });

  it("if a cloud subnet's gateway moves to an address that is free in ippool, fixing the drift excludes that address", async () => {
    const site = await imported();
    await site.see([{ ...WEB, gateway: '10.0.1.2' }, address('10.0.1.2')]);
    assert.deepEqual(await site.lines(), ['in_use_but_free 10.0.1.2']);
    assert.match((await site.list())[0]?.problem ?? '', /the gateway of the subnet web/);
    assert.equal((await site.apply('link')).applied, 1);
    assert.deepEqual([await site.lines(), (await site.give({ network: 'web', vm_id: 'a' })).ip], [[], '10.0.1.3']);
  });

  it("correcting drift copies a cloud subnet's CIDR, name, and tags to its network, and keeps labels that only ippool has", async () => {
    const site = await imported();
    await site.patch('/networks/web', { labels: { env: 'prod', old: '1', own: 'x' } });
    await site.see([
      vpc('10.0.0.0/15', { name: 'shop' }),
      { ...WEB, name: 'www', cidrs: ['10.0.4.0/23'], gateway: '10.0.4.1', tags: { env: 'dev' } },
    ]);
    assert.deepEqual((await site.lines()).sort(), [
      'cidr_mismatch 10.0.0.0/15',
      'cidr_mismatch 10.0.4.0/23',
      'name_mismatch 10.0.4.0/23',
      'tag_mismatch 10.0.4.0/23',
    ]);
    assert.equal((await site.apply('correct')).applied, 4);
    assert.deepEqual(await site.lines(), []);
    const { settings, gatewayText } = site.networkAt('10.0.5.1');
    assert.deepEqual(
      [settings.name, gatewayText, settings.meta?.labels],
      ['www', '10.0.4.1', { env: 'dev', own: 'x' }],
    );
    assert.deepEqual(
      [...site.pool.tree.containers].map(({ cidrText, settings }) => [cidrText, settings.name]),
      [['10.0.0.0/15', 'shop']],
    );
  });

  it('correcting drift cannot move a network that an agent serves to another CIDR, not even in a dry run', async () => {
    const site = await imported();
    await site.patch('/networks/web', { unique_mac: true });
    const reported = await site.api.put('/api/v1/hosts/hv1').send({ bindings: [{ networks: ['10.0.1.0/24'] }] });
    assert.equal(reported.status, 200, reported.text);
    await site.see([{ ...WEB, cidrs: ['10.0.4.0/23'], gateway: '10.0.4.1' }]);
    for (const dry_run of [true, false]) {
      const { results } = await site.remedy({ remedy: 'correct', dry_run });
      assert.deepEqual(
        results.map(({ code }) => code),
        ['network_in_use'],
      );
    }
  });

  it('when a drift fix enlarges a network that an agent serves by DHCP, ippool creates reservations for the added addresses', async () => {
    const site = await imported();
    await site.patch('/networks/web', { unique_mac: true });
    await site.api.put('/api/v1/hosts/hv1').send({ bindings: [{ networks: ['10.0.1.0/24'] }] });
    await site.see([{ ...WEB, cidrs: ['10.0.0.0/23'] }]);
    assert.equal((await site.apply('correct')).applied, 1);
    const { body } = await site.api.get('/api/v1/networks/web/reservations');
    assert.deepEqual(body.map(({ range }) => range).sort(), ['10.0.0.1-10.0.0.255', '10.0.1.0']);
  });

  it("correcting drift updates a network's account after its cloud subnet has moved to another account", async () => {
    const site = await imported();
    await site.miss(WEB);
    await site.miss(vpc(''));
    await site.see([vpc('10.0.0.0/16', { name: 'shop' }), WEB], { ...NORTH, account: 'aws:2' });
    assert.deepEqual(await site.lines(), ['moved 10.0.0.0/16', 'moved 10.0.1.0/24']);
    await site.apply('correct');
    assert.deepEqual(await site.lines(), []);
    const { body } = await site.get<{ account: string }[]>('/drift/links');
    assert.deepEqual(
      body.map(({ account }) => account),
      ['aws:2', 'aws:2'],
    );
  });

  it('a drift fix does not delete a network that has allocations, or shrink a network so that an allocation falls outside it', async () => {
    const site = await imported(address('10.0.1.200'));
    await site.see([{ ...WEB, cidrs: ['10.0.1.0/25'] }]);
    assert.equal((await site.apply('correct')).results[0]?.code, 'network_in_use');
    await site.miss(WEB);
    await site.miss(address('10.0.1.200'));
    assert.equal((await site.apply('correct')).results[0]?.code, 'network_in_use');
    site.pass(7 * DAY);
    await site.see([]);
    assert.deepEqual(await site.lines(), ['missing 10.0.1.0/24', 'unseen 10.0.1.200']);
    await site.apply('release');
    const { id } = site.networkAt('10.0.1.1');
    await site.apply('correct');
    assert.equal(site.pool.find(id), undefined);
    assert.equal((await site.post(`/networks/${id}/restore`)).status, 200);
  });

  it('correcting drift does not delete a network whose missing cloud subnet has just reappeared', async () => {
    const site = await imported();
    await site.miss(WEB);
    const list = site.drifts.list.bind(site.drifts);
    site.drifts.list = async function* (...args) {
      yield* list(...args);
      await site.see([WEB]);
    };
    const { applied, unchanged } = await site.remedies.apply(SCOPE, { remedy: 'correct', filter: {}, limit: 10 });
    assert.deepEqual([applied, unchanged], [0, 1]);
  });

  it('a network that is unlinked from its resized cloud subnet keeps existing, and can be linked to the subnet again', async () => {
    const site = await imported();
    await site.see([{ ...WEB, cidrs: ['10.0.0.0/23'] }]);
    await site.apply('unlink');
    assert.deepEqual(await site.lines(), ['overlap 10.0.0.0/23']);
    const link = (network: string) => site.post('/drift/links', { observation: keyOf(WEB), network });
    assert.equal((await link('web')).status, 200);
    assert.deepEqual(await site.lines(), ['cidr_mismatch 10.0.0.0/23']);
    assertError(await link('default'), 400, 'invalid_request', 'observation'); // its only CIDR has a link
  });

  it('a request to fix drift by ID reports an outcome for each ID, also if the fix does not apply or the ID is unknown', async () => {
    const site = await startDriftSite();
    await site.see([WEB]);
    const [{ id } = assert.fail()] = await site.list();
    const { results } = await site.remedy({ remedy: 'decline', ids: [id, 'drift-0'], dry_run: false });
    assert.deepEqual(
      results.map(({ outcome }) => outcome),
      ['failed', 'unchanged'],
    );
  });
});

describe('the remedies of addresses', () => {
  const OWN = address('10.0.1.9', { vm: 'i-1', mac: MAC });

  it('the "adopt" fix for drift reassigns an address to the VM that the cloud reports at that address', async () => {
    const site = await imported(OWN);
    await site.see([{ ...OWN, vm: 'i-2', mac: OTHER_MAC }]);
    assert.deepEqual(await site.lines(), ['mac_mismatch 10.0.1.9']);
    await site.apply('adopt');
    assert.deepEqual(await site.lines(), []);
    assert.equal(site.networkAt('10.0.1.9').byOffset(9n)?.vm_id, 'i-2');
  });

  it('the "adopt" fix for drift updates an address\'s MAC to the one that the provider reports, and keeps the allocation\'s VM ID', async () => {
    const site = await imported();
    await site.give({ network: 'web', vm_id: 'web-1', ip: '10.0.1.9', mac: MAC });
    site.pass(1000);
    await site.see([{ ...OWN, hostname: 'web-1', mac: OTHER_MAC }]);
    await site.apply('adopt');
    const allocation = site.networkAt('10.0.1.9').byOffset(9n);
    assert.deepEqual([allocation?.vm_id, allocation?.attributes.mac], ['web-1', OTHER_MAC]);
  });

  it('the "decline" fix for drift blocks an address that an unknown device uses, until the device is no longer seen', async () => {
    const site = await imported(OWN);
    const intruders = [address('10.0.1.9', { id: 'arp', mac: OTHER_MAC }), address('10.0.1.10')];
    await site.see(intruders);
    assert.equal((await site.apply('decline')).applied, 2);
    assert.deepEqual(await site.lines(), ['mac_mismatch 10.0.1.9', 'declined 10.0.1.9', 'declined 10.0.1.10']);
    await site.remove('/ip/release/i-1?network=web').expect(200);
    const take = (ip: string) => site.post('/allocations', { network: 'web', vm_id: `vm-${ip}`, ip });
    for (const ip of ['10.0.1.9', '10.0.1.10']) assert.equal((await take(ip)).ok, false);
    assert.equal((await site.apply('release')).applied, 0);

    await site.miss(address('10.0.1.10'));
    assert.equal((await site.apply('release')).applied, 1);
    assert.deepEqual([(await take('10.0.1.9')).ok, (await take('10.0.1.10')).ok], [false, true]);
  });

  it('releasing addresses that discovery no longer sees waits for approval if a policy requires approval', async () => {
    const site = await imported();
    for (const ip of ['10.0.1.8', '10.0.1.9']) await site.give({ network: 'web', ip });
    site.pass(8 * DAY);
    await site.see([]);
    await site.post('/policies', { name: 'many', kind: 'release_addresses', min_size: 2, approvals: 'one' });
    const refused = await site.post<{ details: { proposal: string } }>('/drift/remedies', {
      remedy: 'release',
      dry_run: false,
    });
    assertError(refused, 409, 'approval_required');
    await site.reviews.approve({ ...SCOPE, person: 'bob' }, refused.body.details.proposal);
    assert.equal((await site.apply('release')).applied, 2);
  });

  it('releasing addresses that discovery no longer sees skips an ownerless address that is assigned to a VM during the request', async () => {
    const site = await imported();
    const { id } = await site.give({ network: 'web', ip: '10.0.1.9' });
    site.pass(8 * DAY);
    await site.see([]);
    const list = site.drifts.list.bind(site.drifts);
    site.drifts.list = async function* (...args) {
      yield* list(...args);
      const { ok, text } = await site.patch(`/allocations/${id}`, { vm_id: 'new' });
      assert.ok(ok, text);
    };
    const { applied, unchanged } = await site.apply('release');
    assert.deepEqual([applied, unchanged], [0, 1]);
  });

  it('releasing addresses that discovery no longer sees spares an address that has just gone to another VM', async () => {
    const site = await imported();
    await site.give({ network: 'web', vm_id: 'old', ip: '10.0.1.9' });
    site.pass(8 * DAY);
    await site.see([]);
    const list = site.drifts.list.bind(site.drifts);
    site.drifts.list = async function* (...args) {
      yield* list(...args);
      await site.remove('/ip/release/old?network=web').expect(200);
      await site.give({ network: 'web', vm_id: 'new', ip: '10.0.1.9' });
    };
    const { applied, unchanged } = await site.apply('release');
    assert.deepEqual([applied, unchanged], [0, 1]);
  });
});
