import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../src/client/client.ts';
import { assertError } from '../../support/error-response.ts';
import { hookBody } from '../../support/hook-body.ts';
import { V1 } from '../../support/site.ts';
import { startVmSite } from './vms/site.ts';

const [A = '', B = '', C = '', NEW = ''] = ['0a', '0b', '0c', 'ff'].map((end) => `52:54:00:00:01:${end}`);

/** A site whose calls are all about the VM `web`. They return the last octets of its addresses in 10.1.0.0/24. */
async function startSite() {
  const site = await startVmSite();
  await site.patch('/networks/lan', { sticky_seconds: 3600 });

  const octetOf = (ip = '') => Number(ip.split('.').at(-1));
  const hook = async (fields: Record<string, string>, laterMacs: readonly string[] = []) => {
    const later = laterMacs.map((mac) => `mac=${mac}&networks=lan&`).join('');
    const [form, ...rest] = hookBody({ vm_id: 'web', mac: '', networks: 'lan', ...fields }).split('\n');
    const body = [`${form}&${later}`, ...rest].join('\n');
    const { text } = await site.api.post(`${V1}/hook/start`).accept('text/plain').send(body).expect(200);
    return Array.from(text.matchAll(/^set IP\w*='(.+)'$/gm), ([, ip]) => octetOf(ip));
  };

  return {
    ...site,
    hook,
    start: async (nic = '', mac = '') => (await hook({ nic, mac }))[0],
    libvirt: (release: string, [mac = '', ...later]: readonly string[]) => hook({ release, mac }, later),
    stop: () => site.remove('/hook/release?host=hv1&vm_id=web&command=stop&saved=').expect(200),
    ask: async (fields: object) =>
      octetOf((await site.post('/allocations', { network: 'lan', vm_id: 'web', ...fields })).body.ip),
    /** Imports rows as release 1.2.0 did, without marks. */
    async enter(...rows: object[]) {
      const allocations = rows.map((row, index) => ({
        vm_id: 'web',
        hostname: 'web',
        ip: `10.1.0.${50 + index}`,
        ...row,
      }));
      await site.api.post(`${V1}/import`).send({ allocations }).expect(200);
    },
    all: async () => (await site.ips('?vm_id=web')).map(octetOf),
  };
}

describe('a NIC that is added beside the unnamed one', () => {
  it('eth1 gets an address of its own in the same network, and comes second', async () => {
    const { api, start, all } = await startSite();
    await start();
    const nic_changes = { set: [{ name: 'eth1', networks: ['lan'], mac: B }] };
    const { body } = await api.put(`${V1}/vms/web`).send({ nic_changes }).expect(200);
    assert.deepEqual(
      body.nics.map(({ name }) => name),
      ['', 'eth1'],
    );
    assert.deepEqual([await start(), await start('eth1', B), await all()], [2, 3, [2, 3]]);
  });

  it("a second NIC does not take the first one's unnamed IPv6 address, but does name a hook's second IPv4 address", async () => {
    const { declare, put, give, ips } = await startSite();
    await declare('web', [
      { name: 'eth0', networks: ['lan'] },
      { name: 'backup', networks: ['lan'] },
    ]);
    await give({ vm_id: 'web', network: 'lan6' });
    await put('web', { nic_changes: { set: [{ name: 'backup', networks: ['lan6'] }] } });
    assert.deepEqual(await ips('?network=lan6'), ['fd00:1::2', 'fd00:1::3']);

    await declare('db', [{ name: 'eth0', networks: ['lan'] }]);
    await give({ vm_id: 'db', network: 'wan' });
    assert.equal((await put('db', { nic_changes: { set: [{ name: 'eth1', networks: ['wan'] }] } })).status, 200);
    assert.deepEqual(await ips('?network=wan'), ['10.2.0.2']);
  });
});

