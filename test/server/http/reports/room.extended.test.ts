import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DAY_MS } from '../../../../src/base/time-units.ts';
import { networkAttention } from '../../../../src/client/network-attention.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { sized } from '../../../support/size.ts';
import { HEALTHY_SITES, ipsFrom, type RoomSite, SHORT_SITES, startRoomSite } from './room-sites.ts';

const shortagesIn = async ({ admin }: RoomSite) =>
  networkAttention(await admin.summary({})).filter(({ kind }) => kind.endsWith('_full'));

describe('how many VMs fit', () => {
  for (const [title, { build, fits, limit, pool }] of Object.entries({ ...SHORT_SITES, ...HEALTHY_SITES })) {
    it(`the API, the metrics, the tables, and the warnings agree on the room in a site with ${title}`, async (t) => {
      const site = await startRoomSite(t);
      const { admin, get, run } = site;
      await build(site);

      const [warning, ...others] = await shortagesIn(site);
      assert.deepEqual([warning?.kind, others], [SHORT_SITES[title] && 'networks_nearly_full', []]);
      if (warning) {
        assert.match(warning.problem, new RegExp(`is nearly full: it has room for ${fits} more VMs`));
        assert.match(warning.command, SHORT_SITES[title].advises);
        assert.match((await run('status --check')).stdout, /^warning networks_nearly_full/m);
      }

      const labels = `cidr="10.9.0.0/24",family="4",${pool ? `pool="${pool}",` : ''}limit="${limit}"`;
      assert.ok((await (await get('/metrics')).text()).includes(`${labels}} ${fits}\n`));
      const answers = [await site.room(pool)];
      if (!pool) {
        answers.push(await (await get('/api/v1/ip/stats')).json(), (await admin.jobs.report())[0]);
        const withRoom = await (await get('/api/v1/networks?stats=true&has_room=true')).text();
        assert.equal(withRoom.includes('10.9.0.0/24'), fits > 0);
        const { available_ips, shortage } = await admin.networks.stats('lan');
        assert.equal(shortage, warning && 'nearly_full');
        assert.equal((await admin.jobs.report())[0].shortage, shortage);

        const differs = available_ips !== fits;
        const counts = `allocated, ${available_ips} available${differs ? `, room for ${fits} more VMs` : ''}\n`;
        assert.match((await run('status', 200)).stdout, new RegExp(counts));
        for (const command of ['stats', 'report']) {
          const { stdout } = await run(command, 200);
          assert.match(stdout, new RegExp(`10\\.9\\.0\\.0/24 .* 256 +\\d+ +${available_ips} `));
          assert.match(stdout, differs ? new RegExp(`% +${fits} +[a-z]`) : /Full +(?:ID|New)/);
        }
      }
      for (const answer of answers) assert.deepEqual([answer.fits, answer.limited_by], [fits, limit]);
    });
  }

  it('the count equals the number of VMs that get an address in random sites, and a warning precedes the refusal', async (t) => {
    for (let round = 0; round < sized(40, 1000); round++) {
      const seed = SEED * 10_000 + round;
      await t.test(`seed ${seed}`, async (t) => {
        const site = await startRoomSite(t, '10.9.0.0/26');
        const pool = await buildRandomly(site, new Random(seed));
        const fits = Number((await site.room(pool)).fits);

        for (let left = fits; left > 0; left--) {
          if (left === 1) assert.equal((await site.room(pool)).fits, 1);
          if (left === 1 && fits > 10) assert.notDeepEqual(await shortagesIn(site), []);
          assert.ok(await site.addVm(pool), `refused with ${left} of ${fits} left`);
        }
        assert.equal((await site.room(pool)).fits, 0);
        assert.equal(await site.addVm(pool), false, `more than ${fits} fit`);
      });
    }
  });

  it('the statistics offer no address at which a lease was observed', async (t) => {
    const { admin, lease, run } = await startRoomSite(t);
    assert.equal((await admin.networks.stats('lan')).first_available, '10.9.0.2');

    await lease(['10.9.0.2', '10.9.0.9']);
    const { first_available, available_ips, withheld_ips } = await admin.networks.stats('lan');
    assert.deepEqual([first_available, available_ips, withheld_ips], ['10.9.0.3', 253, 2]);
    assert.match((await run('stats lan --free')).stdout, /: 10\.9\.0\.3-10\.9\.0\.8, 10\.9\.0\.10-10\.9\.0\.254\n/);
  });

  it('in a terminal, "pool list" shows how many VMs fit into each pool, and what limits that', async (t) => {
    const { must, lease, run } = await startRoomSite(t);
    await must('pool add web --range 10.9.0.101-10.9.0.150', 'allocate -k 2 --pool web');
    await lease(ipsFrom(106, 45));

    assert.match((await run('pool list', 120)).stdout, / 2 of 50 +48 +3 +unknown devices\n/);
    assert.match((await run('pool list')).stdout, / Used +Purpose /);
  });

  it('a static address counts as allocated, and not again as withheld', async (t) => {
    const site = await startRoomSite(t);
    await HEALTHY_SITES['static addresses of guests'].build(site);
    const { stats } = (await (await site.get('/api/v1/networks/lan/summary')).json()).addresses;
    assert.deepEqual([stats.allocated_ips, stats.available_ips, stats.withheld_ips], [200, 53, 0]);
  });

  it('a device at the start of a cooling range does not keep the rest of the range from new VMs', async (t) => {
    const site = await startRoomSite(t);
    await HEALTHY_SITES['the cool-down policy oldest'].build(site);
    await site.configure([], ['10.9.0.55']);
    assert.deepEqual([(await site.room()).fits, await site.addVm()], [199, true]);
  });

  it('nothing fits while more addresses are held than a quota allows', async (t) => {
    const { admin, must, register, room, addVm } = await startRoomSite(t);
    const agent = await register(1);
    for (const vm of [1, 2]) {
      await agent.declare(vm);
      await admin.vms.delete(`vm${vm}`);
    }
    await must('network update lan --quota 1');
    assert.deepEqual([(await room()).fits, await addVm()], [0, false]);
  });

  it('a network that delegates prefixes does not call the rest of its last prefix plenty', async (t) => {
    const { admin, must, run } = await startRoomSite(t);
    await must('network add fd00::/62 --name six --gateway first');
    assert.match((await run('stats six', 200)).stdout, /plenty/);

    for (const vm_id of 'abc') await admin.allocations.create({ network: 'six', vm_id, prefix_length: 64 });
    for (const command of ['stats six', 'report', 'status']) {
      const { stdout } = await run(command, 200);
      assert.match(stdout, / 0 × \/64/);
      assert.doesNotMatch(stdout, /plenty/);
    }
  });

  it("a token for one of a tenant's networks does not learn how much the others use", async (t) => {
    const { admin, must, room, clientWith } = await startRoomSite(t);
    await must('network add 10.2.0.0/24 --name other', 'tenant set acme --network lan,other --quota 50');
    const client = clientWith((await admin.tokens.create({ name: 'one', role: 'viewer', networks: ['lan'] })).secret);
    const seen = async () => [await client.networks.stats('lan'), (await client.summary({})).shortages];
    const before = await seen();

    await must('allocate -n other -k 47');
    assert.equal((await room()).fits, 3);
    assert.equal((await admin.summary({})).addresses[0].fits, 3, 'both networks share the rest of the quota');
    assert.deepEqual(await seen(), before);

    await must('allocate -n other -k 3');
    assert.equal((await client.networks.stats('lan')).fits, 0);
  });

  it('the summary and the list put a network near its quota before one with more allocations', async (t) => {
    const { admin, must, get } = await startRoomSite(t);
    await must('allocate -k 100', 'network add 10.20.0.0/24 --name tight --quota 20', 'allocate -n tight -k 19');
    assert.equal((await admin.summary({})).fullest[0].name, 'tight');
    for (const sort of ['fits', '-full_percent']) {
      assert.equal((await (await get(`/api/v1/networks?tree=true&stats=true&sort=${sort}`)).json())[0].name, 'tight');
      assert.equal((await get(`/api/v1/networks?tree=true&sort=${sort}`)).status, 400);
    }
  });

  it("the forecast's capacity leaves out devices and respects quotas, but includes cooling addresses", async (t) => {
    const { must, lease, get } = await startRoomSite(t);
    const capacity = async () => (await (await get('/api/v1/networks/lan/forecast')).json()).capacity;

    await must('network update lan --cooldown 1h', 'allocate -k 10', 'allocate -k 50 --vm a', 'release --vm a');
    assert.equal(await capacity(), 253);
    await lease(ipsFrom(150, 100));
    assert.equal(await capacity(), 153);
    await must('network update lan --quota 120');
    assert.equal(await capacity(), 120);
    await must('tenant set acme --network lan --quota 30');
    assert.equal(await capacity(), 30);
  });

  it('a used /30 is not among the networks that are expected to fill up', async (t) => {
    const { app, must, get } = await startRoomSite(t);
    await must('allocate -k 253', 'network add 10.2.0.0/30 --name link --gateway first', 'allocate -n link');
    app.pass(20 * DAY_MS);
    const { networks } = await (await get('/api/v1/summary/forecast')).json();
    assert.deepEqual(
      networks.map(({ name }) => name),
      ['lan'],
    );
  });
});

