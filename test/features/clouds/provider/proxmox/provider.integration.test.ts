import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import type { Resource, ResourceKind } from '../../../../../src/features/observed/resource.ts';
import { PROXMOX } from '../../../../../src/features/clouds/provider/proxmox/type.ts';
import { type TestContext, testContext } from '../context.ts';
import { describeProvider } from '../provider.conformance.ts';
import { never, pagesOf, readSite, resourcesOf } from '../reading.ts';
import { FakeProxmox, TOKEN } from './fake.ts';

const AT = { account: 'onprem:test', region: '' };
const STATUS = { throttled: 429, transient: 596, denied: 401 };
const WEB = { kind: 'address', source: 'interface', vm: '100', hostname: 'web' } as const;
const BOX = { ...WEB, vm: '101', hostname: 'box', network: 'lab', mac: 'bc:24:11:00:00:03' } as const;
const SEEDED: readonly Resource[] = [
  { ...WEB, id: '100/net0/10.1.0.5', ip: '10.1.0.5', network: 'lab', mac: 'bc:24:11:00:00:01' },
  { ...WEB, id: '100/net10/fd00::a', ip: 'fd00::a', mac: 'bc:24:11:00:00:02' },
  { ...BOX, id: '101/net0/10.1.0.6', ip: '10.1.0.6' },
  { ...BOX, id: '101/net0/fd00:1::6', ip: 'fd00:1::6' },
  { kind: 'network', id: 'empty', name: 'empty', cidrs: [] },
  { kind: 'network', id: 'lab', name: 'The lab', cidrs: [] },
  {
    kind: 'subnet',
    name: 'The lab',
    id: 'z1-10.1.0.0-24',
    network: 'lab',
    cidrs: ['10.1.0.0/24'],
    gateway: '10.1.0.1',
    zone: 'z1',
  },
  { kind: 'subnet', name: 'The lab', id: 'z1-FD00:1:0::-64', network: 'lab', cidrs: ['fd00:1::/64'], zone: 'z1' },
  { kind: 'vm', id: '100', name: 'web', tags: { prod: '', shop: '' } },
  { kind: 'vm', id: '101', name: 'box' },
  { kind: 'vm', id: '102', name: 'template' },
];

async function seeded(): Promise<FakeProxmox> {
  const fake = await FakeProxmox.start();
  fake.nodes.set('pve2', 'online');
  const subnets = [{ cidr: '10.1.0.0/24', gateway: '10.1.0.1' }, { cidr: 'FD00:1:0::/64' }];
  fake.vnets.set('lab', { zone: 'z1', alias: 'The lab', subnets }).set('empty', { zone: 'z1', subnets: [] });
  fake.vnets.set('draft', { zone: 'z1', subnets: [{ cidr: '10.2.0.0/24' }], pending: 'new' });
  const web = {
    name: 'web',
    tags: 'shop;prod',
    cores: 2,
    ipconfig5: 'ip=10.5.0.5/24',
    net0: 'virtio=BC:24:11:00:00:01,bridge=lab,firewall=1',
    ipconfig0: 'gw=10.1.0.1,ip=10.1.0.5/24,ip6=auto',
    net10: 'e1000,macaddr=BC:24:11:00:00:02,bridge=vmbr0',
    ipconfig10: 'ip=dhcp,ip6=FD00::0A/64',
  };
  const box = {
    hostname: 'box',
    net0: 'name=eth0,bridge=lab,hwaddr=BC:24:11:00:00:03,ip=10.1.0.6/24,ip6=fd00:1::6/64,type=veth',
  };
  fake.guests
    .set(100, { type: 'qemu', node: 'pve1', config: web })
    .set(101, { type: 'lxc', node: 'pve2', config: box });
  fake.guests.set(102, { type: 'qemu', node: 'pve1', config: { ...web, name: 'template', tags: '', template: 1 } });
  return fake;
}

describeProvider('a fake of Proxmox VE', async () => {
  const fake = await seeded();
  for (let vmid = 200; vmid < 250; vmid++) {
    fake.guests.set(vmid, { type: 'lxc', node: 'pve1', config: { net0: `name=eth0,ip=10.1.0.${vmid}/24` } });
  }
  return {
    type: PROXMOX,
    settings: fake.settings,
    secrets: fake.secrets,
    credentials: [TOKEN.slice(-36)],
    expected: [{ ...AT, resources: SEEDED }],
    fail(fault) {
      fake.intercept = () => STATUS[fault];
      return () => (fake.intercept = undefined);
    },
    close: () => fake.close(),
  };
});

