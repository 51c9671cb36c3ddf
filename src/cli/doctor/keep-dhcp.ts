import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import { plural } from '../../base/plural.ts';
import type { AgentSocketStatus } from '../setup/agent-status.ts';
import { obstacleOn } from '../setup/filter.ts';
import type { Programs } from '../setup/programs.ts';
import { type Diagnosis, ok, unknown, warning } from './diagnosis.ts';

const ABOUT = 'DHCP';

/** Checks that the agent drops the replies of other DHCP servers. Returns nothing for a binding without `keep_dhcp`. */
export async function checkKeepDhcp(
  { keep_dhcp, bridge, dnsmasq }: Binding,
  status: AgentSocketStatus | undefined,
  programs: Programs,
  repair: string,
): Promise<Diagnosis[]> {
  if (!keep_dhcp || bridge === undefined) return [];
  const what = `${bridge}: other DHCP servers can answer the VMs`;
  const obstacle = await obstacleOn({ bridge }, programs);
  if (obstacle !== undefined) {
    const { cause, remedy } = obstacle;
    const otherwise = `switch the other server off, and ${repair} --no-keep-dhcp`;
    return [warning(ABOUT, `${what}: ${cause}`, `${remedy}, or ${otherwise}`)];
  }
  if (!status) return [unknown(ABOUT, `${bridge}: only the agent can check --keep-dhcp`)];
  const replies = status.agent.bindings.find((each) => each.dnsmasq === dnsmasq)?.keep_dhcp;
  if (!replies) return [warning(ABOUT, `${what}: the agent runs without keep_dhcp`, repair)];
  if (replies.problem !== null) return [warning(ABOUT, `${what}: ${replies.problem}`, repair)];
  return [ok(ABOUT, `${bridge}: the replies of other servers are dropped for ${plural(replies.nics, 'NIC')}`)];
}
