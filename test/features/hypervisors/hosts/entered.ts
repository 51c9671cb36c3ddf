import type { TestContext } from 'node:test';
import type { HostVm, HostVmRequest } from '../../../../src/api/schemas/hosts.ts';
import { machineOf, macOf, nicOf, startSite } from './site.ts';

export const UUID = 'abcdef00-0000-4000-8000-000000000001';
export const OTHER = 'abcdef00-0000-4000-8000-000000000002';
export const IP = '10.9.0.5';
export const ROW = { vm_id: 'web1', ip: IP, mac: macOf(1), hostname: 'www', labels: { owner: 'shop' } };
export const REFUSED = { code: 'mac_taken' };

export const ipsOf = ({ dhcp }: HostVm) => dhcp.map(({ ip }) => ip).sort();

/** Two hosts that serve `lan` and `dmz` with tokens of their own, and these imported rows. */
export async function start(t: TestContext, rows: object[] = [ROW], options = {}) {
  const site = await startSite(t, options);
  const { admin } = site;
  await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24', unique_mac: true });
  const hostOf = async (number: number) => {
    const name = `hv${number}`;
    const identity = machineOf(number);
    const { client, report } = await site.register(number, { identity, networks: ['lan', 'dmz'] });
    const hosts = client.hosts.as(identity);
    const get = (id = UUID) => hosts.getVm(name, id);
    return {
      client,
      report,
      reportGuests: (guests: object) => hosts.reportGuests(name, guests),
      get,
      start: (more: Partial<HostVmRequest> = {}, id = UUID) =>
        hosts.declareVm(name, id, { reason: 'start', hostname: 'domain', nics: [nicOf(1)], ...more }),
      update: (change: object) => hosts.updateVm(name, UUID, change),
      remove: async (mac?: string) => hosts.releaseVm(name, UUID, mac, { epoch: (await get()).epoch }),
      confirm: async () => report({ confirmed: (await get()).held.map(({ id }) => id) }),
    };
  };
  const hv1 = await hostOf(1);
  const hv2 = await hostOf(2);
  const enter = (...allocations: object[]) => admin.import({ allocations });
  if (rows.length > 0) await enter(...rows);
  const list = async (filter = {}) => {
    return Array.fromAsync(admin.allocations.list(filter));
  };
  return { ...site, hv1, hv2, enter, list };
}
