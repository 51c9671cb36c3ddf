import { parseArgs } from 'node:util';
import { STORES } from './site.ts';
import { runRange } from './suite.ts';

const USAGE = `Usage: node --import tsx test/faults/workload/main.ts ${STORES.join('|')} [--seeds A-B] [--routes] [--trace]

  --seeds   one seed or a range; default: 1-20
  --routes  print how often each route was sent and succeeded
  --trace   print every request and every stored event`;

const { store, first, last, routes, trace } = parseCommandLine();
const began = performance.now();
const summary = await runRange(store, { first, last, trace });
if (routes) console.log(summary.describeRoutes());
console.log(`${store}, ${Math.round((performance.now() - began) / 1000)} s: ${summary.describe()}`);
process.exitCode = summary.hasFailures ? 1 : 0;

function parseCommandLine() {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: { seeds: { type: 'string', default: '1-20' }, routes: { type: 'boolean' }, trace: { type: 'boolean' } },
    });
    const store = STORES.find((name) => name === positionals.join(' '));
    if (!store) throw new Error(`"${positionals.join(' ')}" is not a store`);
    const [, first, last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(values.seeds) ?? [];
    if (!(Number(first) <= Number(last))) throw new Error(`"${values.seeds}" is not a seed or an ascending range`);
    return { ...values, store, first: Number(first), last: Number(last) };
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    process.exit(2);
  }
}
