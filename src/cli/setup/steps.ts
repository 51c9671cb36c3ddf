import { PoolError } from '../../base/errors.ts';

/** One change. A plan has only the steps that are still needed, so a repeated setup continues where the last one stopped. */
export interface SetupStep {
  /** An imperative sentence without a full stop. */
  readonly text: string;
  /** Makes the change. If it is absent, the user must do this step by hand, and the later steps wait until then. */
  readonly run?: () => unknown;
}

/** The steps that a setup needs. Making a plan checks the input and the state of the host, but changes nothing. */
export interface StepPlan {
  readonly steps: readonly SetupStep[];
  /** What the user should know afterwards. */
  readonly notes: readonly string[];
}

export function planOf(steps: readonly SetupStep[]): StepPlan {
  return { steps, notes: [] };
}

export function joinPlans(...plans: readonly StepPlan[]): StepPlan {
  return { steps: plans.flatMap(({ steps }) => steps), notes: plans.flatMap(({ notes }) => notes) };
}

/** The error for a host that cannot be set up as it is. @param message the cause and the remedy */
export function setupRefusal(message: string): PoolError {
  return new PoolError('precondition_failed', message);
}

/**
 * Runs steps in order, and announces each one first.
 *
 * @returns the first step that the user must do by hand, or undefined if all steps have run
 *
 * @throws PoolError that names the step
 */
export async function runSteps(
  steps: readonly SetupStep[],
  announce: (step: SetupStep) => Promise<void>,
): Promise<SetupStep | undefined> {
  for (const step of steps) {
    if (!step.run) return step;
    await announce(step);
    try {
      await step.run();
    } catch (cause) {
      const reason = (cause as Error).message.trim().replace(/\.$/, '');
      const remedy = 'Fix this and repeat the command, which continues at this step';
      throw new PoolError('precondition_failed', `${reason}. ${remedy}`, { step: step.text }, cause);
    }
  }
  return undefined;
}
