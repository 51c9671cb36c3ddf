import type { Logger } from 'pino';
import type { Config } from '../../config/config.ts';
import type { Clock } from '../../core/engine/time/clock.ts';
import type { BackgroundTasks, UseCases } from '../use-cases.ts';
import { logClockSet } from './startup-log.ts';

interface SweepOptions {
  readonly config: Config;
  readonly cases: UseCases & BackgroundTasks;
  readonly clock: Clock;
  readonly log: Logger;
  /** Whether other nodes share the store. */
  readonly isShared: boolean;
}

/** Adjusts to a system clock that has been set, and releases expired leases and reservations. */
export async function sweepExpired({ config, cases, clock, log, isShared }: SweepOptions): Promise<void> {
  if (isShared) clock.follow(); // the time comes from the majority of nodes, not from this node
  if (config.readsOnly) return;
  if (!isShared) logClockSet(log, await cases.clockCorrection.run({ actor: 'ippool', requestId: 'clock' }));
  await cases.networks.sweep({ actor: 'ippool', requestId: 'expiry' });
}
