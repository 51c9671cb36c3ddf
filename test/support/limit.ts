import { scaledTimeLimits } from '../../src/base/timing/time-limits.ts';

/**
 * How long a test waits for something that must happen, in milliseconds. Only a failure takes so long, and a busy machine may
 * need most of it for the start of a process. What is promised to happen in time has a limit of its own.
 */
export const LIMIT_MS = 120_000;

/** Test servers raise the store's time limits by this factor, so that a busy machine causes no 503. */
const TIME_SCALE = 10;
export const RAISED_LIMITS = scaledTimeLimits(TIME_SCALE);

/** The environment of a server whose limits are multiplied by a factor. */
export const timeScaleEnv = (scale: number) => ({ TEST_IPPOOL_TIME_SCALE: String(scale) });
export const RAISED_LIMITS_ENV = timeScaleEnv(TIME_SCALE);
/** For the tests of failover, and of the limits themselves. */
export const REAL_LIMITS_ENV = timeScaleEnv(1);