describe('Proxmox VE, against a fake', () => {
  let fake: FakeProxmox;
  let context: TestContext;
  beforeEach(async () => {
    fake = await seeded();
    context = testContext({ secrets: fake.secrets });
  });
  afterEach(() => fake.close());

  const create = () => PROXMOX.create(fake.settings, context);
  /** The ids in a listing, and then `partial` if it is. */
  const list = async (kind: ResourceKind) => {
    const pages = await pagesOf(create(), kind, AT);
    return [
      ...resourcesOf(pages).map(({ id }) => id),
      ...(pages.some(({ isPartial }) => isPartial) ? ['partial'] : []),
    ];
  };
  const OF_WEB = ['100/net0/10.1.0.5', '100/net10/fd00::a'];

  it('Proxmox discovery finds exactly the applied SDN networks and the configured guests of the cluster', async () => {
    assert.deepEqual(await readSite(create()), [{ ...AT, resources: SEEDED }]);
    assert.equal(await create().validate(never()), 'ippool@pve!read');
  });

  it('Proxmox discovery marks its lists of guests and addresses as incomplete while a Proxmox node is offline', async () => {
    fake.nodes.set('pve2', 'offline');
    assert.deepEqual(await list('vm'), ['100', '102', 'partial']);
    assert.deepEqual(await list('address'), [...OF_WEB, 'partial']);
    assert.deepEqual(await list('network'), ['empty', 'lab']);
  });

  it("after failing to read one guest of a Proxmox node, discovery skips the node's other guests", async () => {
    fake.nodes.set('pve2', 'failed');
    fake.guests.set(103, { type: 'lxc', node: 'pve2', config: {} });
    assert.deepEqual(await list('address'), [...OF_WEB, 'partial']);
    assert.equal(context.attempts.filter(({ outcome }) => outcome === 'transient').length, 4);
  });

  it("if a guest migrates during Proxmox discovery, the address list is marked incomplete but includes the node's other guests", async () => {
    fake.guests.set(103, { type: 'lxc', node: 'pve2', config: { net0: 'ip=10.1.0.7/24' } });
    fake.intercept = (path) => {
      if (path.includes('/101/')) fake.guests.set(101, { type: 'lxc', node: 'pve1', config: {} });
      return undefined;
    };
    assert.deepEqual(await list('address'), [...OF_WEB, '103/net0/10.1.0.7', 'partial']);
  });

  it('Proxmox discovery marks the subnet list as incomplete while the deletion of a vnet is still pending', async () => {
    fake.vnets.set('lab', { zone: 'z1', subnets: [], pending: 'deleted' });
    assert.deepEqual(await list('subnet'), ['partial']);
  });

  for (const privileges of [{}, { 'VM.Audit': 0, 'SDN.Audit': 0 }] as const) {
    it(`Proxmox discovery marks its empty lists as incomplete if the token has only the privileges ${JSON.stringify(privileges)}`, async () => {
      fake.privileges = privileges;
      for (const kind of ['network', 'subnet', 'vm', 'address'] as const) {
        assert.deepEqual(await list(kind), ['partial']);
      }
      await assert.rejects(create().validate(never()), { failure: 'denied', message: /VM\.Audit/ });
    });
  }

  it('Proxmox discovery finds the guests even if Proxmox SDN is not installed', async () => {
    fake.hasSdn = false;
    assert.deepEqual(await list('subnet'), []);
    assert.equal((await list('address')).length, 4);
  });

  it("the Proxmox provider sends no request if the server's certificate is untrusted or the secret is not an API token", async () => {
    fake.intercept = () => assert.fail('a request has arrived');
    const { url, token, ca } = fake.settings;
    await assert.rejects(PROXMOX.create({ url, token }, context).validate(never()), {
      failure: 'denied',
      message: /not trusted/,
    });
    await assert.rejects(PROXMOX.create({ url, token: ca, ca }, context).validate(never()), {
      failure: 'denied',
      message: /not an API token/,
    });
  });

  it('the Proxmox provider refuses settings that are missing, use plain HTTP, or contain a secret', () => {
    for (const [name, value] of [
      ['url', 'http://pve:8006'],
      ['url', 'https://root:password@pve:8006'],
      ['url', 'https://pve:port'],
      ['token', TOKEN],
      ['ca', '../ca.pem'],
    ] as const) {
      const creating = () => PROXMOX.create({ ...fake.settings, [name]: value }, context);
      assert.throws(creating, { code: 'invalid_request', details: { field: `settings.${name}` } });
    }
    assert.throws(() => PROXMOX.create({ url: fake.settings.url }, context), { details: { field: 'settings.token' } });
  });

  it("Proxmox discovery lists the addresses that Proxmox's own IPAM has assigned, except for gateways", async () => {
    fake.sdn.allocator = { ipam: 'pve', dhcp: 'dnsmasq' };
    const lease = { ip: '10.1.0.2', hostname: 'dyn' };
    fake.sdn.leases.push({ ...lease, vnet: 'lab', subnet: '10.1.0.0/24', mac: 'BC:24:11:00:00:09', vmid: 104 });
    const known = { network: 'lab', mac: 'bc:24:11:00:00:09', vm: '104' };
    assert.deepEqual(resourcesOf(await pagesOf(create(), 'address', AT)).slice(4), [
      { kind: 'address', id: 'ipam/lab/10.1.0.2', source: 'lease', ...lease, ...known },
    ]);
    fake.privileges = { 'VM.Audit': 1 };
    assert.equal((await list('address')).at(-1), 'partial');
  });

  it("the Proxmox provider takes an error's reason from the HTTP status line if the response body has none", async () => {
    fake.hasMessages = false;
    fake.vnets.set('lab', { zone: 'z1', subnets: [], pending: 'deleted' });
    assert.deepEqual(await list('subnet'), ['partial']);
  });
});
