import type { HostReport, HostVmChange, HostVmRequest } from '../../../../src/api/schemas/hosts.ts';
import type { AgentIdentity } from '../../../../src/client/hosts.ts';
import { startLan } from '../agent/service.ts';

export const macOf = (number: number) => `52:54:00:00:00:0${number}`;
export const nicOf = (number: number, network = 'lan') => ({ mac: macOf(number), networks: [network] });
export const machineOf = (number: number): AgentIdentity => ({
  version: '2.0.0',
  machine: [`dmi:0000000${number}`, `mac:1111111${number}`],
});

interface AgentOptions {
  /** Without it, the agent sends no headers, like another program. */
  readonly identity?: AgentIdentity;
  readonly networks?: string[];
}

/** The service with the network `lan`, and a way to send the requests of agents. Each host has its own token. */
export async function startSite(...options: Parameters<typeof startLan>) {
  const site = await startLan(...options);
  const { app, admin } = site;
  const tokens = new Map<string, string>();

  /** An agent that has not reported yet. Its calls name a VM by a number: 1 is `vm1`, with the MAC that ends in 01. */
  const agentOf = async (name: string, { identity, networks = ['lan'] }: AgentOptions = {}) => {
    const token = tokens.get(name) ?? (await site.tokenOf(name));
    tokens.set(name, token);
    const client = site.clientWith(token);
    const hosts = identity ? client.hosts.as(identity) : client.hosts;
    const report = (more: Partial<HostReport> = {}) => hosts.report(name, { bindings: [{ networks }], ...more });
    const get = (vm: number) => hosts.getVm(name, `vm${vm}`);
    const held = async (vm: number) => (await get(vm)).held.map(({ id }) => id);
    return {
      token,
      client,
      report,
      get,
      held,
      feed: () => hosts.feed(name),
      confirm: async (vm: number) => report({ confirmed: await held(vm) }),
      declare: (vm: number, more: Partial<HostVmRequest> = {}, epoch?: number) =>
        hosts.declareVm(name, `vm${vm}`, { reason: 'start', nics: [nicOf(vm)], ...more }, { epoch }),
      update: (vm: number, change: HostVmChange, epoch?: number) => hosts.updateVm(name, `vm${vm}`, change, { epoch }),
      release: (vm: number, epoch?: number, mac?: string) => hosts.releaseVm(name, `vm${vm}`, mac, { epoch }),
    };
  };

  /** Registers the host `hvNUMBER`, with an agent of this release unless the options say otherwise. */
  const register = async (number: number, options: AgentOptions = { identity: machineOf(number) }) => {
    const agent = await agentOf(`hv${number}`, options);
    await agent.report();
    return agent;
  };

  /** Each hold in `lan`, as its address followed by its hosts. */
  const holds = async () =>
    (await admin.networks.reservations('lan')).map(({ range, reason }) => `${range} ${reason.split(': ')[1]}`).sort();

  /** Makes the service await all hosts, as the restore of a backup does. Returns what their agents report when they are done. */
  const restore = () => {
    app.pass(1000);
    const { now } = app.clock;
    for (const event of [...app.reducers.snapshot().events]) {
      if (event.type === 'host_reported') app.reducers.apply({ ...event, restored_at: now });
    }
    return { recovered_from: new Date(now).toISOString() };
  };

  return { ...site, agentOf, register, holds, restore };
}
