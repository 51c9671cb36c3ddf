import { isDeepStrictEqual } from 'node:util';
import {
  HOOK_SETTINGS_PATH,
  hookSettings,
  installedHookSettings,
} from '../../../features/hypervisors/agent/hooks/hook-settings.ts';
import {
  type Process,
  type ProxmoxCluster,
  ProxmoxFiles,
} from '../../../features/hypervisors/agent/proxmox/cluster.ts';
import {
  boundNics,
  HOOKSCRIPT,
  IGNORE_TAG,
  isIgnored,
  type VmConfig,
} from '../../../features/hypervisors/agent/proxmox/config.ts';
import { sharedFolderOf } from '../../../features/hypervisors/agent/proxmox/shared-files.ts';
import { vlanInName, type Vlans } from '../../../features/hypervisors/agent/proxmox/vlans.ts';
import type { AgentSettings } from '../../../features/hypervisors/agent/settings.ts';
import type { Network } from '../../../client/client.ts';
import { flagError, type Input } from '../../parse/input.ts';
import { bridgeNotes, bridgeSegment } from '../bridge.ts';
import { isWritten, removeSteps, writeSetupFile, writeSteps } from '../files.ts';
import type { SetupHypervisor } from '../hypervisor.ts';
import { readHostInterfaces, readRoutes } from '../../../base/linux/links.ts';
import type { NewSegment } from '../networks.ts';
import type { Programs } from '../programs.ts';
import { bindingLabelOf, bindingOf, type SetupSegment } from '../record.ts';
import { PROXMOX_HOOK } from '../shipped.ts';
import { setupRefusal, type SetupStep, type StepPlan } from '../steps.ts';
import { switchVlanOf } from '../switch-port.ts';
import { planAddressTags } from './address-tags.ts';
import { existingProxmoxVms } from './existing-vms.ts';
import { vlanOf } from './links.ts';

/** Proxmox VE's part of the setup. */
export class Proxmox implements SetupHypervisor {
  readonly name = 'proxmox';
  readonly cluster: ProxmoxCluster;
  readonly vlans: Vlans;
  /** The path of the hookscript. */
  readonly hook: string;
  readonly #processes: readonly Process[];
  readonly #programs: Programs;
  readonly #servesAll: boolean;

  private constructor(
    programs: Programs,
    { cluster, vlans, processes }: { cluster: ProxmoxCluster; vlans: Vlans; processes: readonly Process[] },
    hook: string,
    servesAll: boolean,
  ) {
    this.#servesAll = servesAll;
    this.#programs = programs;
    this.cluster = cluster;
    this.vlans = vlans;
    this.#processes = processes;
    this.hook = hook;
  }

  /** @param servesAll whether guests need no hookscript @throws PoolError if this is not a working node */
  static async read(programs: Programs, servesAll = false): Promise<Proxmox> {
    for (const program of ['qm', 'pvesm', 'dnsmasq', 'curl', 'ip'] as const) programs.require(program);
    const files = new ProxmoxFiles();
    const cluster = await files.cluster().catch((error: unknown) => {
      throw setupRefusal((error as Error).message);
    });
    const hook = (await programs.run('pvesm', 'path', HOOKSCRIPT)).trim();
    return new Proxmox(programs, { cluster, vlans: files.vlans, processes: await files.processes() }, hook, servesAll);
  }

  get hasCurrentHook(): boolean {
    return isWritten(this.hook, PROXMOX_HOOK, 0o755);
  }

  /** The VMs, containers, and templates of this node. */
  get vms(): VmConfig[] {
    return this.cluster.vms.filter(({ node }) => node === this.cluster.node);
  }

