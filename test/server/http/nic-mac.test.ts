import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import { ROOT, siteFor } from '../../faults/lost-answers/command-site.ts';

const OLD = '52:54:00:00:00:01';
const NEW = '52:54:00:00:00:02';
const OTHER = '52:54:00:00:00:03';

/** Starts a site with the dual-stack VM web1. */
async function start(t: TestContext, ...given: string[]) {
  const networks = ['network add 10.1.0.0/24 --name lan', 'network add fd00:1::/64 --name lan6 --unique-mac'];
  const site = await siteFor(t, { given: [...networks, `allocate web1 -n lan,lan6 --mac ${OLD}`, ...given] });
  const addressesOf = async (vm_id: string) => {
    return Array.fromAsync(site.client.allocations.list({ vm_id }));
  };
  const macsOf = async (vm: string) => (await addressesOf(vm)).map(({ mac }) => mac).sort();
  const [first] = await addressesOf('web1');
  return { ...site, allocations: site.client.allocations, id: first?.id ?? '', addressesOf, macsOf };
}

describe('PATCH of the MAC of an allocation', () => {
  for (const owner of [{}, { vm_id: 'web1' }]) {
    it(`a new MAC with ${JSON.stringify(owner)} goes to both addresses of the NIC, and to no other NIC or VM`, async (t) => {
      const others = [`allocate web1 -n lan --nic eth1 --mac ${OTHER}`, `allocate clone -n lan --mac ${OLD}`];
      const { allocations, id, macsOf } = await start(t, ...others);

      assert.equal((await allocations.update(id, { ...owner, mac: NEW })).mac, NEW);
      assert.deepEqual(await macsOf('web1'), [NEW, NEW, OTHER]);
      assert.deepEqual(await macsOf('clone'), [OLD]);
    });
  }

  it("a MAC that the network of the NIC's other address refuses changes nothing, and fails its dry run", async (t) => {
    const { allocations, id, macsOf } = await start(t, `allocate db -n lan6 --mac ${NEW}`);
    await assert.rejects(allocations.previewUpdate(id, { mac: NEW }), { code: 'mac_taken' });
    await assert.rejects(allocations.update(id, { mac: NEW }), { code: 'mac_taken' });
    assert.deepEqual(await macsOf('web1'), [OLD, OLD]);
  });

  it('other fields go to the whole NIC only with whole_nic', async (t) => {
    const { allocations, id, addressesOf } = await start(t);
    const countOf = async (text: string) =>
      (await addressesOf('web1')).filter((each) => each.description === text).length;

    await allocations.update(id, { description: 'one', mac: NEW });
    assert.equal(await countOf('one'), 1);
    await allocations.update(id, { description: 'both' }, { wholeNic: true });
    assert.equal(await countOf('both'), 2);
  });

  it('allocation edit NAME changes both addresses of a floating pair', async (t) => {
    const pair = ['lan --ip 10.1.0.99', 'lan6 --ip fd00:1::99'].map(
      (at) => `allocate vip -n ${at} --nic vip --floating`,
    );
    const { addressesOf } = await start(t, ...pair, 'allocation edit vip -d shop');
    assert.deepEqual(
      (await addressesOf('vip')).map(({ description }) => description),
      ['shop', 'shop'],
    );
  });

  it('a new MAC for one address leaves a floating address alone', async (t) => {
    const nic = `allocate db --nic eth0 --mac ${OTHER}`;
    const { macsOf } = await start(
      t,
      `${nic} -n lan --ip 10.1.0.9`,
      `${nic} --ip 172.16.0.99 --floating`,
      `allocation edit 10.1.0.9 --mac ${NEW}`,
    );
    assert.deepEqual(await macsOf('db'), [NEW, OTHER]);
  });

  it('a dry run warns of a MAC that another VM has', async (t) => {
    const { id, url, macsOf } = await start(t, `allocate db -n lan --mac ${NEW}`);
    const warnings: string[] = [];
    const client = new Client({ server: url, token: ROOT, onWarning: (text) => warnings.push(text) });

    await client.allocations.previewUpdate(id, { mac: NEW });
    assert.match(warnings.join(), /is also used by db/);
    assert.deepEqual(await macsOf('web1'), [OLD, OLD]);
  });
});
