/*
 * The time bounds, in milliseconds, that keep a call from taking effect twice. A node measures each on its own monotonic clock, from
 * when it learned of the last intent or outcome. That is never before the event itself, so the nodes' clocks need not agree.
 *
 *   intent       last moment    timeout       last moment            every read
 *   decided      to send        of the call   to take effect         shows it
 *     |- INTENT_MS -|--- 1 min ---|---- 5 min ----|------ LAG_MS ------|
 *     |------------------------- UNKNOWN_MS ----------------------------|
 */

import { MINUTE_MS } from '../../../../base/time-units.ts';

/** A call may be sent only within this time after its intent was decided. */
export const INTENT_MS = 10_000;

/** A read may miss a change for up to this long: https://docs.aws.amazon.com/ec2/latest/devguide/eventual-consistency.html */
export const LAG_MS = 5 * MINUTE_MS;

/** If a call's outcome is unknown and no read shows its effect after this time, the call is assumed to have had no effect. */
export const UNKNOWN_MS = 12 * MINUTE_MS;

/** If the result of a call cannot be confirmed by a read within this time, the proposal needs an operator. */
export const READ_BACK_MS = 30 * MINUTE_MS;
