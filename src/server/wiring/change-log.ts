import type { Logger } from 'pino';
import { auditText } from '../../api/wording/audit-text.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { resourceOf } from '../../core/pool/events/event-subject.ts';
import type { FeedListener } from '../../core/engine/feed.ts';
import type { Delivered } from '../../core/store/delivered.ts';
import type { DomainEvent } from '../../core/store/reducers.ts';

/** The event fields that are logged, if present. Other fields are left out, because token events contain confidential data. */
const FACTS = ['actor', 'network', 'vrf', 'ip', 'end_ip', 'cidr', 'vm_id', 'nic', 'name', 'request_id'] as const;

/** Logs one line for each change that this node makes. Other nodes log their own changes. */
export class ChangeLog implements FeedListener {
  readonly name = 'change log';
  readonly #log: Logger;
  readonly #now: () => number;

  /** @param now the clock that timestamps events, in milliseconds since 1970 */
  constructor(log: Logger, now: () => number) {
    this.#log = log;
    this.#now = now;
  }

  receive({ source, events }: Delivered): void {
    if (source !== 'own') return;
    for (const event of events) {
      const sentence = auditText({ action: event.type, resource: resourceOf(event), details: { ...event } });
      this.#log.debug(this.#factsOf(event), sentence);
    }
  }

  /** Returns the fields of a log line. `ms` is the time from the decision until the change was durable. */
  #factsOf(event: DomainEvent): object {
    const all: Readonly<Record<string, unknown>> = { ...(event.network && { vrf: DEFAULT_VRF }), ...event };
    const facts = FACTS.filter((name) => (all[name] ?? '') !== '').map((name) => [name, all[name]]);
    const now = this.#now();
    return { change: event.type, ...(Object.fromEntries(facts) as object), ms: Math.max(0, now - (event.at ?? now)) };
  }
}
