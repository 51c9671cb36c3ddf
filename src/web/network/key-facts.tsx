import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { Network, NetworkStats } from '../../client/client.ts';
import { type Fact, FactList } from '../facts.tsx';
import { fillLook } from '../fill.tsx';
import { addressAmount, addressStatesOf, amount, hasPlenty, percent, stateAmount, UseBar } from '../parts.tsx';
import { explainStates, SHOWN_STATES } from './addresses/states.ts';
import { differentRoomOf } from '../../api/wording/room.ts';

/** Shows the most important facts about a network or a container at the top of its page. */
export function KeyFacts({ network, stats }: { readonly network: Network; readonly stats: NetworkStats | undefined }) {
  const { vrf, gateway, subnet_length, site, domain, dns_servers = [] } = network;
  const isVast = stats && hasPlenty(stats);
  const room = stats && differentRoomOf(stats, addressAmount);
  const facts: readonly Fact[] = [
    subnet_length === undefined
      ? ['Gateway', stats && (gateway === null ? 'none' : <span class="address">{gateway}</span>)]
      : ['Subnets', `a /${subnet_length} for each VM`],
    ['VRF', vrf !== DEFAULT_VRF && vrf],
    ['Site', site],
    ['Domain', domain],
    ['DNS servers', dns_servers.length > 0 && <span class="address">{dns_servers.join(', ')}</span>],
    ['Room', room && `${room.vms}, ${room.reason}`],
    ['Addresses in use', isVast && stats.allocated_ips !== 0 && amount(stats.allocated_ips)],
  ];
  return (
    <div class="key-facts">
      <FactList facts={facts} look="across" />
      {stats && !isVast && <Use stats={stats} />}
    </div>
  );
}

function Use({ stats }: { readonly stats: NetworkStats }) {
  const { withheld_ips = 0 } = stats;
  return (
    <div class={`network-use ${fillLook(stats.shortage)}`}>
      <strong class="share" title="Of the addresses that VMs can get">
        {percent(stats.full_percent ?? 0)} <small>full</small>
      </strong>
      <UseBar stats={stats} />
      <small class="states">
        {addressStatesOf(stats).map(
          ([look, count, ...states]) =>
            Number(count) > 0 && (
              <span key={look} title={explainStates(...states)}>
                <i class={look} /> {stateAmount(stats, look, count)}{' '}
                {states
                  .map((state) => SHOWN_STATES[state][0])
                  .join(' or ')
                  .toLowerCase()}
              </span>
            ),
        )}
        {withheld_ips > 0 && (
          <span title={explainStates('withheld')}>
            <i class="withheld" /> {amount(withheld_ips)} of them withheld
          </span>
        )}
      </small>
    </div>
  );
}
