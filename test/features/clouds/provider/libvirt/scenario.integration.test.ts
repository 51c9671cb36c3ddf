import { describe } from 'node:test';
import { LIBVIRT } from '../../../../../src/features/clouds/provider/libvirt/type.ts';
import { missingChroot } from '../../../../support/programs/chroot.ts';
import { describeScenario, type SiteSubnet } from '../site-scenario.ts';
import { Libvirtd, networkXml, uuidOf } from './libvirtd.ts';

function definitionOf({ number, name, cidr, gateway, addresses }: SiteSubnet): string {
  const hosts = addresses.map(({ ip, mac }) => `<host mac="${mac}" ip="${ip}"/>`).join('');
  return networkXml(number + 1, name, `<ip address="${gateway}" prefix="${cidr.slice(-2)}"><dhcp>${hosts}</dhcp></ip>`);
}

describe('libvirt, with a real libvirtd', { skip: missingChroot('libvirt') }, () => {
  describeScenario('libvirt', async () => {
    const libvirtd = await Libvirtd.start();
    const defined = new Set<number>();
    const undefine = (subnets: readonly SiteSubnet[]) =>
      libvirtd.virsh(...subnets.map(({ number }) => `net-undefine ${uuidOf(number + 1)}`));
    return {
      type: LIBVIRT,
      settings: {},
      environment: libvirtd.environment,
      async put(subnets) {
        // libvirt gives a network another name only by a new definition with the same UUID.
        const known = subnets.filter(({ number }) => defined.has(number));
        if (known.length > 0) await undefine(known);
        await libvirtd.define(...subnets.map(definitionOf));
        for (const { number } of subnets) defined.add(number);
      },
      remove: (subnet) => undefine([subnet]),
      close: () => libvirtd.chroot.stop(),
    };
  });
});
