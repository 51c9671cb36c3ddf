import type { TokenAdded } from '../../core/access/events.ts';
import { TokenTable } from '../../core/access/token-table.ts';
import { parseHostPort } from '../../config/cluster-file.ts';
import { secretDigestOf } from '../../base/process/secret.ts';
import type { Reducers } from '../../core/store/reducers.ts';
import type { MemberChanged, ServiceRecovered } from '../../core/installation/events.ts';
import type { HostReported } from '../../features/hypervisors/host-state/events.ts';
import { isHostEvent } from '../../features/hypervisors/host-state/reducer.ts';
import { HostTable } from '../../features/hypervisors/host-state/table.ts';
import { ORIGINAL } from '../../core/installation/succession.ts';

/** The facts that a recovery reads from a backup before any service runs. */
export interface SiteFacts {
  /** The last report of each host that was not declared dead. */
  readonly hosts: readonly HostReported[];
  /** The addresses of all hosts, dead or not, and of the cluster's members. */
  readonly machines: readonly string[];
  /** The IDs of the cluster's members. No two clusters that setup has made share an ID. */
  readonly memberIds: readonly string[];
  /** The rank of the last recovery; see server/succession/file.ts. */
  readonly rank: number;
  readonly tokenNames: readonly string[];
  /** Whether a secret belongs to a valid admin token without limits. */
  readonly isAdmin: (secret: string) => boolean;
}

/** @param now milliseconds since 1970 */
export function siteFactsOf(reducers: Reducers, now: number): SiteFacts {
  const tokens = new TokenTable();
  const hosts = new HostTable();
  const members: MemberChanged[] = [];
  let { rank } = ORIGINAL;
  for (const event of reducers.snapshot().events) {
    if (event.type === 'token_added') tokens.apply(event as TokenAdded);
    else if (event.type === 'member_added') members.push(event as MemberChanged);
    else if (event.type === 'service_recovered') ({ rank } = event as ServiceRecovered);
    else if (isHostEvent(event)) hosts.apply(event);
  }

  return {
    hosts: [...hosts.all.values()].flatMap(({ report, death }) => (death ? [] : [report])),
    machines: [
      ...[...hosts.all.values()].flatMap(({ report: { addresses = [], connection } }) =>
        addresses.concat(connection?.from ?? []),
      ),
      ...members.flatMap(({ address }) => parseHostPort(address)?.host ?? []),
    ],
    memberIds: members.map(({ member }) => member),
    rank,
    tokenNames: Array.from(tokens, ({ name }) => name),
    isAdmin: (secret) => {
      const token = tokens.find(secretDigestOf(secret), now);
      return token?.role === 'admin' && !token.networks && token.tenant === undefined && !token.join;
    },
  };
}
