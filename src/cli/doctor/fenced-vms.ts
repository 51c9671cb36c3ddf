import { clientOf } from '../../features/hypervisors/agent/connect.ts';
import type { AgentSettings } from '../../features/hypervisors/agent/settings.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { Libvirtd } from '../setup/libvirt/libvirtd.ts';
import { type Diagnosis, ok, problem } from './diagnosis.ts';

/**
 * Checks that no VM of a fenced group has autostart, because only the cluster manager may start it. If the service or libvirt does not
 * answer, this returns nothing, because other checks report that.
 */
export async function checkFencedVms(settings: AgentSettings, libvirtd: Libvirtd): Promise<Diagnosis[]> {
  const about = 'Failover';
  let names: string[];
  try {
    const { fenced_vms } = await clientOf(settings).hosts.get(settings.host);
    if (!fenced_vms) return [];
    names = await libvirtd.autostartedAmong(fenced_vms);
  } catch {
    return [];
  }
  if (names.length === 0) return [ok(about, 'no VM of a fenced group has autostart')];
  return names.map((name) =>
    problem(
      about,
      `${name} is in a fenced group and has autostart, so it could run on two hosts after a reboot`,
      `virsh autostart --disable ${shellWord(name)}`,
    ),
  );
}
