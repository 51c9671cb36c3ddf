// Prints the figures of the cheap cases as JSON, counted in steps: how often a block of code in src/ has run. Unlike CPU time, steps do not
// depend on the load of the machine. V8 counts only in code that is compiled after the counting starts, so this is a program of its own.
import { Session } from 'node:inspector';

const session = new Session();
session.connect();
session.post('Profiler.enable');
session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
const { completeList, exportDuringChanges, firstPageOfVms, runCase, sharedStaticAddress } = await import('./cases.ts');
const { FLEET_CASES } = await import('./fleet-cases.ts');
const { IPAM_CASES } = await import('./ipam-cases.ts');

const SOURCE = new URL('../../../src/', import.meta.url).href;
/** Only a large body is parsed by our own code. Counting that would make the step from a small body to a large one look like growth. */
const isCounted = ({ url }: { readonly url: string }) => url.startsWith(SOURCE) && !url.endsWith('/large-json.ts');
let steps = 0;

/** A session in the same thread answers synchronously, and each answer resets the counts. */
function meter(): number {
  session.post('Profiler.takePreciseCoverage', (error, coverage) => {
    if (error) throw error;
    for (const { functions } of coverage.result.filter(isCounted)) {
      for (const { count } of functions.flatMap(({ ranges }) => ranges)) steps += count;
    }
  });
  return steps;
}

const figures = [];
for (const each of [
  exportDuringChanges,
  sharedStaticAddress,
  firstPageOfVms,
  completeList,
  ...Object.values(FLEET_CASES),
  ...Object.values(IPAM_CASES),
]) {
  figures.push(...(await runCase(each, { divisor: 10, meter }, 1)).flat());
}
process.stdout.write(JSON.stringify(figures));
