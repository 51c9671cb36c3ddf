import { diff } from '../../../src/features/clouds/drift/diff/diff.ts';
import { Observed } from '../../../src/features/observed/observed.ts';
import { FAKE } from '../../../src/features/clouds/provider/fake/type.ts';
import { DesiredPool } from '../../../src/features/clouds/service/drift/desired.ts';
import { ORIGIN, World } from '../../features/clouds/drift/diff/world.ts';
import { testContext } from '../../features/clouds/provider/context.ts';
import { readSite } from '../../features/clouds/provider/reading.ts';
import { type Spread, spreadOf } from '../spread.ts';
import { siteOf } from './syncs.ts';

export interface Diffed {
  readonly name: string;
  readonly drifts: number;
  /** Milliseconds. */
  readonly time: Spread;
  readonly cpu: Spread;
}

/** Compares a fake site with a plan that has a block for each of its resources: before they are linked, and after. */
export async function measureDiff(accounts: number, rounds: number): Promise<Diffed[]> {
  const observed = await observe(accounts);
  const world = new World();
  for (const { resource } of observed.all()) {
    if (resource.kind !== 'network' && resource.kind !== 'subnet') continue;
    const kind = resource.kind === 'network' ? 'container' : 'network';
    const gateway = kind === 'network' ? 'first' : undefined; // as observed: otherwise, each linked subnet is a drift
    world.plan(kind, resource.id, resource.cidrs[0] ?? '', { name: resource.id, gateway });
  }
  const measure = (name: string): Diffed => {
    let drifts = 0;
    const times = Array.from({ length: rounds }, () => {
      const began = performance.now();
      const before = process.cpuUsage();
      const steps = diff({ observed, desired: new DesiredPool(world.pool), records: world.records });
      let step = steps.next();
      while (!step.done) step = steps.next();
      drifts = step.value.drifts.length;
      const { user, system } = process.cpuUsage(before);
      return { time: performance.now() - began, cpu: (user + system) / 1000 };
    });
    return { name, drifts, time: spreadOf(times.map(({ time }) => time)), cpu: spreadOf(times.map(({ cpu }) => cpu)) };
  };
  const unlinked = measure('nothing is linked');
  for (const observation of observed.all()) world.link(observation.resource.id, observation);
  return [unlinked, measure('everything is linked')];
}

async function observe(accounts: number): Promise<Observed> {
  const observed = new Observed();
  const provider = 'bench';
  const settings = siteOf(accounts);
  observed.apply({ type: 'provider_set', provider, provider_type: FAKE.name, settings, ...ORIGIN });
  for (const { resources: all, ...location } of await readSite(FAKE.create(settings, testContext()))) {
    for (const kind of ['network', 'subnet'] as const) {
      const resources = all.filter((each) => each.kind === kind);
      observed.apply({ type: 'resources_observed', at: ORIGIN.at, provider, ...location, kind, resources });
    }
  }
  return observed;
}
