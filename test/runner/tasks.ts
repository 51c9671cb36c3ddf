import { costOf, limitOf, readCosts } from './costs.ts';
import { essentialPaths, isEssential } from './essential.ts';
import { kindOf } from './kinds.ts';
import type { Options } from './options.ts';
import { deal, type Task } from './plan.ts';

/** These make a test run for as long as the user wants, so its measured cost does not apply. */
const EXTENDING_VARIABLES = ['IPPOOL_ROUNDS', 'IPPOOL_RUNS', 'IPPOOL_CUTS'];

/** The files of the chosen shard. The budget counts from the start of this process. */
export function tasksOf({ files, size, shard, budgetSeconds, timeoutSeconds, runsEssentialFirst }: Options): Task[] {
  const costs = readCosts()[size];
  const essential = runsEssentialFirst ? essentialPaths() : undefined;
  const isExtended = EXTENDING_VARIABLES.some((name) => name in process.env);
  const tasks = files.map((file): Task => {
    const cost = costOf(costs, file);
    const isCertain = budgetSeconds === undefined || (essential !== undefined && isEssential(file, essential));
    return {
      file,
      cost,
      limit: timeoutSeconds ?? (isExtended ? Infinity : limitOf(costs, size, file)),
      isHeavy: kindOf(file) !== undefined,
      latestStart: isCertain ? undefined : performance.timeOrigin + (budgetSeconds - cost) * 1000,
    };
  });
  return deal(tasks, shard.count)[shard.index - 1]!;
}
