import { TABLE } from '../../features/hypervisors/agent/filter/ruleset.ts';
import { type Binding, isFiltered } from '../../features/hypervisors/agent/settings.ts';
import type { AgentSocketStatus } from '../setup/agent-status.ts';
import type { Programs } from '../setup/programs.ts';
import { type Diagnosis, doctorOnly, ok, unknown, warning } from './diagnosis.ts';

const ABOUT = 'Port filter';

/** Checks the port filter of a binding. Returns nothing if its filter is off. */
export function checkFilter(binding: Binding, status: AgentSocketStatus | undefined, repair: string): Diagnosis[] {
  if (!isFiltered(binding)) return [];
  const name = binding.libvirt_network ?? binding.bridge ?? '';
  if (!status) return [unknown(ABOUT, `${name}: only the agent can check it`)];
  const filter = status.agent.bindings.find(({ dnsmasq }) => dnsmasq === binding.dnsmasq)?.filter;
  if (!filter) return [warning(ABOUT, `${name}: the agent runs without it, so all traffic passes`, repair)];
  const { problem, ports, findings, unfiltered, unguarded } = filter;
  if (problem !== null) {
    return [warning(ABOUT, `${name}: ${problem}`, `check that nftables is installed, and ${repair}`)];
  }

  const doubts = Array.from(new Set(unfiltered.map(({ reason }) => reason)), (reason) => {
    const vms = unfiltered.filter((each) => each.reason === reason).map(({ vm }) => vm);
    return warning(
      ABOUT,
      `${name}: all traffic of ${vms.join(', ')} passes, because ${reason}`,
      'see ippool why VM, and check the service with ippool status',
    );
  });
  const beyond = `${name}: it guards only the first /96 of a network, so any guest can use ${unguarded.join(', ')}`;
  return [
    ok(
      ABOUT,
      `${name}: it ${binding.filter === 'enforce' ? 'blocks' : 'only reports'} wrong addresses; ports: ${ports}`,
    ),
    ...findings
      .map((text) =>
        warning(ABOUT, `${name}: ${text}`, 'correct the guest, or exempt a router: ippool exemption add VM'),
      )
      .map((finding) => doctorOnly('reported', finding)),
    ...doubts.map((finding) => doctorOnly('advice', finding)),
    ...(unguarded.length > 0 ? [unknown(ABOUT, beyond)] : []),
  ];
}

/** Warns about leftover rules. A saved ruleset can restore the table after the filter was turned off, and no agent updates it then. */
export async function checkLeftoverFilter(bindings: readonly Binding[], programs: Programs): Promise<Diagnosis[]> {
  if (bindings.some(isFiltered) || !programs.find('nft')) return [];
  if (!(await programs.attempt('nft', `list chain ${TABLE} guests`)).isSuccess) return [];
  const remedy = `remove the table from any saved ruleset, such as /etc/nftables.conf, and run: nft delete table ${TABLE}`;
  return [warning(ABOUT, 'it is off, but its old rules are still loaded, and can cut off guests', remedy)];
}
