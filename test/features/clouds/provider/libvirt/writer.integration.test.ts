import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { CreateSubnet, ProviderAction } from '../../../../../src/features/clouds/drift/action.ts';
import { missingChroot } from '../../../../support/programs/chroot.ts';
import { sized } from '../../../../support/size.ts';
import { never } from '../reading.ts';
import { runRealizations } from '../realization-run.ts';
import { describeWriter } from '../writer.conformance.ts';
import { assertInvalid, carryOut, creationIn, sendNext, targetOf, type WritableSite, writerOf } from '../writing.ts';
import { domainXml, Libvirtd, networkXml, uuidOf } from './libvirtd.ts';
import { writableLibvirt } from './writable.ts';

describe('the writer of libvirt, with a real libvirtd', { skip: missingChroot('libvirt') }, () => {
  let libvirtd: Libvirtd;
  let site: WritableSite;
  before(async () => {
    libvirtd = await Libvirtd.start();
    site = writableLibvirt(libvirtd);
  });
  after(() => libvirtd.chroot.stop());

  const virsh = (command: string) => libvirtd.chroot.run(`virsh --connect qemu:///system ${command}`);
  const read = (action: ProviderAction) => writerOf(site).inspect(action, never());
  const complete = (action: ProviderAction) => carryOut(writerOf(site), action);
  async function created(action: CreateSubnet) {
    const { subnet = assert.fail('it is not read back') } = await complete(action);
    return { subnet, target: targetOf(action, subnet) };
  }

  // It comes first, because each of its steps reads all networks, and the other tests leave theirs behind. At quick size, only the
  // cheaper providers are killed at every write.
  it('ippool finishes creating libvirt networks even if the service is killed at any write to its store', async () => {
    await runRealizations(site, 2, sized(3, 1));
  });

  describeWriter('libvirt', () => site, {
    throttled: 'libvirt never throttles',
    ranges: 'libvirt has none',
    requestIds: 'libvirt has none',
  });

  it('a libvirt network that ippool creates has its gateway address on the bridge, starts at boot, and runs no DHCP', async () => {
    const action = { ...creationIn(site, 101), gateway: '10.8.101.254' };
    await created(action);
    assert.match(await libvirtd.chroot.run('ip address'), /inet 10\.8\.101\.254\/24 .*virbr/);
    assert.match(await virsh(`net-info ${action.mark}`), /Name: +w101\n[^]*Active: +yes\n[^]*Autostart: +yes/);
    assert.doesNotMatch(await virsh('net-dumpxml w101'), /dhcp/);
    assert.deepEqual(
      readdirSync(libvirtd.chroot.folder).filter((name) => name.startsWith('ippool-')),
      [],
    );
  });

  it('ippool can define routed, NAT, and isolated libvirt networks, and delete them before they have ever started', async () => {
    for (const [forward, cidr, expected] of [
      [undefined, '10.8.102.0/24', /<forward mode='route'/],
      ['nat', '10.8.102.0/24', /<forward mode='nat'/],
      ['none', 'fd00:8::/64', /<\/metadata>\s+<bridge[^]*<ip family='ipv6' address='fd00:8::1' prefix='64'/],
    ] as const) {
      const action = { ...creationIn(site, 102), cidr };
      await sendNext({ ...site, settings: forward ? { forward } : {} }, action);
      assert.match(await virsh('net-dumpxml w102'), expected);
      const { subnet = assert.fail() } = await read(action);
      const { sent } = await complete({ kind: 'delete_subnet', ...targetOf(action, subnet) });
      assert.deepEqual(sent, [{ operation: 'net-undefine', requestId: undefined }]);
    }
  });

  it('tagging a libvirt network keeps special characters in its tags, and changes nothing else in its XML definition', async () => {
    const tags = { '"/><x': `</tags></metadata><forward mode='nat'/>&amp; ü 🙂 $&` };
    const action = { ...creationIn(site, 103), tags };
    const { target } = await created(action);
    await virsh(`net-update w103 add dns-txt '<txt name="a" value="b"/>' --config`);
    const earlier = await virsh('net-dumpxml --inactive w103');
    const { subnet } = await complete({ kind: 'tag_subnet', ...target, tags: { env: 'prod' } });
    assert.deepEqual(subnet?.tags, { ...tags, env: 'prod', ippool: action.mark });
    await complete({ kind: 'tag_subnet', ...target, untags: ['env'] });
    assert.equal(await virsh('net-dumpxml --inactive w103'), earlier);
  });

  it('when ippool creates a libvirt network, it never overwrites a network of the same name that somebody else has just defined', async () => {
    const action = creationIn(site, 104);
    const { next = assert.fail() } = await read(action);
    await libvirtd.define(networkXml(204, 'w104', '<ip address="10.9.0.1" prefix="24"/>'));
    const earlier = await virsh('net-dumpxml w104');
    await assert.rejects(next.send('', never()), { failure: 'denied', message: /already exists/ });
    await assert.rejects(read(action), { failure: 'denied', message: /has a network w104/ });
    await assert.rejects(read({ ...action, name: 'other', mark: uuidOf(204) }), { failure: 'denied' });
    const target = targetOf(action, { id: `${uuidOf(204)}/ipv4-1` });
    await assert.rejects(read({ kind: 'tag_subnet', ...target, tags: { a: 'b' } }), { failure: 'denied' });
    assert.equal(await virsh('net-dumpxml w104'), earlier);
  });

  it("a libvirt network that ippool creates fails to start if its prefix is in use on the host, but keeps the tag that marks it as ippool's", async () => {
    await libvirtd.chroot.run(
      'ip link add taken type bridge; ip address add 10.8.105.9/24 dev taken; ip link set taken up',
    );
    const action = creationIn(site, 105);
    await assert.rejects(complete(action), { failure: 'denied', message: /already in use by interface taken/ });
    assert.equal((await read(action)).subnet?.tags?.ippool, action.mark);
  });

  it('a libvirt network counts as in use by every VM whose live or persistent XML names the network or its bridge', async () => {
    const { target } = await created(creationIn(site, 106));
    const bridge = /virbr\d+/.exec(await virsh('net-info w106'))?.[0];
    const nic = '<interface type="network"><source network="w106"/></interface>';
    await libvirtd.define(
      domainXml(2, 'bridged', `<interface type="bridge"><source bridge="${bridge}"/></interface>`),
      domainXml(3, 'leaving', nic),
      domainXml(4, 'coming'),
      domainXml(5, 'elsewhere', nic.replace('w106', 'other')),
    );
    await libvirtd.virsh('start leaving --paused', 'start coming --paused');
    await libvirtd.define(domainXml(3, 'leaving'), domainXml(4, 'coming', nic));
    assert.equal((await read({ kind: 'delete_subnet', ...target })).usedBy, '3 domains');
  });

  it('before ippool deletes a libvirt subnet, it reports the subnet as in use if the libvirt network has other prefixes', async () => {
    await libvirtd.define(
      networkXml(207, 'two', '<ip address="10.9.1.1" prefix="24"/><ip address="10.9.2.1" prefix="24"/>'),
    );
    const target = targetOf(creationIn(site, 107), { id: `${uuidOf(207)}/ipv4-1` });
    assert.equal((await read({ kind: 'delete_subnet', ...target })).usedBy, 'other prefixes of its network');
  });

  it('ippool refuses a change to a libvirt network if a field could inject a virsh option, a command, a path, or a forged tag', async () => {
    const creation = creationIn(site, 108);
    const target = targetOf(creation, { id: `${creation.mark}/ipv4-1` });
    for (const [field, action] of [
      ['name', { ...creation, name: '--help' }],
      ['name', { ...creation, name: 'a\ndhcp-script=x' }],
      ['name', { ...creation, name: '../a' }],
      ['mark', { ...creation, mark: 'default' }],
      ['gateway', { ...creation, gateway: '10.9.0.1' }],
      ['parent', { ...creation, parent: uuidOf(1) }],
      ['tags', { ...creation, tags: { a: '\0' } }],
      ['tags', { ...creation, tags: { ippool: 'x' } }],
      ['untags', { kind: 'tag_subnet', ...target, untags: ['ippool'] }],
      ['subnet', { kind: 'delete_subnet', ...target, subnet: 'default; undefine web' }],
      ['kind', { kind: 'remove_range', ...target }],
    ] as const) {
      await assertInvalid(site, action, field);
    }
  });
});
