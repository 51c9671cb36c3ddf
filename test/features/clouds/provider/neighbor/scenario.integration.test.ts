import { describe } from 'node:test';
import { NEIGHBOR } from '../../../../../src/features/clouds/provider/neighbor/type.ts';
import { missingChroot } from '../../../../support/programs/chroot.ts';
import { describeScenario, type SiteSubnet } from '../site-scenario.ts';
import { Wire } from './wire.ts';

/** The machine has one address for all subnets, as an unnumbered router. One in each would be drift of its own. */
const ownAddressOf = ({ cidr }: SiteSubnet) => `192.0.2.1 peer ${cidr} dev wire`;

/** The entries are put into the table as a controller does that has learned them, so that the kernel keeps them. */
function linesOf(subnet: SiteSubnet): string[] {
  return [
    `ip address replace ${ownAddressOf(subnet)}`,
    ...subnet.addresses.map(
      ({ ip, mac }) => `ip neighbor replace ${ip} lladdr ${mac} dev wire nud reachable extern_learn`,
    ),
  ];
}

describe('the neighbor table', { skip: missingChroot('neighbor') }, () => {
  describeScenario(
    'a real kernel',
    async () => {
      const { chroot, environment } = await Wire.start();
      return {
        type: NEIGHBOR,
        settings: {},
        environment,
        put: (subnets) => chroot.run(subnets.flatMap(linesOf).join('\n')),
        remove: (subnet) => chroot.run(`ip address delete ${ownAddressOf(subnet)}`),
        close: () => chroot.stop(),
      };
    },
    { rename: 'a prefix has no name', resize: 'a prefix is known by its CIDR' },
  );
});
