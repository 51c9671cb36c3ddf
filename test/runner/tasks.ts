import { costOf, limitOf, readCosts } from './costs.ts';
import { kindOf } from './kinds.ts';
import type { Options } from './options.ts';
import { deal, type Task } from './plan.ts';

/** These make a test run for as long as the user wants, so its measured cost does not apply. */
const EXTENDING_VARIABLES = ['IPPOOL_ROUNDS', 'IPPOOL_RUNS', 'IPPOOL_CUTS'];

/** The files of the chosen shard. */
export function tasksOf({ files, size, shard, timeoutSeconds }: Options): Task[] {
  const costs = readCosts()[size];
  const isExtended = EXTENDING_VARIABLES.some((name) => name in process.env);
  const tasks = files.map((file): Task => ({
    file,
    cost: costOf(costs, file),
    limit: timeoutSeconds ?? (isExtended ? Infinity : limitOf(costs, size, file)),
    kind: kindOf(file),
  }));
  return deal(tasks, shard.count, 'cpu')[shard.index - 1]!;
}
