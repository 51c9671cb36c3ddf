import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { Network, NetworkStats } from '../../client/client.ts';
import { type Fact, FactList } from '../facts.tsx';
import { fillLook } from '../fill.tsx';
import { amount, isPlenty, percent, UseBar, freeCountOf, shownStatsOf } from '../parts.tsx';
import { explainStates, SHOWN_STATES } from './addresses/states.ts';

/** Shows the most important facts about a network or a container at the top of its page. */
export function KeyFacts({ network, stats }: { readonly network: Network; readonly stats: NetworkStats | undefined }) {
  const { vrf, gateway, subnet_length, site, domain, dns_servers = [] } = network;
  const hasPlenty = stats && isPlenty(stats.available_ips);
  const facts: readonly Fact[] = [
    subnet_length === undefined
      ? ['Gateway', stats && (gateway === null ? 'none' : <span class="address">{gateway}</span>)]
      : ['Subnets', `a /${subnet_length} for each VM`],
    ['VRF', vrf !== DEFAULT_VRF && vrf],
    ['Site', site],
    ['Domain', domain],
    ['DNS servers', dns_servers.length > 0 && <span class="address">{dns_servers.join(', ')}</span>],
    ['Addresses in use', hasPlenty && stats.allocated_ips !== 0 && amount(stats.allocated_ips)],
  ];
  return (
    <div class="key-facts">
      <FactList facts={facts} look="across" />
      {stats && !hasPlenty && <Use stats={shownStatsOf(network.status, stats)} />}
    </div>
  );
}

function Use({ stats }: { readonly stats: NetworkStats }) {
  const { withheld_ips = 0 } = stats;
  const counts = [
    ['used', stats.allocated_ips, 'allocated'],
    ['withheld', withheld_ips, 'withheld'],
    ['cooling', stats.cooling_ips, 'cooling'],
    ['reserved', stats.reserved_ips, 'reserved', 'excluded'],
    ['free', freeCountOf(stats), 'free'],
  ] as const;
  return (
    <div class={`network-use ${fillLook(stats.utilization_percent)}`}>
      <strong class="share" title="Of the addresses that VMs can get">
        {percent(stats.utilization_percent)} <small>full</small>
      </strong>
      <UseBar stats={stats} />
      <small class="states">
        {counts.map(
          ([look, count, ...states]) =>
            Number(count) > 0 && (
              <span key={look} title={explainStates(...states)}>
                <i class={look} /> {amount(count)}{' '}
                {states
                  .map((state) => SHOWN_STATES[state][0])
                  .join(' or ')
                  .toLowerCase()}
              </span>
            ),
        )}
      </small>
    </div>
  );
}
