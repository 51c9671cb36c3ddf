import type { Tier } from './tiers.ts';

/**
 * The sample of each long tier that CI runs, slowest first. `scripts/test-setup.sh --short` installs what these files need.
 * Together they should take about five minutes on two cores.
 */
export const SHORT: Readonly<Record<Exclude<Tier, 'default'>, readonly string[]>> = {
  integration: ['test/support/programs/etcd.integration.test.ts'],
  faults: [],
};
