/*
 * The bounds on which "once" rests; milliseconds. A node measures each on its own monotonic clock, from when it has learned of
 * the last intent or outcome. That is never before the event, so that clocks need not agree.
 *
 *   intent       last moment    timeout       last moment            every read
 *   decided      to send        of the call   to take effect         shows it
 *     |- INTENT_MS -|--- 1 min ---|---- 5 min ----|------ LAG_MS ------|
 *     |------------------------- UNKNOWN_MS ----------------------------|
 */

/** A call is sent only so long after its intent was decided. */
export const INTENT_MS = 10_000;

/** A read may not show a change for so long: https://docs.aws.amazon.com/ec2/latest/devguide/eventual-consistency.html */
export const LAG_MS = 5 * 60_000;

/** A call whose outcome is unknown, and whose effect no read shows after so long, has had none. */
export const UNKNOWN_MS = 12 * 60_000;

/** A proposal that cannot be read back for so long needs an operator. */
export const READ_BACK_MS = 30 * 60_000;

/** The time in which the changes of a provider are counted against its limit. */
export const HOUR_MS = 3_600_000;
