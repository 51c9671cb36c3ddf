import type { Call } from './calls.ts';

// The part of calls.ts that is about freezes, limits, and retries. Its state is that of proposal-calls.ts.

const FREEZES = '/api/v1/freezes';
const LIMITS = '/api/v1/providers/{provider}/limits';
const RETRY = '/api/v1/proposals/{proposal}/retry';
const limits = { changes_per_hour: 5, quiet_hours: { from: '22:00', to: '06:00', time_zone: 'Europe/Berlin' } };

export const EXECUTION_CALLS: readonly Call[] = [
  [`post ${FREEZES}`, 200, '', { reason: 'incident' }],
  [`post ${FREEZES}`, 404, '', { provider: 'none' }],
  [`get ${FREEZES}`, 200],
  [`post ${FREEZES}/lift`, 409, '', { provider: 'acting' }],
  [`post ${FREEZES}/lift`, 404, '', { provider: 'none' }],
  [`post ${FREEZES}/lift`, 200, '', {}],
  [`get ${LIMITS}`, 200, 'acting'],
  [`get ${LIMITS}`, 404, 'none'],
  [`post ${LIMITS}`, 200, 'acting', limits],
  [`post ${LIMITS}`, 404, 'none', limits],
  [`post ${RETRY}`, 200, 'prop-failed'],
  [`post ${RETRY}`, 201, 'prop-failed', { dry_run: false }],
  [`post ${RETRY}`, 404, 'none'],
  [`post ${RETRY}`, 409],
];

export const EXECUTION_CALLS_WHEN_FULL: readonly Call[] = [
  [`post ${FREEZES}`, 507],
  [`post ${FREEZES}/lift`, 507, '', {}],
  [`post ${LIMITS}`, 507, 'acting', limits],
  [`post ${RETRY}`, 507, 'prop-failed', { dry_run: false }],
];
