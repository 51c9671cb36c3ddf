import assert from 'node:assert/strict';
import { it } from 'node:test';
import { virshDomains } from '../../../../../src/features/hypervisors/agent/libvirt/domains.ts';
import { missingChroot } from '../../../../support/programs/chroot.ts';
import { domainXml, Libvirtd, uuidOf } from '../../../clouds/provider/libvirt/libvirtd.ts';

it('the agent sees which domains of a real libvirtd are paused', { skip: missingChroot('libvirt') }, async (t) => {
  const libvirtd = await Libvirtd.start();
  t.after(() => libvirtd.chroot.stop());
  const domains = virshDomains('qemu:///system', libvirtd.environment.PATH, t.signal);
  const paused = async () => [...(await domains.paused([uuidOf(1), uuidOf(2)]))];
  await libvirtd.define(domainXml(1, 'web'), domainXml(2, 'db'));
  await libvirtd.virsh('start web', 'start db', 'suspend db');
  assert.deepEqual(await paused(), [uuidOf(2)]);
  await libvirtd.virsh('resume db');
  assert.deepEqual(await paused(), []);
});
