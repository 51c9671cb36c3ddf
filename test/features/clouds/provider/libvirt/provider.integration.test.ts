import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Resource } from '../../../../../src/features/observed/resource.ts';
import { LIBVIRT } from '../../../../../src/features/clouds/provider/libvirt/type.ts';
import { Virsh } from '../../../../../src/base/linux/libvirt/virsh.ts';
import { missingChroot } from '../../../../support/programs/chroot.ts';
import { type TestContext, testContext } from '../context.ts';
import { describeProvider } from '../provider.conformance.ts';
import { never, pagesOf, readSite, resourcesOf } from '../reading.ts';
import { domainXml, Libvirtd, networkXml, uuidOf } from './libvirtd.ts';

const AT = { account: 'onprem:test', region: '' };
const LAB = uuidOf(1);
const OLD = uuidOf(2);
const WEB = uuidOf(11);
const DB = uuidOf(12);
const MAC = { web: '52:54:00:00:00:0a', db: '52:54:00:00:00:0b', stranger: '52:54:00:00:00:0c' };
const IN_LAB = { kind: 'address', network: LAB, subnet: `${LAB}/ipv4-1` } as const;

const DEFINITIONS = [
  networkXml(
    1,
    'lab',
    `<ip address="10.1.0.1" netmask="255.255.254.0"><dhcp><range start="10.1.0.100" end="10.1.0.200"/>
       <host mac="${MAC.db.toUpperCase()}" name="db" ip="10.1.0.5"/></dhcp></ip>`,
  ),
  networkXml(
    2,
    'R&amp;D; "old"',
    `<ip address="172.16.0.1"/><ip address="192.168.7.1" prefix="25"/>
     <ip family="ipv6" address="FD00:0:0:1::1" prefix="64"><dhcp><host name="six" ip="fd00:0:0:1::0a"/></dhcp></ip>`,
  ),
  domainXml(11, 'web 1', `<interface type="network"><mac address="${MAC.web}"/><source network="lab"/></interface>`),
  domainXml(
    12,
    'db',
    `<interface type="bridge"><mac address="${MAC.db}"/><source bridge="virbr1"/></interface>
     <interface type="user"><ip family="ipv4" address="10.0.2.0" prefix="24"/></interface>`,
    '<metadata><x:a xmlns:x="urn:x"><name>other</name><![CDATA[</domain>\nerror: <domain>]]></x:a></metadata>',
  ),
];

const subnet = (network: string, position: string, name: string, cidr: string, gateway: string): Resource => {
  return { kind: 'subnet', id: `${network}/${position}`, name, network, cidrs: [cidr], gateway };
};
/** Sorted by kind and id. */
const SEEDED: readonly Resource[] = [
  { ...IN_LAB, id: `${LAB}/10.1.0.150`, ip: '10.1.0.150', source: 'lease', mac: MAC.web, hostname: 'web', vm: WEB },
  { ...IN_LAB, id: `${LAB}/10.1.0.151`, ip: '10.1.0.151', source: 'lease', mac: MAC.stranger },
  { ...IN_LAB, id: `${LAB}/10.1.0.5`, ip: '10.1.0.5', source: 'static', mac: MAC.db, hostname: 'db', vm: DB },
  {
    ...IN_LAB,
    network: OLD,
    subnet: `${OLD}/ipv6-1`,
    id: `${OLD}/fd00:0:0:1::a`,
    ip: 'fd00:0:0:1::a',
    source: 'static',
    hostname: 'six',
  },
  { kind: 'network', id: LAB, name: 'lab', cidrs: [] },
  { kind: 'network', id: OLD, name: 'R&D; "old"', cidrs: [] },
  subnet(LAB, 'ipv4-1', 'lab', '10.1.0.0/23', '10.1.0.1'),
  subnet(OLD, 'ipv4-1', 'R&D; "old"', '172.16.0.0/16', '172.16.0.1'),
  subnet(OLD, 'ipv4-2', 'R&D; "old"-ipv4-2', '192.168.7.0/25', '192.168.7.1'),
  subnet(OLD, 'ipv6-1', 'R&D; "old"-ipv6-1', 'fd00:0:0:1::/64', 'fd00:0:0:1::1'),
  { kind: 'vm', id: WEB, name: 'web 1' },
  { kind: 'vm', id: DB, name: 'db' },
];

