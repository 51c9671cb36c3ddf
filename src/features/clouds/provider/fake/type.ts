import type { Location, Resource } from '../../../observed/resource.ts';
import { PoolError } from '../../../../base/errors.ts';
import type { ProviderSettings, ProviderType } from '../provider.ts';
import { fakeProvider } from './provider.ts';
import { FakeSite } from './site.ts';

/** A fake site that is generated from its settings. Each region of each account has one network with subnets. */
export const FAKE: ProviderType = {
  name: 'fake',
  settings: {
    accounts: 'how many accounts the fake site has: 1 to 200, default 1',
    regions: 'regions of each account: 1 to 20, default 1',
    subnets: 'subnets in each region: 1 to 50, default 3',
    page_size: 'resources in a response: 1 to 1000, default 100',
    throttle_every: 'every n-th request is throttled: 2 to 1000, default none',
  },
  create(settings, context) {
    const subnets = countOf(settings, 'subnets', 1, 50) ?? 3;
    const site = new FakeSite(context.now, (location) => resourcesIn(location, subnets));
    const regions = Array.from({ length: countOf(settings, 'regions', 1, 20) ?? 1 }, (_, at) => `region-${at + 1}`);
    site.accounts = Array.from({ length: countOf(settings, 'accounts', 1, 200) ?? 1 }, (_, at) => ({
      key: `onprem:fake-${at + 1}`,
      name: `Fake ${at + 1}`,
      regions,
    }));
    site.pageSize = countOf(settings, 'page_size', 1, 1000) ?? site.pageSize;
    site.faults.throttleEvery = countOf(settings, 'throttle_every', 2, 1000) ?? Infinity;
    return fakeProvider(site, context, ['networks', 'subnets']);
  },
};

/** Account number `a` gets 10.a.0.0/16, each of its regions a /21 of that, and each subnet a /27, so that nothing overlaps. */
function resourcesIn({ account, region }: Location, subnets: number): Resource[] {
  const [a = 0, r = 0] = [account, region].map((name) => Number(/\d+$/.exec(name)?.[0]));
  const at = (offset: number) => `10.${a}.${(r - 1) * 8 + (offset >> 8)}.${offset & 255}`;
  const network = `net-${a}-${r}`;
  return [
    { kind: 'network', id: network, name: network, cidrs: [`${at(0)}/21`] },
    ...Array.from({ length: subnets }, (_, s): Resource => {
      const id = `subnet-${a}-${r}-${s + 1}`;
      return { kind: 'subnet', id, name: id, network, cidrs: [`${at(s * 32)}/27`], gateway: at(s * 32 + 1) };
    }),
  ];
}

function countOf(settings: ProviderSettings, name: string, min: number, max: number): number | undefined {
  const text = settings[name];
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  const field = `settings.${name}`;
  throw new PoolError('invalid_request', `${field} is "${text}": use a number from ${min} to ${max}`, { field });
}