/** Fills a /26 with a random mix of everything that can limit it, and returns the pool that requests should name, if any. */
async function buildRandomly(site: RoomSite, random: Random): Promise<string | undefined> {
  const { admin, app, must } = site;
  const oneIn = (count: number) => random.below(count) === 0;
  const some = (most: number) => [
    ...new Set(Array.from({ length: random.below(most) }, () => random.pick(ipsFrom(2, 61)))),
  ];
  const quota = () => (oneIn(4) ? 10 + random.below(30) : undefined);

  const ranges = random.pick([[], ['10.9.0.20-10.9.0.45'], ['10.9.0.2-10.9.0.30', '10.9.0.31-10.9.0.62']]);
  const pools = ranges.map((range, index) => ({ name: `p${index}`, range, max_addresses: quota() }));
  const anyPool = () => pools[random.below(pools.length + 1)]?.name;
  await admin.networks.update('lan', {
    pools,
    max_addresses: quota(),
    strategy: random.pick(['lowest', 'round-robin', 'random']),
    cooldown_seconds: random.pick([0, 3600, 3600]),
    cooldown_policy: random.pick(['refuse', 'oldest']),
    sticky_seconds: random.pick([0, 7200]),
  });

  const addresses = [];
  for (let vm = random.below(6); vm > 0; vm--) {
    const request = { network: 'lan', vm_id: `old${vm}`, pool: anyPool(), count: 1 + random.below(2) };
    addresses.push(await admin.allocations.create(request));
  }
  for (const { vm_id } of addresses) if (!oneIn(3)) await admin.vms.delete(vm_id);
  await site.room(); // a cached count must not outlast the changes below

  if (oneIn(3)) await must(`reservation add 10.9.0.${2 + random.below(10)}-10.9.0.12 --reason later`);
  if (oneIn(4)) {
    await must('network add 10.2.0.0/24 --name other', 'allocate -n other -k 5');
    await must(`tenant set acme --network lan,other --quota ${random.below(45)}`);
  }
  if (oneIn(12)) await must('network update lan --status deprecated');
  app.pass(random.pick([1000, 1000, 3_601_000]));
  if (oneIn(2)) await site.lease(some(40));
  if (oneIn(2)) await site.configure(some(12), some(12));
  return anyPool();
}
