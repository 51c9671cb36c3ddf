/*
 * This folder implements `Hypervisor` for libvirt. A segment is a new NAT network (new-network.ts), an adopted libvirt network
 * (adoption.ts), or a plain bridge. Setup "binds" a libvirt network by editing its XML (network-xml.ts), so that its dnsmasq serves the
 * agent's files instead of libvirt's own DHCP ranges; former-dhcp.ts restores those ranges in an undo. hooks.ts installs the hooks, and
 * `Libvirtd` wraps virsh.
 */

import { restartLibvirtCommand } from '../../../features/hypervisors/agent/commands.ts';
import { isDeepStrictEqual } from 'node:util';
import { shellWord } from '../../../base/shell-quote.ts';
import type { Network } from '../../../client/client.ts';
import { formatCidr } from '../../../base/net/cidr.ts';
import { plural } from '../../../base/plural.ts';
import { parseNetworkXml } from '../../../base/linux/libvirt/definition.ts';
import { flagError, type Input } from '../../parse/input.ts';
import { bridgeNotes, bridgeSegment, guestSettings } from '../bridge.ts';
import { configUpgradeSteps } from '../outdated/dnsmasq-config.ts';
import { isDnsmasqRunning, needsRestart } from '../dnsmasq.ts';
import { readTextIfExists } from '../files.ts';
import type { SetupHypervisor } from '../hypervisor.ts';
import { readHostInterfaces, readRoutes, reattach } from '../../../base/linux/links.ts';
import { readRecentNeighbors } from '../../../base/linux/neighbors.ts';
import type { NewSegment } from '../networks.ts';
import type { Programs } from '../programs.ts';
import { bindingLabelOf, bindingOf, readRecord, type SetupSegment } from '../record.ts';
import { setupRefusal, type SetupStep, type StepPlan } from '../steps.ts';
import { refuseSwitchPort } from '../switch-port.ts';
import { adoptedSegment, macsOn, usedAddresses } from './adoption.ts';
import { existingLibvirtVms } from './existing-vms.ts';
import { hookRemovalSteps, planHooks } from './hooks.ts';
import { Libvirtd, type LibvirtDomain, type LibvirtNetwork } from './libvirtd.ts';
import {
  boundXml,
  includesAgentFiles,
  networkFactsOf,
  newXml,
  optionsOf,
  unboundXml,
  xmlWithDomain,
} from './network-xml.ts';
import { DEFAULT_NAME, newNetworkSegment } from './new-network.ts';