  async newSegment(input: Input, networks: readonly Network[]): Promise<NewSegment> {
    const bridge = input.text('bridge');
    if (bridge === undefined) throw flagError('bridge', 'is missing: pass the bridge of the VMs, such as vmbr0');
    const links = await readHostInterfaces(this.#programs);
    const routes = await readRoutes(this.#programs);
    const vlan = (await switchVlanOf(this.#programs, links, bridge)) ?? vlanOf(links, bridge);
    const servable = links.map((link) => (vlan && link.name === bridge ? { ...link, isBridge: true } : link));
    const hasNft = this.#programs.find('nft') !== undefined;
    const segment = bridgeSegment(bridge, input, { links: servable, routes, networks, hasNft });
    // Omit `vlan` if the bridge's name implies it, because the agent matches a NIC by that name only in a binding without `vlan`.
    return vlan && !isDeepStrictEqual(vlan, vlanInName(bridge)) ? { ...segment, vlan } : segment;
  }

  planSegment(segment: SetupSegment): ReturnType<SetupHypervisor['planSegment']> {
    const note = this.#servesAll
      ? `Every VM and container on ${segment.bridge} gets an address. To leave one out, give it the tag ${IGNORE_TAG}.`
      : `Only guests with the hookscript get addresses. Add --all-guests, or set it on each VM or template: qm set VMID --hookscript ${HOOKSCRIPT}`;
    return Promise.resolve({ steps: [], used: [], notes: bridgeNotes(segment, note) });
  }

  existingVms(segment: SetupSegment): ReturnType<SetupHypervisor['existingVms']> {
    return Promise.resolve(
      existingProxmoxVms(
        { configs: this.vms, processes: this.#processes, vlans: this.vlans, servesAll: this.#servesAll },
        segment,
        this.#programs,
      ),
    );
  }

  planRemoval(segment: SetupSegment): Promise<StepPlan> {
    const running = this.vms.filter((config) => {
      const { vmid, options } = config;
      const isWanted = options.hookscript !== undefined || (this.#servesAll && !isIgnored(config));
      const isServed = isWanted && boundNics(options, [bindingOf(segment)], this.vlans).length > 0;
      return isServed && this.#processes.some((each) => each.vmid === vmid);
    });
    if (running.length === 0) return Promise.resolve({ steps: [], notes: [] });
    const vmids = running.map(({ vmid }) => vmid).join(', ');
    throw setupRefusal(
      `Running VMs would lose their addresses on ${bindingLabelOf(segment)}. Stop or migrate them first: ${vmids}. If another DHCP server serves them again, add --force`,
    );
  }

  planHooks(settings: AgentSettings): StepPlan {
    const { node } = this.cluster;
    // The agent recognizes the other nodes of its cluster by host names of the form NODE or NODE.DOMAIN.
    if (!`${settings.host}.`.startsWith(`${node}.`)) {
      throw flagError(
        'host',
        `must be ${node}, the name of this node, or ${node}.DOMAIN with one domain for the cluster`,
      );
    }
    const install = { text: `Install ${this.hook}`, run: () => writeSetupFile(this.hook, PROXMOX_HOOK, 0o755) };
    const steps = [
      ...writeSteps(HOOK_SETTINGS_PATH, hookSettings(settings, installedHookSettings())),
      ...(this.hasCurrentHook ? [] : [install]),
    ];
    return { steps, notes: [] };
  }

  planTags(wanted: boolean | undefined, isNew: boolean): Promise<StepPlan> {
    return planAddressTags(this.cluster, this.#programs, { wanted, isNew });
  }

  stateRemovalSteps(): SetupStep[] {
    return removeSteps(sharedFolderOf(this.cluster.node));
  }

  /** Removes the hookscript from the guests before deleting its file, because Proxmox refuses to start a VM whose hookscript is missing. */
  hookRemovalSteps(): SetupStep[] {
    const detachments = this.vms
      .filter(({ options }) => options.hookscript === HOOKSCRIPT)
      .map(({ kind, vmid }) => ({
        text: `Remove the hookscript from ${kind} ${vmid}`,
        run: () => this.#programs.run(kind === 'VM' ? 'qm' : 'pct', 'set', vmid, '--delete', 'hookscript'),
      }));
    return [...detachments, ...removeSteps(this.hook, HOOK_SETTINGS_PATH)];
  }
}
