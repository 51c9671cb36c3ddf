/*
 * This folder connects the agent to Proxmox VE. `cluster.ts` reads each guest's file in /etc/pve as a `VmConfig`, and `guests.ts` turns
 * those that need addresses into a `ProxmoxGuest`. The hookscript calls the routes in this file, and `hook-calls.ts` serves the guest.
 * Proxmox has no events, so `reconciler.ts` polls for all other changes, applies them with `guest-steps.ts`, and serves guests that have no
 * hookscript with `admissions.ts`.
 *
 * `takeovers.ts` lets a node start another node's guest while the service is unreachable.
 */

import { renderConfig } from '../../guest/render.ts';
import { sleep } from '../../timing/retry.ts';
import type { Agent } from '../agent.ts';
import { type Handler, serveSocket } from '../hooks/socket.ts';
import { findLocalVms } from '../vm-facts.ts';
import { type ProxmoxCluster, ProxmoxFiles } from './cluster.ts';
import { guestLabelOf, IGNORE_TAG, isIgnored } from './config.ts';
import type { ProxmoxGuest } from './guests.ts';
import { ProxmoxHookCalls } from './hook-calls.ts';
import { ProxmoxReconciler } from './reconciler.ts';

/** The agent polls, because Proxmox has no events, and inotify does not see what other nodes write. */
const POLL_MS = 1000;

interface ProxmoxOptions {
  readonly agent: Agent;
  readonly log: { warn(text: string): void };
}

/** Answers config/proxmox/hookscript.sh on the agent's socket, and follows the cluster. /etc/pve need not be mounted yet. */
export async function startProxmox({ agent, log }: ProxmoxOptions): Promise<{ close(): Promise<void> }> {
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
    run: (guest: ProxmoxGuest, cluster: ProxmoxCluster, hookVersion: number) => ReturnType<Handler>,
  ): Handler => {
    return async (vmid, hookVersion) => {
      const { cluster, config, guest } = await find(vmid);
      if (!guest && isIgnored(config))
        throw new Error(`${guestLabelOf(config)} gets no address. Remove its tag ${IGNORE_TAG}`);
      if (!guest)
        throw new Error(`${guestLabelOf(config)} is a template, or has no NIC on a bridge or VLAN that ippool serves`);
      if (config.node !== cluster.node) throw new Error(`${guestLabelOf(config)} is on ${config.node}. Run this there`);
      return run(guest, cluster, hookVersion);
    };
  };

  const socket = await serveSocket(agent.settings.socket, {
    'POST /proxmox/pre-start': async (vmid, _hookVersion, isForced) => {
      const { cluster, guest } = await find(vmid);
      if (!guest) return '';
      // A new VM may need the address or the MAC of one that was destroyed a moment ago.
      if (!agent.vms.get(guest.id)) await reconcile(reconciler.pass());
      if (isForced) hooks.force(guest);
      const nics = (await hooks.preStart(guest, cluster))?.vm.nics ?? [];
      const ips = nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
      return `ippool: ${guestLabelOf(guest.config)} has ${ips.join(', ') || 'no address'}\n`;
    },
    'POST /proxmox/post-start': settle,
    'POST /proxmox/post-stop': settle,
    'POST /proxmox/ipconfig': command(async (guest, cluster, hookVersion) => {
      const warnings: string[] = [];
      const args = await hooks.ipconfig(guest, cluster, (text) => {
        // The first version of the hookscript passes every line to `qm set`.
        if (hookVersion < 2) log.warn(`VM ${guest.config.vmid}: ${text}`);
        else warnings.push(`warning: ${text}\n`);
      });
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
    'GET /status': () => `${JSON.stringify({ agent: agent.status(), proxmox: status })}\n`,
  });

  const stop = new AbortController();
  const watch = async () => {
    while (!stop.signal.aborted) {
      await reconcile(reconciler.poll());
      await sleep(POLL_MS, stop.signal);
    }
  };
  const watching = watch();
  return {
    async close() {
      stop.abort();
      await Promise.all([socket.close(), watching]);
    },
  };
}
