import type { Logger } from 'pino';
import { auditText } from '../../api/wording/audit-text.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { LogLimit } from '../../base/process/log-limit.ts';
import { resourceOf } from '../../core/pool/events/event-subject.ts';
import type { Delivered } from '../../core/store/delivered.ts';
import type { DomainEvent } from '../../core/store/reducers.ts';

/** The event fields that are logged, if present. Other fields are left out, because token events contain confidential data. */
const FACTS = [
  'actor',
  'network',
  'vrf',
  'ip',
  'end_ip',
  'cidr',
  'vm_id',
  'nic',
  'name',
  'reason',
  'request_id',
] as const;

/** The events that the level `info` logs, with the nouns under which they are counted. The others need `debug`. */
const NOUNS: ReadonlyMap<string, string> = new Map([
  ['ip_allocated', 'allocation'],
  ['ip_adopted', 'allocation'],
  ['ip_released', 'release'],
]);

/** Logs one line for each change that this node makes. Other nodes log their own changes. */
export class ChangeLog {
  readonly #log: Logger;
  readonly #limit: LogLimit;
  readonly #now: () => number;
  readonly #logsAll: boolean;

  /** @param now the clock that timestamps events, in milliseconds since 1970 */
  constructor(log: Logger, limit: LogLimit, now: () => number) {
    this.#log = log;
    this.#limit = limit;
    this.#now = now;
    this.#logsAll = log.isLevelEnabled('debug');
  }

  /**
   * Lines are written in a later turn of the event loop, so that they delay no response. Beyond the limit, the events are counted at once,
   * which is far cheaper than that turn. For the same reason, this is not a listener of the feed.
   */
  add({ source, events }: Delivered): void {
    if (source !== 'own') return;
    if (this.#limit.isReached) this.#logOrCount(events);
    else setImmediate(() => this.#logOrCount(events));
  }

  #logOrCount(events: readonly DomainEvent[]): void {
    for (const event of events) {
      const noun = NOUNS.get(event.type);
      if (noun === undefined ? !this.#logsAll : !this.#limit.admits(noun)) continue;
      const sentence = auditText({ action: event.type, resource: resourceOf(event), details: { ...event } });
      this.#log[noun === undefined ? 'debug' : 'info'](this.#factsOf(event), sentence);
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
