/*
 * This folder implements `ippool setup`. Setup first inspects the host and builds a `StepPlan` (steps.ts), which lists only the
 * `SetupStep`s that are still needed. `SetupProgress` then runs them, or only prints them in a dry run. So repeating the command repairs a
 * host, or continues a setup that has failed.
 *
 * A `SetupSegment` (record.ts) is a bridge whose VMs get their addresses from ippool; it becomes a binding in the agent's settings. plan.ts
 * assembles the steps for all segments, and undo.ts and upgrade.ts plan their removal and upgrade. libvirt/ and proxmox/ implement
 * `SetupHypervisor`, adoption/ lets existing VMs keep their addresses, join/ joins a remote service, server/ opens this host's service to
 * other hosts, and outdated/ recognizes and converts what earlier releases have installed.
 */

import { hypervisorOf } from '../../features/hypervisors/agent/settings.ts';
import { ApiError } from '../../client/errors.ts';
import { ProviderError } from '../../base/provider-error.ts';
import type { Context } from '../command.ts';
import { refuseOldService } from '../connect/connection.ts';
import { Adoption } from './adoption/adoption.ts';
import { seLinuxChanges } from './confinement.ts';
import { reportFirewall } from './firewall.ts';
import type { SetupHypervisor } from './hypervisor.ts';
import { routerLinesOf } from './domain.ts';
import { joinOf } from './join/flags.ts';
import { inheritsAllGuests } from './join/inherit.ts';
import { resolvedNotes } from './libvirt/resolved.ts';
import { planWrapperUpdate } from './libvirt/wrapper.ts';
import { movedLoginSteps } from './moved-login.ts';
import { offerFinder, refuseOverlap, watchForOtherServers } from './other-dhcp.ts';
import { planSetup, type Setup } from './plan.ts';
import { Programs } from './programs.ts';
import { SetupProgress } from './progress.ts';
import { bindingLabelOf, readRecord, type SetupSegment } from './record.ts';
import { withOwnServer } from './server/defaults.ts';
import { Service } from './service.ts';
import { planOf, setupRefusal } from './steps.ts';
import { planUndo } from './undo.ts';
import { planUpgrade } from './upgrade.ts';

const ROUTER_ADVICE =
  "To reach VMs by name from the LAN, add these lines to your router's dnsmasq. If the LAN has search domains, list them first in the last line, as in domain-search,lan,…";

/** Sets up a hypervisor, or undoes that, and prints each step. Returns the exit code. */
export async function runSetup(
  context: Context,
  selected: Setup['selected'],
  open: (programs: Programs, allGuests: boolean) => SetupHypervisor | Promise<SetupHypervisor>,
): Promise<number> {
  requireRoot();
  const { input, env, out } = await withOwnServer(context);
  const programs = new Programs(env);
  const service = new Service(input, env, await joinOf(input, env));
  const allGuests =
    input.on('all-guests') ||
    service.settings.all_guests === true ||
    inheritsAllGuests({ input, others: service.join?.others ?? [], former: service.settings });
  const hypervisor = await open(programs, allGuests);
  const adoption = Adoption.onThisHost(context, hypervisor, programs);
  const setup = { input, selected, programs, service, hypervisor, adoption, allGuests, findOffers: offerFinder() };

  for (const node of await setup.service.chooseNode()) {
    out.warn(`The node ${node} is unreachable or not ready: start it, or correct --server or --cacert`);
  }
  const former = hypervisorOf(setup.service.settings);
  if (former !== setup.hypervisor.name && readRecord().segments.length > 0) {
    throw setupRefusal(`This host has been set up for ${former}. Undo that first, with: ippool setup ${former} --undo`);
  }

  try {
    return await carryOut(setup, context);
  } catch (error) {
    if (error instanceof ProviderError) throw setupRefusal(`${error.message}. Check that the hypervisor is running`);
    if (error instanceof ApiError && error.status === 401) {
      throw setupRefusal(
        `${error.message}. Set IPPOOL_TOKEN to an admin token, or pass this host's token with --token-file, or a new secret from ippool host add with --join`,
      );
    }
    throw error;
  }
}

