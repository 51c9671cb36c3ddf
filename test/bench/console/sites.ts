import { formatAddress } from '../../../src/net/address.ts';
import type { PoolEvent } from '../../../src/pool/events/events.ts';
import { heldEvents } from '../restart/full-start.ts';

/** Allocations with a lease, and of a VM that is gone: too few for a page, so that a list cannot end early. */
const RARE = 10;
const HALF_A_DAY_MS = 12 * 60 * 60 * 1000;

/** The /8 with `count` allocations, each with a host name and a MAC, which the health check has to compare. */
export function* allocationEvents(count: number): Generator<PoolEvent> {
  const every = Math.ceil(count / RARE);
  let n = 0;
  for (const event of heldEvents(count)) {
    if (event.type !== 'ip_allocated') {
      yield event;
      continue;
    }
    const rare = n % every === 0 && { expires_at: Date.now() + HALF_A_DAY_MS, missing_since: event.at };
    const mac = `02:00:00${n.toString(16).padStart(6, '0').replaceAll(/../g, ':$&')}`;
    yield { ...event, hostname: `host-${n++}`, mac, ...rare };
  }
}

/** The empty /8, and a container with `count` networks of /28. */
export function* networkEvents(count: number): Generator<PoolEvent> {
  const origin = { at: 1_767_225_600_000, actor: 'bench', request_id: 'r' };
  yield* heldEvents(0);
  yield { type: 'container_added', network: 'net_racks', cidr: '100.64.0.0/10', ...origin };
  for (let n = 0; n < count; n++) {
    const cidr = `${formatAddress(4, 0x6440_0000n + 16n * BigInt(n))}/28`;
    yield {
      type: 'network_added',
      network: `net_${n}`,
      name: `rack-${n}`,
      cidr,
      excluded: [],
      strategy: 'round-robin',
      ...origin,
    };
  }
}
