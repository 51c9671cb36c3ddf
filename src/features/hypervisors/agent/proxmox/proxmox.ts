/*
 * This folder connects the agent to Proxmox VE. `cluster.ts` reads each guest's file in /etc/pve as a `VmConfig`, and `guests.ts` turns
 * those that need addresses into a `ProxmoxGuest`. The hookscript calls the routes in this file, and `hook-calls.ts` serves the guest.
 * Proxmox has no events, so `reconciler.ts` polls for all other changes, applies them with `guest-steps.ts`, and serves guests that have no
 * hookscript with `admissions.ts`.
 *
 * `takeovers.ts` lets a node start another node's guest while the service is unreachable. `tag-writer.ts` shows addresses as tags.
 */

import { renderConfig } from '../../guest/render.ts';
import { sleep } from '../../../../base/timing/retry.ts';
import type { Agent } from '../agent.ts';
import { hasNic } from '../hooks/nics.ts';
import { type Handler, serveSocket } from '../hooks/socket.ts';
import { findLocalVms } from '../vm-facts.ts';
import { type ProxmoxCluster, ProxmoxFiles } from './cluster.ts';
import { type BoundNic, guestLabelOf, IGNORE_TAG, isIgnored, isTemplate, type VmConfig } from './config.ts';
import type { ProxmoxGuest, ProxmoxGuests } from './guests.ts';
import { ProxmoxHookCalls } from './hook-calls.ts';
import { ProxmoxReconciler } from './reconciler.ts';
import { unallocatedIps } from './static-addresses.ts';
import { TagWriter } from './tag-writer.ts';

/** The agent polls, because Proxmox has no events, and inotify does not see what other nodes write. */
const POLL_MS = 1000;

interface ProxmoxOptions {
  readonly agent: Agent;
  readonly log: { warn(text: string): void };
  readonly PATH?: string | undefined;
}

