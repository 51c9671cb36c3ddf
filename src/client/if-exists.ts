import { ApiError } from './errors.ts';

export interface IfExists {
  /** Succeed if the VM has no address, as after an earlier attempt whose response was lost. */
  readonly ifExists: boolean;
}

/**
 * The options of a release that has a result. TypeScript chooses the first overload for options of the type `any`, and the last one for
 * `ReturnType`, so an overload without `ifExists` has to be in both places.
 */
export interface MustExist {
  readonly ifExists?: undefined;
}

/** Turns "not found" into undefined. */
export async function ignoringNotFound<T>(release: Promise<T>): Promise<T | undefined> {
  try {
    return await release;
  } catch (error) {
    if (error instanceof ApiError && error.code === 'allocation_not_found') return undefined;
    throw error;
  }
}
