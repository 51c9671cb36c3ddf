import { LIBVIRT } from '../../../../../src/features/clouds/provider/libvirt/type.ts';
import type { WritableSite } from '../writing.ts';
import { domainXml, type Libvirtd } from './libvirtd.ts';

/** A real libvirtd. Its networks are `open`, because the other modes need modules of the kernel for their firewall. */
export function writableLibvirt(libvirtd: Libvirtd): WritableSite {
  const { chroot } = libvirtd;
  return {
    type: LIBVIRT,
    settings: { forward: 'open' },
    environment: libvirtd.environment,
    place: { account: 'onprem:test', region: '' },
    cidr: (n) => `10.8.${n}.0/24`,
    async occupy({ name }) {
      await libvirtd.define(domainXml(1, 'guest', `<interface type="network"><source network="${name}"/></interface>`));
      return () => libvirtd.virsh('undefine guest');
    },
    /** `denied`: the socket for changes is the read-only one. */
    async fail(fault) {
      const replace = fault === 'denied' ? 'ln -s libvirt-sock-ro libvirt-sock' : '';
      await chroot.run(`cd /run/libvirt; mv libvirt-sock away; ${replace}`);
      return () => chroot.run('cd /run/libvirt; mv away libvirt-sock');
    },
  };
}
