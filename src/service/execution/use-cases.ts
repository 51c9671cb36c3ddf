import { Executor } from './executor.ts';
import type { ExecutionOptions } from './options.ts';

export interface ExecutionUpkeep {
  readonly executor: Executor;
}

/** Wires what carries out proposals. */
export function executionUseCases(options: ExecutionOptions): ExecutionUpkeep {
  return { executor: new Executor(options) };
}