describe('a NIC that is requested under another name', () => {
  for (const [stored, asked] of [
    ['eth0', ''],
    ['', 'eth0'],
    ['eth1', 'ens4'],
    ['LAN', A],
  ]) {
    it(`the MAC finds the NIC "${stored}" under the name "${asked}", which then also finds it with another MAC`, async () => {
      const { enter, start, all } = await startSite();
      await enter({ nic: stored, mac: A });
      assert.deepEqual([await start(asked, A), await start(asked), await start(asked, NEW)], [50, 50, 50]);
      assert.deepEqual(await all(), [50]);
    });
  }

  it('the short call, a demand, a list, and a selection find a NIC by its MAC', async () => {
    const { enter, post, ask, all } = await startSite();
    await enter({ nic: 'eth1', mac: A });
    assert.equal((await post('/ip/allocate', { vm_id: 'web', network: 'lan', mac: A })).body.ip, '10.1.0.50');
    assert.equal(await ask({ nic: 'x', mac: A, ip: '10.1.0.50' }), 50);
    assert.equal(await ask({ nic: 'y', mac: A, network: null, select: { family: 4 } }), 50);
    await ask({ nic: 'z', mac: A, count: 2, contiguous: false });
    assert.deepEqual(await all(), [2, 50]);
  });

  it('a request without a name finds the first NIC that release 1.2.0 has imported, at each start', async () => {
    const { enter, start, get, all } = await startSite();
    await enter({ nic: 'ens19', mac: B }, { nic: 'ens18', mac: A });
    assert.deepEqual([await start(), await start()], [51, 51]);
    assert.equal((await get('/ip/web?network=lan')).body.ip, '10.1.0.51');
    assert.deepEqual(await all(), [50, 51]);
  });

  it("the short call's release in one network frees the imported address that the short call has got", async () => {
    const { enter, post, remove, all } = await startSite();
    await enter({ nic: 'ens18' }, { nic: 'ens19' });
    await remove('/ip/release/web?network=lan').expect(404);

    await post('/ip/allocate', { vm_id: 'web', network: 'lan' });
    await remove('/ip/release/web?network=lan').expect(200);
    await remove('/ip/release/web?network=lan').expect(404);
    assert.deepEqual(await all(), [51]);
  });

  it('an imported NIC that gets an IPv6 address stays one NIC', async () => {
    const { enter, hook, vm } = await startSite();
    await enter({ nic: 'ens18', mac: A });
    for (let round = 0; round < 2; round++) await hook({ networks: 'lan,lan6', mac: 'auto' });
    const nics = (await vm('web')).nics.map(({ name, mac, addresses }) => [name, mac, addresses.length]);
    assert.deepEqual(nics, [['ens18', A, 2]]);
  });

  it('during a renumbering, the MAC finds the old address', async () => {
    const { enter, post, pass, renumberingJob, start, all } = await startSite();
    await enter({ nic: 'eth1', mac: A });
    await post('/networks/lan/renumbering', { to: 'wan' });
    pass(10_000);
    await renumberingJob.run();
    assert.deepEqual([await start('', A), (await all()).length], [50, 2]);
  });

  it('a NIC is still found under the other name after its address is replaced, restored, or renumbered', async () => {
    const { enter, post, remove, pass, renumberingJob, start, ips } = await startSite();
    await enter({ nic: 'LAN', mac: A });
    await start('', A);

    await post('/vms/web/replace-addresses', { ips: ['10.1.0.60'] });
    assert.equal(await start(), 60);

    await remove('/vms/web').expect(200);
    await post('/vms/web/restore');
    assert.equal(await start(), 60);

    await post('/networks/lan/renumbering', { to: 'wan' });
    pass(10_000);
    await renumberingJob.run();
    await post('/networks/lan/renumbering/confirm', { vm_ids: ['web'] });
    await start();
    assert.deepEqual(await ips('?vm_id=web'), ['10.2.0.2']);
  });

  it('an address that moves to another VM is no longer found under the former name', async () => {
    const { enter, start, get, patch, ask } = await startSite();
    await enter({ nic: 'eth1', mac: A });
    await start('', A);
    const [{ id } = { id: '' }] = (await get<NetworkAllocation[]>('/allocations')).body;
    await patch(`/allocations/${id}`, { vm_id: 'db', force: true });
    assert.equal(await ask({ vm_id: 'db' }), 2);
  });
});

