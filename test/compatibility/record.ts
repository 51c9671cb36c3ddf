// Records the public surface of a release as a fixture; see README.md.
import { resolve } from 'node:path';
import { releaseOf, writeFixture } from './fixtures.ts';
import { extract } from './surface/extract.ts';
import { hookCallsOf } from './surface/hook.ts';
import { metricsOf } from './surface/metrics.ts';

const [checkout, commit] = process.argv.slice(2);
if (checkout === undefined) {
  console.error('Usage: node --import tsx test/compatibility/record.ts BUILT_CHECKOUT [COMMIT]');
  process.exit(2);
}
const root = resolve(checkout);
const release = releaseOf(root, commit);

const { surface, warnings } = await extract(root);
const parts = {
  ...surface,
  'hook-calls': await hookCallsOf(root),
  metrics: await metricsOf(root),
};
for (const [part, value] of Object.entries(parts)) writeFixture(release, part, value);
console.error(`${warnings}Recorded test/compatibility/${release}`);