/** Moves this host to the installed version, and prints each step. Returns the exit code. */
export async function runUpgrade(context: Context): Promise<number> {
  requireRoot();
  const progress = new SetupProgress(context);
  const programs = new Programs(context.env);
  await progress.run(await planUpgrade(programs));
  // This plan asks the service for its version, so a local service must have restarted by now.
  await progress.run(await planWrapperUpdate(programs));
  return progress.finish([]);
}

export function requireRoot(): void {
  if (process.getuid?.() !== 0) throw setupRefusal('Setup reads and changes system files. Run it as root');
}

async function carryOut(setup: Setup, context: Context): Promise<number> {
  const { input, out } = context;
  const progress = new SetupProgress(context);
  if (input.on('undo')) {
    const plan = await planUndo(setup);
    await progress.run(plan);
    return progress.finish(plan.steps.length > 0 ? ['The setup has been undone.'] : []);
  }

  // Setup upgrades a local service itself. If a remote one does not answer, the next request says so.
  const { isRemote, client } = setup.service;
  if (isRemote) refuseOldService((await client.health().catch(() => undefined))?.version);

  for (const { reason, commands } of await seLinuxChanges(setup.programs)) {
    out.warn(`SELinux is enforcing: ${reason}. This should help, but is untested: ${commands}`);
  }
  let plan = await planSetup(setup);
  if (setup.service.isLoginRefused) {
    out.warn(
      `The service does not accept root's login, so setup uses the agent's token. To log in again, run: ippool login ${setup.service.client.server}`,
    );
  }

  // Refuse a new bridge whose range overlaps the pool of the DHCP server that stays. On a bridge that is already served, a refusal would
  // only prevent its repair. With --leases, ippool is taking over from that server, so the overlap is intended. Both get a warning later.
  const served = readRecord().segments.map(bindingLabelOf);
  const isTakeover = input.flags.leases !== undefined;
  for (const segment of plan.segments) {
    if (!segment.keep_dhcp || isTakeover || served.includes(bindingLabelOf(segment))) continue;
    await refuseOverlap(segment, await setup.findOffers(segment), setup.service.client);
  }

  // If nothing needs to change, skip even the notes of `plan.first`: scripts recognize that case by the first line of the output.
  if (plan.first.steps.length + plan.steps.length > 0) await progress.run(plan.first);
  if (plan.first.steps.length > 0 && !input.on('dry-run')) plan = await planSetup(setup);
  await progress.run(planOf(movedLoginSteps(setup.service, context.env)));

  const changed = plan.steps.length > 0 ? plan.segments : [];
  const searches = changed.map((segment) =>
    watchForOtherServers(segment, setup.findOffers(segment), setup.hypervisor.name, setup.service.client),
  );
  await progress.run(plan);
  for (const { notes, warnings } of await Promise.all(searches.map((finish) => finish()))) {
    progress.note(notes);
    for (const text of warnings) out.warn(text);
  }
  if (plan.steps.length > 0 && !input.on('dry-run')) {
    for (const segment of plan.segments) {
      progress.note(await resolvedNotes(segment, setup.programs, plan.named.includes(segment)));
    }
  }

  const firewall = await reportFirewall(plan, setup);
  if (plan.steps.length > 0) progress.note(firewall.notes);

  const lines = (await Promise.all(plan.named.map((segment) => routerLinesOf(segment, setup.programs)))).flat();
  const summary = [...plan.segments.map(summaryOf), ...(lines.length > 0 ? [ROUTER_ADVICE, ...lines] : [])];
  const fields = { vms: setup.adoption.rows, ...(lines.length > 0 && { router_lines: lines }) };
  const code = await progress.finish(summary, fields);

  // These come last, because the summary would otherwise suggest that all is well.
  for (const text of firewall.warnings) out.warn(text);
  return code;
}

function summaryOf(segment: SetupSegment): string {
  return `VMs on ${bindingLabelOf(segment)} get their addresses from ${segment.networks.map(({ cidr }) => cidr).join(' and ')}.`;
}