describe('two NICs of a VM', () => {
  for (const nic of ['eth1', 'ens18', 'storage']) {
    it(`a NIC that a hook or a program has named ${nic} is not the unnamed NIC, although it came first`, async () => {
      const { start, ask } = await startSite();
      assert.deepEqual([await start(nic, A), await start()], [2, 3]);
      assert.deepEqual([await ask({ vm_id: 'db', nic }), await ask({ vm_id: 'db' })], [4, 5]);
    });
  }

  it('a new NIC that takes the former name of another gets its own address, even in a separate request', async () => {
    const { start } = await startSite();
    assert.deepEqual([await start('eth0', A), await start('eth1', B)], [2, 3]);
    for (let round = 0; round < 2; round++) {
      assert.deepEqual([await start('eth0', B), await start('eth1', NEW)], [3, 4]);
    }
  });

  it("a floating address and a list's further address are never found by their MAC", async () => {
    const { ask } = await startSite();
    await ask({ nic: 'vip', ip: '10.1.0.9', floating: true, mac: A });
    await ask({ nic: 'eth0#1', mac: A });
    assert.equal(await ask({ nic: 'eth1', mac: A }), 3);
    assert.equal(await ask({ nic: 'eth1#1', mac: A }), 4);
  });

  it('two interfaces with one MAC each keep their own address', async () => {
    const { enter, libvirt } = await startSite();
    await enter({ nic: 'ens18', mac: A });
    for (let round = 0; round < 2; round++) assert.deepEqual(await libvirt('never', [A, A]), [50, 2]);
  });
});

describe('the interfaces of a libvirt domain', () => {
  const CHANGES = {
    'the first is removed': [
      [B, C],
      [3, 4],
    ],
    'the second is removed': [
      [A, C],
      [2, 4],
    ],
    'their order changes': [
      [C, A, B],
      [4, 2, 3],
    ],
    'the first gets another MAC': [
      [NEW, B, C],
      [2, 3, 4],
    ],
    'one is added': [
      [A, B, C, NEW],
      [2, 3, 4, 5],
    ],
  } as const;

  for (const release of ['stop', 'never']) {
    for (const [change, [macs, expected]] of Object.entries(CHANGES)) {
      it(`with IPPOOL_RELEASE=${release}, each of three interfaces keeps its address if ${change}`, async () => {
        const { libvirt, stop, get } = await startSite();
        await libvirt(release, [A, B, C]);
        for (let round = 0; round < 2; round++) {
          if (release === 'stop') await stop();
          assert.deepEqual(await libvirt(release, macs), expected);
        }
        const stored = (await get<NetworkAllocation[]>('/allocations')).body.map(({ mac }) => mac);
        assert.equal(new Set(stored).size, stored.length);
      });
    }

    it(`with IPPOOL_RELEASE=${release}, imported interfaces keep their addresses from start to start`, async () => {
      const { enter, libvirt, stop, all } = await startSite();
      await enter({ nic: 'LAN', mac: A }, { mac: B }, { nic: 'eth2', mac: C });
      for (let round = 0; round < 2; round++) {
        assert.deepEqual(await libvirt(release, [A, B, C]), [50, 51, 52]);
        assert.deepEqual(await all(), [50, 51, 52]);
        if (release === 'stop') await stop();
      }
    });
  }

  it('a new first interface does not get the address of the one that it has displaced', async () => {
    const { libvirt } = await startSite();
    await libvirt('never', [A]);
    for (let round = 0; round < 2; round++) assert.deepEqual(await libvirt('never', [NEW, A]), [3, 2]);
  });
});

