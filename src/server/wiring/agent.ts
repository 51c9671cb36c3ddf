import { Agent } from '../../features/hypervisors/agent/agent.ts';
import { connectAgent } from '../../features/hypervisors/agent/connect.ts';
import { nftIn } from '../../base/linux/nft.ts';
import { openTable } from '../../features/hypervisors/agent/filter/open-table.ts';
import { listDhcpServers } from '../../features/hypervisors/agent/hooks/dhcp-servers.ts';
import { startLibvirt } from '../../features/hypervisors/agent/libvirt/libvirt.ts';
import { readMachine } from '../../features/hypervisors/agent/machine.ts';
import { startProxmox } from '../../features/hypervisors/agent/proxmox/proxmox.ts';
import { type AgentSettings, usesHook } from '../../features/hypervisors/agent/settings.ts';
import { createLog } from '../../base/process/log.ts';
import { notify } from '../../base/process/systemd.ts';

/** The environment variables that the agent uses. */
interface AgentEnvironment {
  /** Overrides the token in the settings. */
  readonly token: string | undefined;
  readonly notifySocket: string | undefined;
  readonly journalStream: string | undefined;
  readonly PATH: string | undefined;
}

/** The agent's connection to its hypervisor. */
interface Hooks {
  /** Resolves when the agent may say that it is ready. Hooks are answered meanwhile. */
  readonly started?: Promise<void>;
  close(): Promise<void>;
}

/** Starts the agent of a hypervisor. Resolves when VMs can start. @throws PoolError as {@link Agent.open} and {@link startLibvirt} */
export async function startAgent(settings: AgentSettings, environment: AgentEnvironment) {
  const log = await createLog('info', undefined, environment.journalStream);
  const hasHook = usesHook(settings);
  const { client, nodes } = connectAgent(settings, environment.token, { log, now: Date.now });
  const agent = await Agent.open(settings, {
    client,
    log,
    now: Date.now,
    hasHypervisor: hasHook,
    machine: readMachine(),
    table: await openTable(settings, environment.PATH, log),
    nft: nftIn(environment.PATH),
  });

  if (hasHook) listDhcpServers(settings, log);
  const startHooks = settings.hypervisor === 'proxmox' ? startProxmox : startLibvirt;
  const hooks: Hooks | undefined = hasHook
    ? await startHooks({ agent, log, PATH: environment.PATH }).catch(async (error: unknown) => {
        await agent.close();
        throw error;
      })
    : undefined;

  const stopped = new AbortController();
  void nodes.follow(stopped.signal);

  return {
    announce: async () => {
      await hooks?.started;
      notify(environment.notifySocket, log, 'READY=1');
      log.info(`The agent of ${settings.host} is ready`);
    },
    stop: async () => {
      notify(environment.notifySocket, log, 'STOPPING=1');
      stopped.abort();
      await hooks?.close();
      await agent.close();
      log.info('stopped');
    },
  };
}
