import { clientOf } from '../../features/hypervisors/agent/connect.ts';
import { type AgentSettings, type Binding, hypervisorOf } from '../../features/hypervisors/agent/settings.ts';
import { competition, findOtherServers, overlap } from '../setup/other-dhcp.ts';
import { type Diagnosis, ok, unknown, warning } from './diagnosis.ts';

const ABOUT = 'Other DHCP';

/** Reports the other DHCP servers on a bridge. Their presence alone is not a warning, because they may be configured to ignore the VMs. */
export async function checkOtherServers(binding: Binding, settings: AgentSettings): Promise<Diagnosis[]> {
  const { bridge = '', keep_dhcp } = binding;
  try {
    const offers = await findOtherServers(binding);
    if (offers?.length === 0) return [ok(ABOUT, `${bridge}: no other server has answered`)];
    const findings: Diagnosis[] = [];
    for (const offer of offers ?? []) {
      const { what, remedy } = competition(offer, bridge, hypervisorOf(settings));
      const kept = `${bridge}: the DHCP server ${offer.server} serves the other devices`;
      findings.push(keep_dhcp ? ok(ABOUT, kept) : unknown(ABOUT, `the ${what}`, remedy));
      const advice = await overlap(offer, binding, clientOf(settings));
      if (advice) findings.push(warning(ABOUT, `the ${advice.what}`, advice.remedy));
    }
    return findings;
  } catch (error) {
    return [unknown(ABOUT, `${bridge}: cannot look for other servers: ${(error as Error).message}`)];
  }
}
