import { changedFolders, recentPaths } from './changes.ts';
import { costOf, limitOf, readCosts } from './costs.ts';
import { isEssential } from './essential.ts';
import { kindOf } from './kinds.ts';
import type { Options } from './options.ts';
import { deal, type Priority, type Task } from './plan.ts';

/** These make a test run for as long as the user wants, so its measured cost does not apply. */
const EXTENDING_VARIABLES = ['IPPOOL_ROUNDS', 'IPPOOL_RUNS', 'IPPOOL_CUTS'];

/** The files of the chosen shard. @param changedPaths is called only if the files need priorities */
export function tasksOf(options: Options, changedPaths = recentPaths): Task[] {
  const { files, size, shard, timeoutSeconds, runsEssentialFirst } = options;
  const costs = readCosts()[size];
  const changed = runsEssentialFirst ? changedFolders(changedPaths()) : [];
  const priorityOf = (file: string): Priority => {
    if (runsEssentialFirst && isEssential(file)) return 'essential';
    return changed.some((folder) => file.startsWith(folder)) ? 'changed' : 'other';
  };
  const isExtended = EXTENDING_VARIABLES.some((name) => name in process.env);
  const tasks = files.map((file): Task => ({
    file,
    cost: costOf(costs, file),
    limit: timeoutSeconds ?? (isExtended ? Infinity : limitOf(costs, size, file)),
    kind: kindOf(file),
    priority: priorityOf(file),
  }));
  return deal(tasks, shard.count, 'cpu')[shard.index - 1]!;
}
