import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Logger } from 'pino';
import { shellWord } from '../../base/shell-quote.ts';
import type { Config } from '../../config/config.ts';
import { clusterBackend } from '../../config/cluster-backend.ts';
import { plural } from '../../base/plural.ts';
import { notify } from '../../base/process/systemd.ts';
import { packageVersion } from '../../base/process/version.ts';
import { countOf } from '../../base/net/count.ts';
import type { AddressSpace } from '../../core/pool/address-space.ts';
import { type Clock, FIRST_SET } from '../../core/engine/time/clock.ts';
import { HOUR_MS } from '../../base/time-units.ts';
import type { DefaultNetwork } from './default-network.ts';
import { describeNetwork } from './flag-conflicts.ts';

/** Group write access is allowed, because Kubernetes uses it to share a volume with a pod. */
const WORLD_WRITABLE = 0o002;

/**
 * Warns if this machine's clock was never set, or is more than an hour earlier than the newest record. Lease times would then run ahead
 * of the system clock.
 */
export function logClock(log: Logger, clock: Clock, latest: number, config: Config): void {
  const ahead = clock.ahead();
  if (clock.now() - ahead < FIRST_SET) {
    const effect = clusterBackend(config)
      ? 'in a cluster, leases granted now end when the clocks are set'
      : 'leases granted now start when the clock is set';
    log.warn(`the system clock is not set; ${effect}`);
    return;
  }
  if (ahead <= HOUR_MS) return;
  const facts = { ahead_seconds: Math.round(ahead / 1000), latest: new Date(latest).toISOString() };
  log.warn(
    facts,
    'the system clock is earlier than the newest record, so time continues from that record. ' +
      'If that record was written with a wrong clock, stop ippool and run: ippool journal set-time',
  );
}

/** Logs that the clock was set while ippool was running. @param set.begun how many leases, reservations, and cool-downs start now */
export function logClockSet(log: Logger, set: { readonly now: number; readonly begun: number } | undefined): void {
  if (!set) return;
  const facts = { set_to: new Date(set.now).toISOString(), begun: set.begun };
  log.info(facts, `the system clock was set; ${set.begun} leases and reservations start now`);
}

/** Logs what this node serves, and notifies systemd. */
export function logReady(
  config: Config,
  log: Logger,
  url: string,
  pool: AddressSpace,
  own: Pick<DefaultNetwork, 'network' | 'differences'>,
): void {
  const { network, differences } = own;
  for (const sentence of [...config.withoutEffect, ...differences]) log.warn(sentence);
  if (network?.subnets && config.dnsmasq?.vrf === network.vrf) {
    log.warn(
      `--dnsmasq does not serve ${network.cidrText}, because each of its VMs gets its own subnet: configure these guests with ippool vm config`,
    );
  }
  if (config.memory) log.warn('--memory: nothing is stored, all allocations are lost when this process ends');

  const facts = network && {
    network: network.cidrText,
    gateway: network.gatewayText ?? null,
    excluded: network.settings.excluded,
    strategy: network.settings.strategy,
    allocated: countOf(network.allocated),
    available: countOf(network.available),
  };
  const count = [...pool.networks].length;
  const what = network
    ? `${describeNetwork(network)}, ${network.allocated} of ${network.allocated + network.available} ${network.subnets ? 'subnets' : 'addresses'} allocated${count > 1 ? `, and ${plural(count - 1, 'more network')}` : ''}`
    : `no default network, ${plural(count, 'other')}`;

  const shared = clusterBackend(config);
  const data = config.memory || shared ? null : resolve(config.data);
  if (data !== null && (statSync(data).mode & WORLD_WRITABLE) !== 0) {
    log.warn(
      `every user on this machine can modify the data in ${data}, including tokens. Run: chmod o-w ${shellWord(data)}`,
    );
  }

  const elsewhere = shared ? `stored in ${shared.place} by node ${config.nodeId}` : 'stored in memory only';
  const place = data === null ? elsewhere : `stored in ${data}`;
  log.info({ url, ...facts, networks: count, data, version: packageVersion() }, `ready on ${url}: ${what}, ${place}`);
  notify(
    config.notifySocket,
    log,
    'READY=1',
    `STATUS=Allocating addresses of ${network?.cidrText ?? plural(count, 'network')} on ${url}`,
  );
}
