import type { TokenAdded } from '../access/events.ts';
import { TokenTable } from '../access/token-table.ts';
import { secretDigestOf } from '../http/secret.ts';
import type { Reducers } from '../store/reducers.ts';
import type { HostReported } from '../system/hosts/events.ts';
import { isHostEvent } from '../system/hosts/reducer.ts';
import { HostTable } from '../system/hosts/table.ts';

/** The facts that a recovery reads from a backup before any service runs. */
export interface SiteFacts {
  /** The last report of each host that was not declared dead. */
  readonly hosts: readonly HostReported[];
  readonly tokenNames: readonly string[];
  /** Whether a secret belongs to a valid admin token without limits. */
  readonly isAdmin: (secret: string) => boolean;
}

/** @param now milliseconds since 1970 */
export function siteFactsOf(reducers: Reducers, now: number): SiteFacts {
  const [tokens, hosts] = [new TokenTable(), new HostTable()];
  for (const event of reducers.snapshot().events) {
    if (event.type === 'token_added') tokens.apply(event as TokenAdded);
    else if (isHostEvent(event)) hosts.apply(event);
  }
  return {
    hosts: [...hosts.all.values()].flatMap(({ report, death }) => (death ? [] : [report])),
    tokenNames: Array.from(tokens, ({ name }) => name),
    isAdmin: (secret) => {
      const token = tokens.find(secretDigestOf(secret), now);
      return token?.role === 'admin' && !token.networks && token.tenant === undefined && !token.join;
    },
  };
}
