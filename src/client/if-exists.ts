import { ApiError } from './errors.ts';

export interface IfExists {
  /** Succeed if the VM has no address, as after an earlier attempt whose response was lost. */
  readonly ifExists: boolean;
}

/** Turns "not found" into undefined, unless the VM still has addresses in other networks or on other NICs. */
export async function ignoringNotFound<T>(release: Promise<T>): Promise<T | undefined> {
  try {
    return await release;
  } catch (error) {
    if (error instanceof ApiError && error.code === 'allocation_not_found' && error.details.remaining === undefined)
      return undefined;
    throw error;
  }
}
