import { PoolError } from '../errors.ts';

export const NETWORK_STATUSES = ['planned', 'active', 'reserved', 'blocked', 'deprecated'] as const;
/**
 * Only what is `active` gives something new: a network addresses, a container networks and containers. What is there already
 * stays, and its leases are renewed. The other statuses say why.
 */
export type NetworkStatus = (typeof NETWORK_STATUSES)[number];

/** A status as settings and events have it. Earlier releases know only `drain`, and that is enough for them to give nothing. */
export interface Lifecycle {
  /** It gives nothing new. Absent: `active`. */
  readonly drain?: true;
  /** Absent, if it gives nothing new: `deprecated`. */
  readonly status?: Exclude<NetworkStatus, 'active' | 'deprecated'>;
}

/** A status as requested; `drain` is what earlier clients know. Undefined: unchanged. */
export interface LifecycleSpec {
  readonly status?: NetworkStatus | undefined;
  readonly drain?: boolean | undefined;
}

export function statusOf({ drain, status }: Lifecycle): NetworkStatus {
  return status ?? (drain ? 'deprecated' : 'active');
}

/** @throws PoolError `invalid_request` when the two members contradict each other */
export function lifecycleOf({ status, drain }: LifecycleSpec, before: Lifecycle): Lifecycle {
  if (status === undefined)
    return drain === undefined || drain === (before.drain ?? false) ? only(before) : drained(drain);
  if (drain !== undefined && drain !== (status !== 'active')) {
    const text = `drain ${drain} contradicts status ${status}: omit drain`;
    throw new PoolError('invalid_request', text, { field: 'drain' });
  }
  return status === 'active' || status === 'deprecated' ? drained(status !== 'active') : { drain: true, status };
}

/** @throws PoolError `network_draining` unless it gives something new */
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
  const status = statusOf(settings);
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

/** Without other settings. */
function only({ drain, status }: Lifecycle): Lifecycle {
  return { ...(drain && { drain }), ...(status && { status }) };
}
