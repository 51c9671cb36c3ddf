import { fakeProvider } from '../../../../../src/features/clouds/provider/fake/provider.ts';
import { FakeSite } from '../../../../../src/features/clouds/provider/fake/site.ts';
import type { WritableSite } from '../writing.ts';

export const LAB = { account: 'onprem:lab', region: '' };

/** A fake site with the empty network `vpc`, 10.0.0.0/16. */
export function writableFake(now: () => number = Date.now): WritableSite & { readonly fake: FakeSite } {
  const fake = new FakeSite(now);
  fake.put(LAB, { kind: 'network', id: 'vpc', cidrs: ['10.0.0.0/16'] });
  return {
    fake,
    now,
    type: { name: 'fake', settings: { note: 'any text' }, create: (_, context) => fakeProvider(fake, context) },
    settings: {},
    place: { ...LAB, parent: 'vpc' },
    cidr: (n) => `10.0.${n}.0/24`,
    occupy({ id: subnet, gateway = '' }) {
      fake.put(LAB, { kind: 'address', id: `in-${subnet}`, ip: gateway, source: 'interface', subnet });
      return () => fake.remove(LAB, 'address', `in-${subnet}`);
    },
    fail(fault) {
      fake.control.faults = { fate: () => (fault === 'transient' ? 'lost_request' : fault) };
      return () => (fake.control.faults = {});
    },
  };
}
