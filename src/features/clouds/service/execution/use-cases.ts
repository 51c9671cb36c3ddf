import { Executor } from './executor.ts';
import { type InterventionOptions, Interventions } from './interventions.ts';
import type { ExecutionOptions } from './options.ts';

/** The use cases of carrying out proposals. */
export interface ExecutionUseCases {
  readonly interventions: Interventions;
}

export interface ExecutionTasks {
  readonly executor: Executor;
}

/** Creates the executor and the use cases that control it. */
export function executionUseCases(options: ExecutionOptions & InterventionOptions): ExecutionUseCases & ExecutionTasks {
  return { interventions: new Interventions(options), executor: new Executor(options) };
}
