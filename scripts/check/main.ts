// `npm run check`: the static checks of what has changed, and all of `npm test`. npm starts it in the root, with the tools on the PATH.
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { type Changes, changesSince, latestChanges } from './changed-paths.ts';
import { type Step, stepsFor } from './steps.ts';

const USAGE = `Usage, in a Git checkout: npm run check [-- --since REVISION]
Checks the uncommitted changes or, if there are none, the commits of the branch.
  --since REVISION  check all changes after this revision, such as main or HEAD~3`;

const root = process.cwd();
const { since, paths } = changesOrExit();
if (paths.length === 0) {
  console.log(`Nothing has changed since ${since}. To check the last commit, run: npm run check -- --since HEAD~`);
} else {
  console.log(`${paths.length === 1 ? '1 file has' : `${paths.length} files have`} changed since ${since}.`);
  const failed: string[] = [];
  for (const step of stepsFor(root, paths)) if (!run(step)) failed.push(step.name);
  console.log(failed.length === 0 ? 'All checks passed.' : `Failed: ${failed.join(', ')}`);
  process.exitCode = failed.length === 0 ? 0 : 1;
}

function changesOrExit(): Changes {
  try {
    const { values } = parseArgs({ options: { since: { type: 'string' }, help: { type: 'boolean' } } });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    return values.since === undefined ? latestChanges(root) : changesSince(root, values.since);
  } catch (error) {
    console.error(`${(error as Error).message}\n${USAGE}`);
    process.exit(2);
  }
}

/** @returns whether the step has passed */
function run({ name, command: [program, ...args] }: Step): boolean {
  console.log(`Checking ${name} …`);
  const { status, error } = spawnSync(program, args, { stdio: 'inherit' });
  if (error) console.error(`Cannot run ${program}: ${error.message}`);
  return status === 0;
}
