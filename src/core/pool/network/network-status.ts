import { PoolError } from '../../../base/errors.ts';

export const NETWORK_STATUSES = ['planned', 'active', 'reserved', 'blocked', 'deprecated'] as const;
/**
 * Only an `active` network allocates new addresses, and only an `active` container provides new networks and containers. With any other
 * status, existing contents stay, leases are still renewed, and an address that is already in use can still be recorded.
 */
export type NetworkStatus = (typeof NETWORK_STATUSES)[number];

/** A status as it is stored in settings and events. Only a new format could change it. */
export interface Lifecycle {
  /** Set for every status except `active`. */
  readonly drain?: true;
  /** If absent, the status is `deprecated` when `drain` is set, and otherwise `active`. */
  readonly status?: Exclude<NetworkStatus, 'active' | 'deprecated'>;
}

/** A requested status. The flag `--drain` sends `drain` instead of `status`. If both are undefined, the status stays unchanged. */
export interface LifecycleSpec {
  readonly status?: NetworkStatus | undefined;
  readonly drain?: boolean | undefined;
}

export function networkStatusOf({ drain, status }: Lifecycle): NetworkStatus {
  return status ?? (drain ? 'deprecated' : 'active');
}

/** Returns the stored status after a request. @throws PoolError `invalid_request` if `status` and `drain` contradict each other */
export function lifecycleOf({ status, drain }: LifecycleSpec, before: Lifecycle): Lifecycle {
  if (status === undefined) {
    return drain === undefined || drain === (before.drain ?? false) ? only(before) : drained(drain);
  }
  if (drain !== undefined && drain !== (status !== 'active')) {
    const text = `drain ${drain} contradicts status ${status}: omit drain`;
    throw new PoolError('invalid_request', text, { field: 'drain' });
  }
  return status === 'active' || status === 'deprecated' ? drained(status !== 'active') : { drain: true, status };
}

/** @throws PoolError `network_draining` unless the network or container is active */
export function refuseInactive({
  id,
  kind,
  settings,
}: {
  readonly id: string;
  readonly kind: 'network' | 'container';
  readonly settings: Lifecycle;
}): void {
  if (!settings.drain) return;
  const status = networkStatusOf(settings);
  const what = kind === 'network' ? 'allocates no new addresses' : 'provides no new networks';
  const remedy = `use another ${kind}, or make it active (PATCH {"status":"active"}, or ippool network update ${id} --status active)`;
  throw new PoolError('network_draining', `The ${kind} ${id} is ${status} and ${what}: ${remedy}`, {
    network: id,
    status,
  });
}

function drained(drain: boolean): Lifecycle {
  return drain ? { drain } : {};
}

/** Copies only the status fields from a larger settings object. */
function only({ drain, status }: Lifecycle): Lifecycle {
  return { ...(drain && { drain }), ...(status && { status }) };
}