describe('libvirt, with a real libvirtd', { skip: missingChroot('libvirt') }, () => {
  let libvirtd: Libvirtd;
  const context = () => testContext({ environment: libvirtd.environment });
  before(async () => {
    libvirtd = await Libvirtd.start();
    await libvirtd.define(...DEFINITIONS);
    await libvirtd.virsh('net-start lab');
    await libvirtd.lease('lab', 'virbr1', { mac: MAC.web, ip: '10.1.0.150', hostname: 'web' });
    await libvirtd.lease('lab', 'virbr1', { mac: MAC.stranger, ip: '10.1.0.151' });
    await libvirtd.lease('lab', 'virbr1', { mac: MAC.db, ip: '10.1.0.5' });
  });
  after(() => libvirtd.chroot.stop());

  describeProvider(
    'libvirt',
    () => ({
      type: LIBVIRT,
      settings: {},
      environment: libvirtd.environment,
      expected: [{ ...AT, resources: SEEDED }],
      async fail() {
        await libvirtd.chroot.run('mv /run/libvirt/libvirt-sock-ro /run/libvirt/away');
        return () => libvirtd.chroot.run('mv /run/libvirt/away /run/libvirt/libvirt-sock-ro');
      },
    }),
    { paging: 'libvirt has none', throttled: 'libvirt never throttles', denied: 'root is denied nothing' },
  );

  it('the libvirt provider discovers exactly the resources defined in a real libvirtd, with 11 runs of virsh', async () => {
    const counting = context();
    assert.deepEqual(await readSite(LIBVIRT.create({}, counting)), [{ ...AT, resources: SEEDED }]);
    assert.equal(counting.attempts.length, 11);
  });

  it("the libvirt provider's connection is read-only", async () => {
    const changing = new Virsh('qemu:///system', context()).run('undefine', `undefine ${DB}`, never());
    await assert.rejects(changing, /read only/);
  });

  it("a discovered libvirt subnet keeps its ID when the libvirt network's prefix changes", async (t) => {
    t.after(() => libvirtd.virsh('net-undefine moving'));
    for (const third of [1, 2]) {
      await libvirtd.define(networkXml(3, 'moving', `<ip address="10.3.${third}.1" prefix="24"/>`));
      const subnets = resourcesOf(await pagesOf(LIBVIRT.create({}, context()), 'subnet', AT));
      assert.deepEqual(subnets.at(-1), subnet(uuidOf(3), 'ipv4-1', 'moving', `10.3.${third}.0/24`, `10.3.${third}.1`));
    }
  });

  it('the libvirt provider marks its VM list as incomplete if a libvirt domain is deleted while the list is read', async () => {
    await libvirtd.define(domainXml(10, 'brief'));
    const real = context();
    const call: TestContext['call'] = async (operation, signal, send) => {
      if (operation === 'dumpxml') await libvirtd.virsh('undefine brief');
      return real.call(operation, signal, send);
    };
    assert.deepEqual(await pagesOf(LIBVIRT.create({}, { ...real, call }), 'vm', AT), [
      { resources: SEEDED.filter(({ kind }) => kind === 'vm'), isPartial: true },
    ]);
  });

  it('libvirt discovery splits a query about 501 networks across two runs of virsh', async () => {
    const counting = context();
    const uuids = [...Array<string>(500).fill(LAB), OLD];
    const { outputs } = await new Virsh('qemu:///system', counting).each('net-name', uuids, never());
    assert.deepEqual([...outputs.values()], ['lab', 'R&D; "old"']);
    assert.equal(counting.attempts.length, 2);
  });

  it("discovery of libvirt's test:///default driver finds its VM and its default network, and no DHCP leases", async () => {
    const provider = LIBVIRT.create({ uri: 'test:///default' }, context());
    const [site] = await readSite(provider);
    assert.deepEqual(
      site?.resources.map((each) => [each.kind, each.name, 'is_default' in each]),
      [
        ['network', 'default', true],
        ['subnet', 'default', false],
        ['vm', 'test', false],
      ],
    );
    assert.deepEqual(await pagesOf(provider, 'address', AT), [{ resources: [], isPartial: true }]);
  });

  it('libvirt discovery runs ssh without prompts, and fails with "denied" if the SSH host key cannot be verified', async () => {
    // A fake of ssh, which libvirt calls.
    libvirtd.chroot.write(
      'ssh',
      '#!/bin/sh\necho "$@" > /tmp/ssh.args; echo Host key verification failed. >&2; exit 255',
    );
    await libvirtd.chroot.run('install ssh /run/bin');
    const provider = LIBVIRT.create({ uri: 'qemu+ssh://reader@127.0.0.1:2222/system' }, context());
    await assert.rejects(provider.validate(never()), { failure: 'denied', message: /Host key/ });
    assert.match(
      await libvirtd.chroot.run('cat ssh.args'),
      /^-p 2222 -l reader .*BatchMode=yes.* -- 127\.0\.0\.1 .*-r /,
    );
  });

  it('libvirt discovery over TLS fails with "denied" if the CA certificate is missing', async () => {
    const provider = LIBVIRT.create({ uri: 'qemu+tls://127.0.0.1/system' }, context());
    await assert.rejects(provider.validate(never()), { failure: 'denied', message: /cacert\.pem/ });
  });
});
