// Records the public surface of a release as a fixture; see README.md.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { writeFixture } from './fixtures.ts';
import { extract } from './surface/extract.ts';
import { hookCallsOf } from './surface/hook.ts';

const [checkout] = process.argv.slice(2);
if (checkout === undefined) {
  console.error('Usage: node --import tsx test/compatibility/record.ts BUILT_CHECKOUT');
  process.exit(2);
}
const root = resolve(checkout);
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
const commit = execFileSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' }).slice(0, 8);
const release = `fixture-v${version}-${commit}`;

const { surface, warnings } = await extract(root);
const parts = { ...surface, 'hook-calls': await hookCallsOf(root) };
for (const [part, value] of Object.entries(parts)) writeFixture(release, part, value);
console.error(`${warnings}Recorded test/compatibility/${release}`);