describe('a declaration that renames a NIC', () => {
  const nic = (name: string, fields = {}) => ({ name, networks: ['lan'], mac: 'auto', ...fields });
  const summaryOf = ({ nics }: { nics: { mac: string | null; addresses: { ip: string }[] }[] }) =>
    nics.map(({ mac, addresses }) => [mac, ...addresses.map(({ ip }) => ip)]);

  for (const fields of [{}, { mac: undefined }, { ips: ['10.1.0.2'] }]) {
    it(`a NIC keeps its addresses and MAC if only its name changes, with ${JSON.stringify(fields)}`, async () => {
      const { declare } = await startSite();
      const networks = ['lan', 'lan6'];
      const before = await declare('web', [nic('eth0', { networks }), nic('eth1')]);
      const after = await declare('web', [nic('ens3', { networks, ...fields }), nic('eth1')]);
      assert.deepEqual([summaryOf(after), after.released, after.nics[0]?.name], [summaryOf(before), [], 'ens3']);
    });
  }

  it('a declaration is refused if either of two NICs could be the renamed one, until it has their MACs', async () => {
    const { declare, put, all } = await startSite();
    await declare('web', [nic('eth0', { mac: A }), nic('eth1', { mac: B })]);
    for (const nics of [[nic('ens3')], [nic('ens3'), nic('ens4')], [nic('eth0'), nic('ens3'), nic('ens4')]]) {
      assertError(await put('web', { nics }), 409, 'address_mismatch', `nics[${nics[0]?.name === 'eth0' ? 1 : 0}]`);
    }
    await declare('web', [nic('ens3', { mac: A }), nic('ens4')]);
    assert.deepEqual(await all(), [2, 3]);
  });

  it('a NIC with another name and another MAC is another NIC', async () => {
    const { declare, all } = await startSite();
    await declare('web', [nic('eth0', { mac: A })]);
    await declare('web', [nic('eth1', { mac: B })]);
    assert.deepEqual(await all(), [3]);
  });

  it('eth0 takes over an imported NIC, but neither eth1 nor a NIC in another network does', async () => {
    const { enter, declare, start } = await startSite();
    await enter({ nic: 'ens18', mac: A });
    await declare('web', [nic('eth0', { networks: ['wan'] })]);
    await declare('web', [nic('eth1')]);
    assert.equal(await start(), 50);
    assert.deepEqual(summaryOf(await declare('web', [nic('eth0'), nic('eth1')]))[0], [A, '10.1.0.50']);
  });
});

describe('a network that has been split', () => {
  async function startSplit() {
    const site = await startSite();
    await site.ask({ ip: '10.1.0.200' });
    await site.declare('db', [{ name: 'eth0', networks: ['lan'], ips: ['10.1.0.100'] }]);
    const split = (prefix_length: number) =>
      site.api.post(`${V1}/networks/lan/split`).send({ prefix_length, gateway: 'first' }).expect(200);
    await split(25);
    await split(26);
    return site;
  }

  it("a VM's usual requests find its address in another part, and a new VM gets one in the first", async () => {
    const { start, ask, get, declare, remove, ips } = await startSplit();
    assert.deepEqual(
      [await start(), await ask({}), await ask({ vm_id: 'db' }), await ask({ vm_id: 'new' })],
      [200, 200, 100, 2],
    );
    assert.equal((await get('/ip/web?network=lan')).body.gateway, '10.1.0.129');
    assert.deepEqual((await declare('db', [{ name: 'eth0', networks: ['lan'] }])).released, []);

    await remove('/ip/release/web?network=lan').expect(200);
    assert.deepEqual(await ips(''), ['10.1.0.2', '10.1.0.100']);
  });

  it('the CIDR of the first part means only that part', async () => {
    const { declare, ips } = await startSplit();
    await declare('db', [{ name: 'eth0', networks: ['10.1.0.0/26'] }]);
    assert.deepEqual(await ips('?vm_id=db'), ['10.1.0.2']);
  });

  it('a selection gives no address of a part that it does not match', async () => {
    const { patch, ask } = await startSplit();
    await patch('/networks/lan', { site: 'east' });
    assert.equal(await ask({ network: null, select: { site: 'east' } }), 2);
  });

  it('a namesake in a part that a tenant has got since is another VM', async () => {
    const { get, post, start } = await startSplit();
    const [{ network_id } = { network_id: '' }] = (await get<NetworkAllocation[]>('/allocations?vm_id=web')).body;
    await post('/tenants', { name: 'acme', networks: [network_id] });
    assert.equal(await start(), 2);
  });

  it('the parts can be merged again, which leaves no mark', async () => {
    const { api, get } = await startSplit();
    await api.post(`${V1}/networks/lan/merge`).send({ prefix_length: 24 }).expect(200);
    assert.equal((await get('/networks/lan')).body.labels, undefined);
  });
});