/** Answers config/proxmox/hookscript.sh on the agent's socket, and follows the cluster. /etc/pve need not be mounted yet. */
export async function startProxmox({ agent, log, PATH }: ProxmoxOptions): Promise<{ close(): Promise<void> }> {
  const files = new ProxmoxFiles();
  const hooks = new ProxmoxHookCalls(agent, files);
  const reconciler = new ProxmoxReconciler(agent, hooks, files);
  let status = { watching: false, passes: 0, error: null as string | null };

  const reconcile = async (pass: Promise<string[]>) => {
    const outcome = await pass.then(
      (problems) => ({ watching: true, error: problems.join('; ') || null }),
      (error: unknown) => ({ watching: false, error: (error as Error).message }),
    );
    if (outcome.error !== null && outcome.error !== status.error) log.warn(outcome.error);
    status = { ...outcome, passes: status.passes + 1 };
  };

  const find = async (vmid: string) => {
    const cluster = await hooks.guests.read();
    const config = cluster.vms.find((vm) => vm.vmid === vmid);
    if (!config) throw new Error(`The cluster has no VM ${JSON.stringify(vmid)}. Use a VMID from qm list or pct list`);
    return { cluster, config, guest: hooks.guests.of(config, cluster) };
  };

  const settle: Handler = async (vmid) => {
    const { guest } = await find(vmid);
    if (guest) await hooks.settle(guest);
    return '';
  };

  /** Wraps the handler of a command that a user runs, and refuses guests that are not served or not on this node. */
  const command = (
    run: (guest: ProxmoxGuest, cluster: ProxmoxCluster, isOutdated: boolean) => ReturnType<Handler>,
  ): Handler => {
    return async (vmid, { isOutdated }) => {
      const { cluster, config, guest } = await find(vmid);
      if (!guest) throw new Error(`${guestLabelOf(config)} ${whyUnserved(config, hooks.guests)}`);
      if (config.node !== cluster.node) throw new Error(`${guestLabelOf(config)} is on ${config.node}. Run this there`);
      return run(guest, cluster, isOutdated);
    };
  };

  const socket = await serveSocket(agent.settings.socket, {
    'POST /proxmox/pre-start': async (vmid, { isForced }) => {
      const { cluster, guest } = await find(vmid);
      if (!guest) return '';

      // A new VM may need the address or the MAC of one that was destroyed a moment ago.
      if (!agent.vms.get(guest.id)) await reconcile(reconciler.pass());
      // A clone that changes its addresses needs two passes: one replaces its first addresses, and the next ends their holds. Run both
      // now, because once the guest has started, the holds would last until it stops.
      for (let left = 2; left > 0 && isChangingAddresses(agent, hooks.guests, guest); left--) {
        await reconcile(reconciler.pass());
      }

      if (isForced) hooks.force(guest);
      const served = await hooks.preStart(guest, cluster);

      const ips = served?.vm.nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip)) ?? [];
      const warning = served?.warning === undefined ? '' : `ippool: warning: ${served.warning}\n`;
      return `ippool: ${guestLabelOf(guest.config)} has ${ips.join(', ') || 'no address'}\n${warning}`;
    },
    'POST /proxmox/post-start': settle,
    'POST /proxmox/post-stop': settle,
    'POST /proxmox/ipconfig': command(async (guest, cluster, isOutdated) => {
      // Such a hookscript would pass the warnings to `qm set`.
      if (isOutdated) {
        throw new Error('This hookscript is too old. Run ippool setup proxmox, and use the one that it installs');
      }
      const warnings: string[] = [];
      const args = await hooks.ipconfig(guest, cluster, (text) => warnings.push(`warning: ${text}\n`));
      return [...warnings, args].join('');
    }),
    'POST /proxmox/show': command(async ({ id, config }) => {
      if (!agent.vms.get(id)) await reconcile(reconciler.pass());
      const known = agent.vms.get(id);
      if (known?.vm.nics.length) return renderConfig(known.vm, 'env').text;
      throw new Error(`${guestLabelOf(config)} has no address on this node. See: ippool why ${config.vmid}`);
    }),
    'POST /proxmox/force': command((guest) => {
      agent.gate.force(guest.config.vmid, guest.id);
      reconciler.wake();
      return agent.gate.forceText(guest.id, `${guest.config.kind} ${guest.config.vmid}`);
    }),
    'POST /new-hardware': () => agent.gate.acceptHardware(),
    'POST /find': (text) => `${JSON.stringify(findLocalVms(agent, text))}\n`,
    'GET /status': async () => `${JSON.stringify({ agent: await agent.reportedStatus(), proxmox: status })}\n`,
  });

  const stop = new AbortController();
  const tags = new TagWriter({ agent, hooks, files, log, PATH, signal: stop.signal });
  const watch = async (poll: () => Promise<void>) => {
    while (!stop.signal.aborted) {
      await poll();
      await sleep(POLL_MS, stop.signal);
    }
  };
  const watching = [
    watch(() => reconcile(reconciler.poll())),
    // The reconciler reports why /etc/pve cannot be read.
    watch(() => tags.poll().catch(() => undefined)),
  ];
  return {
    async close() {
      stop.abort();
      await Promise.all([socket.close(), ...watching]);
    },
  };
}

/** Whether a stopped guest has just been given other MACs or static addresses, or has holds that no pass has checked yet. */
function isChangingAddresses(agent: Agent, guests: ProxmoxGuests, guest: ProxmoxGuest): boolean {
  const known = agent.vms.get(guest.id);
  if (!agent.isConnected || known?.state !== 'stopped') return false;
  if (known.needsCheck && agent.records.find(guest.id)?.view.held.length) return true;
  const isChanged = (nic: BoundNic) => !hasNic(known.nics, nic) || unallocatedIps(guests, guest, nic).length > 0;
  return agent.settings.all_guests === true && guest.nics.some(isChanged);
}

/** Says why a guest gets no address, and what to do. The text follows the guest's label. */
function whyUnserved(config: VmConfig, guests: ProxmoxGuests): string {
  if (isTemplate(config)) return 'is a template, and gets no address. Clone it first';
  if (isIgnored(config)) return `gets no address. Remove its tag ${IGNORE_TAG}`;
  const [nic] = guests.nicsOf(config.options);
  if (!nic) return 'has no NIC on a bridge or VLAN that ippool serves';
  const networks = guests.networksOf(nic.binding).join(' or ');
  return `asks for no address that ippool serves. Give ${nic.device} ip=dhcp, or a free address${networks && ` in ${networks}`}`;
}
