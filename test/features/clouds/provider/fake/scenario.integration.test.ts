import type { Resource } from '../../../../../src/features/observed/resource.ts';
import { fakeProvider } from '../../../../../src/features/clouds/provider/fake/provider.ts';
import { FakeSite } from '../../../../../src/features/clouds/provider/fake/site.ts';
import { describeScenario, SITE_CIDR, type SiteSubnet } from '../site-scenario.ts';

const AT = { account: 'onprem:fake', region: 'west' };

function resourcesOf({ number, name, cidr, gateway, addresses }: SiteSubnet): Resource[] {
  return [
    { kind: 'subnet', id: `s${number}`, name, network: 'n', cidrs: [cidr], gateway },
    ...addresses.map(({ ip, mac }): Resource => {
      return { kind: 'address', id: ip, ip, mac, vm: `vm-${mac}`, source: 'interface', network: 'n' };
    }),
  ];
}

describeScenario('the fake provider, with ragged pages', () => {
  const site = new FakeSite(Date.now);
  site.pageSize = 10;
  site.faults.hasRaggedPages = true;
  site.put(AT, { kind: 'network', id: 'n', cidrs: [SITE_CIDR] });
  return {
    type: { name: 'fake', settings: {}, create: (_, context) => fakeProvider(site, context) },
    settings: {},
    put: (subnets) => site.put(AT, ...subnets.flatMap(resourcesOf)),
    remove: ({ number }) => site.remove(AT, 'subnet', `s${number}`),
  };
});