/** libvirt's part of the setup. */
export class LibvirtSetup implements SetupHypervisor {
  readonly name = 'libvirt';
  readonly planHooks: SetupHypervisor['planHooks'] = (settings) => planHooks(settings, this.#programs);
  readonly hookRemovalSteps = hookRemovalSteps;
  readonly #programs: Programs;
  readonly #libvirtd: Libvirtd;

  constructor(programs: Programs) {
    for (const program of ['virsh', 'dnsmasq', 'curl', 'ip'] as const) programs.require(program);
    this.#programs = programs;
    this.#libvirtd = new Libvirtd(programs);
  }

  async newSegment(input: Input, networks: readonly Network[]): Promise<NewSegment> {
    const adopted = input.text('adopt');
    const bridge = input.text('bridge');
    const existing = await this.#libvirtd.networks();
    if (adopted !== undefined) {
      const network = existing.find(({ name }) => name === adopted);
      if (network) return adoptedSegment(network, guestSettings(input));
      const names = existing.map(({ name }) => name).join(', ') || 'none';
      throw flagError('adopt', `${adopted} is not a libvirt network of this host, which has ${names}`);
    }

    const links = await readHostInterfaces(this.#programs);
    const routes = await readRoutes(this.#programs);
    const definitions = existing.map(({ stored }) => parseNetworkXml(stored));

    if (bridge !== undefined) {
      const owner = definitions.find((each) => each.bridge === bridge && each.prefixes.length > 0);
      if (owner) {
        throw flagError('bridge', `${bridge} belongs to a libvirt network: use --adopt ${shellWord(owner.name)}`);
      }
      await refuseSwitchPort(this.#programs, links, bridge);
      const hasNft = this.#programs.find('nft') !== undefined;
      return bridgeSegment(bridge, input, { links, routes, networks, hasNft });
    }

    const name = input.text('name') ?? DEFAULT_NAME;
    if (existing.some((each) => each.name === name)) {
      throw setupRefusal(
        `The libvirt network ${name} exists. Take it over with --adopt ${shellWord(name)}, or choose another --name`,
      );
    }

    const { segments } = readRecord();
    return newNetworkSegment(input, {
      onHost: [
        ...links.flatMap(({ addresses }) => addresses.map(({ cidr }) => formatCidr(cidr))),
        // Ignore /1 routes: a VPN replaces the default route with two of them, which would overlap every subnet.
        ...routes.flatMap(({ to }) => (to && to.prefixLength > 1 ? formatCidr(to) : [])),
        ...definitions.flatMap(({ prefixes }) => prefixes.map(({ cidr }) => cidr)),
        ...segments.flatMap((segment) => segment.networks.map(({ cidr }) => cidr)),
      ],
      inService: networks.flatMap(({ kind, cidr }) => (kind === 'network' ? cidr : [])),
      bridges: [
        ...links.map((link) => link.name),
        ...[...definitions, ...segments].flatMap((each) => each.bridge ?? []),
      ],
    });
  }

  async planSegment(segment: SetupSegment, domain?: string): ReturnType<SetupHypervisor['planSegment']> {
    const { libvirt_network: name, bridge, former_dhcp } = segment;
    if (name === undefined) return { steps: [], used: [], notes: bridgeNotes(segment) };

    const network = await this.#find(name);
    const start = this.#startStep(name);
    const autostart = this.#autostartStep(name);
    if (!network) {
      if (former_dhcp) {
        throw setupRefusal(`The libvirt network ${name} is gone. Forget it with --undo --adopt ${shellWord(name)}`);
      }
      const run = () => this.#libvirtd.define(newXml(segment));
      const define = { text: `Define the libvirt network ${name}, with NAT on the bridge ${bridge}`, run };
      return { steps: [define, start, autostart], used: [], notes: [] };
    }

    const { live, stored, isAutostarted } = network;
    const last = isAutostarted || former_dhcp ? [] : [autostart];
    const isServed = isBound(stored, segment) && isBound(live ?? stored, segment);
    // An adopted network keeps the domain in its XML.
    const isRenamed =
      domain !== undefined && !former_dhcp && [stored, live ?? stored].some((xml) => hasOtherDomain(xml, domain));
    const isCurrent = isServed && !isRenamed && hasOptions(stored, segment) && hasOptions(live ?? stored, segment);
    if (isCurrent && live === undefined) {
      const isUsed = (await this.#vmsOn(segment)).some(({ isRunning }) => isRunning);
      const note = `Running VMs were detached when ${name} stopped. Restart them, or attach them again with: ${restartLibvirtCommand('virtqemud')}`;
      return { steps: [start, ...last], used: [], notes: isUsed ? [note] : [] };
    }

    const upgrades = configUpgradeSteps(bindingOf(segment), stored);
    if (
      isCurrent &&
      upgrades.length === 0 &&
      isDnsmasqRunning(bindingOf(segment)) &&
      !needsRestart(bindingOf(segment))
    ) {
      return { steps: last, used: [], notes: [] };
    }

    const text = `Let ippool serve DHCP in the libvirt network ${name}`;
    const xml = boundXml(isRenamed ? xmlWithDomain(stored, domain) : stored, segment);
    const steps = [...upgrades, await this.#redefineStep(text, network, xml, bridge)];
    steps.push(...(live === undefined ? [start] : []), ...last);
    if (isServed) return { steps, used: [], notes: [] };

    const evidence = {
      // The entries of a network that was bound before stay where they are, as pins.
      hosts: includesAgentFiles(stored, segment) ? [] : parseNetworkXml(live ?? stored).hosts,
      leases: readTextIfExists(bindingOf(segment).leases_file ?? '') ?? '',
      neighbors: await readRecentNeighbors(this.#programs, bridge),
      domains: await this.#libvirtd.domains(),
      now: Date.now() / 1000,
    };
    const { used, notes } = usedAddresses(segment, evidence);
    if (isAutostarted || !former_dhcp) return { steps, used, notes };

    const note = `${name} does not start at boot, so ippool status --check will warn. To change that, run: virsh net-autostart ${shellWord(name)}`;
    return { steps, used, notes: [...notes, note] };
  }

  async planRemoval(segment: SetupSegment): Promise<StepPlan> {
    const { libvirt_network: name, bridge, former_dhcp } = segment;
    const network = name === undefined ? undefined : await this.#find(name);
    if (former_dhcp) {
      if (!network || [network.stored, network.live ?? network.stored].every((xml) => isRestored(xml, segment))) {
        return { steps: [], notes: [] };
      }
      const text = `Give the libvirt network ${network.name} its own DHCP back`;
      return {
        steps: [await this.#redefineStep(text, network, unboundXml(network.stored, segment), bridge)],
        notes: [],
      };
    }

    const users = await this.#vmsOn(segment);
    const names = (domains: typeof users) => domains.map((domain) => domain.name).join(', ');
    const running = users.filter((domain) => domain.isRunning);
    const force = name === undefined ? '. If another DHCP server serves them again, add --force' : '';
    if (running.length > 0) {
      throw setupRefusal(
        `Running VMs would lose their addresses on ${bindingLabelOf(segment)}. Stop them first: ${names(running)}${force}`,
      );
    }

    if (!network) return { steps: [], notes: [] };
    const run = async () => {
      if (network.live !== undefined) await this.#libvirtd.change('net-destroy', network.name);
      if (network.isPersistent) await this.#libvirtd.change('net-undefine', network.name);
    };
    const notes = users.length === 0 ? [] : [`These VMs need another network before they can start: ${names(users)}.`];
    return { steps: [{ text: `Delete the libvirt network ${network.name}`, run }], notes };
  }

  existingVms(segment: SetupSegment): ReturnType<SetupHypervisor['existingVms']> {
    return existingLibvirtVms(this.#libvirtd, segment);
  }

  async #vmsOn(segment: SetupSegment): Promise<LibvirtDomain[]> {
    return (await this.#libvirtd.domains()).filter((domain) => macsOn(segment, domain).length > 0);
  }

  async #find(name: string): Promise<LibvirtNetwork | undefined> {
    return (await this.#libvirtd.networks()).find((network) => network.name === name);
  }

  #startStep(name: string): SetupStep {
    return { text: `Start the libvirt network ${name}`, run: () => this.#libvirtd.change('net-start', name) };
  }

  #autostartStep(name: string): SetupStep {
    const run = () => this.#libvirtd.change('net-autostart', name);
    return { text: `Enable the libvirt network ${name} at boot`, run };
  }

  /**
   * Returns a step that redefines a network and restarts it if it is active, because dnsmasq's options change only at a restart. libvirt
   * then creates a new bridge and leaves the running guests detached, so the step reattaches them. If the network does not start with the
   * new definition, the old one is restored.
   */
  async #redefineStep(
    text: string,
    { name, live, stored }: LibvirtNetwork,
    xml: string,
    bridge: string,
  ): Promise<SetupStep> {
    if (live === undefined) return { text, run: () => this.#libvirtd.define(xml) };

    const readPorts = async () => (await readHostInterfaces(this.#programs)).filter((link) => link.bridge === bridge);
    const run = async () => {
      const ports = await readPorts();
      await this.#libvirtd.define(xml);
      await this.#libvirtd.change('net-destroy', name);
      try {
        await this.#libvirtd.change('net-start', name);
      } catch (error) {
        await this.#libvirtd.define(stored);
        await this.#libvirtd.change('net-start', name).catch((cause: unknown) => {
          throw new Error(
            `${name} is down: it does not start with its old definition either. ${(cause as Error).message}`,
          );
        });
        throw error;
      } finally {
        // A guest may have stopped meanwhile.
        const present = new Set((await readHostInterfaces(this.#programs)).map((link) => link.name));
        for (const port of ports) {
          if (present.has(port.name) && present.has(bridge)) await reattach(this.#programs, port, bridge);
        }
      }
    };

    const { length } = await readPorts();
    const effect = length === 0 ? '' : `, which interrupts ${plural(length, 'running NIC')} for a few seconds`;
    return { text: `${text}, and restart it${effect}`, run };
  }
}

/** Whether a network's XML names another domain. It does not if the user has removed the element. */
function hasOtherDomain(xml: string, domain: string): boolean {
  return (networkFactsOf(xml).domain ?? domain).toLowerCase() !== domain.toLowerCase();
}

function hasOptions(xml: string, segment: SetupSegment): boolean {
  return optionsOf(segment).every((option) => networkFactsOf(xml).options.includes(option));
}

function isRestored(xml: string, segment: SetupSegment): boolean {
  return (
    !includesAgentFiles(xml, segment) &&
    isDeepStrictEqual(networkFactsOf(xml).dhcp, networkFactsOf(unboundXml(xml, segment)).dhcp)
  );
}

function isBound(xml: string, segment: SetupSegment): boolean {
  return includesAgentFiles(xml, segment) && networkFactsOf(xml).ranges.length === 0;
}
