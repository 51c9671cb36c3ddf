import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_SETTINGS_FILE } from '../../features/hypervisors/agent/settings.ts';
import { STATE_FILES } from '../../features/hypervisors/agent/state-folder.ts';
import { describeLostQuorum } from '../../base/lost-quorum.ts';
import { type Network, Unreachable } from '../../client/client.ts';
import { readAgentStatus } from './agent-status.ts';
import { agentUnit } from './agent.ts';
import { checksumRemovalSteps, checksumUnit } from './checksums.ts';
import { appArmorRemovalSteps } from './confinement.ts';
import { dnsmasqRemovalSteps, dnsmasqUnit } from './dnsmasq.ts';
import { removeSteps } from './files.ts';
import { filterRemovalSteps } from './filter.ts';
import { planHostRemoval, planRevocation } from './host-registration.ts';
import { JOIN_KEY_PATH } from './join/flags.ts';
import { resolvedRemovalSteps } from './libvirt/resolved.ts';
import { planServiceRemoval } from './local-service.ts';
import { findNetwork, withCurrentCidrs } from './networks.ts';
import { planSegments, type Setup } from './plan.ts';
import { bindingLabelOf, bindingOf, readRecord, recordRemovalSteps, type SetupSegment } from './record.ts';
import { CA_PATH, ifPermitted, type Service, TOKEN_PATH } from './service.ts';
import { joinPlans, planOf, setupRefusal, type SetupStep, type StepPlan } from './steps.ts';
import { hasSystemd } from './systemd.ts';

/**
 * Plans the removal of the selected segment, or of all. If no segment or other binding remains, the hooks and the agent are removed too.
 *
 * @throws PoolError, ApiError
 */
export async function planUndo(setup: Setup): Promise<StepPlan> {
  const { selected, hypervisor, service, programs } = setup;
  const record = readRecord();
  const removed = record.segments.filter((each) => !selected || bindingLabelOf(each) === bindingLabelOf(selected));
  if (selected && removed.length === 0) {
    throw setupRefusal(`Cannot undo ${bindingLabelOf(selected)}: setup has not bound it`);
  }
  // If there is an agent but no record, the user has set up that agent by hand, and it may need the service.
  if (removed.length === 0 && existsSync(DEFAULT_SETTINGS_FILE)) return planOf([]);
  if (removed.length === 0) {
    return joinPlans(
      await planServiceRemoval(programs),
      planOf(removeSteps(JOIN_KEY_PATH)),
      planOf(recordRemovalSteps(record)),
    );
  }

  const segments = record.segments.filter((each) => !removed.includes(each));
  const bindings = service.settings.bindings.filter(
    (each) => !removed.map(bindingLabelOf).includes(bindingLabelOf(each)),
  );

  const disconnections: StepPlan[] = [];
  for (const segment of removed) {
    // For a plain bridge, `planRemoval` only checks that no VM is running, so --force can skip it.
    const isForced = segment.libvirt_network === undefined && setup.input.on('force');
    disconnections.push(planOf(resolvedRemovalSteps(segment)));
    if (!isForced) disconnections.push(await hypervisor.planRemoval(segment));
    if (segment.libvirt_network === undefined) {
      disconnections.push(planOf(await dnsmasqRemovalSteps(segment, programs)));
    }
    disconnections.push(planOf(await checksumRemovalSteps(segment, programs)));
  }
  const folders = planOf(removeSteps(...removed.map((segment) => bindingOf(segment).dnsmasq)));
  const isPartial = bindings.length > 0 || segments.length > 0;
  const networks = (await outageOf(service, setup.input.on('force') && !isPartial)) ?? (await service.networks());

  if (isPartial) {
    if (networks instanceof Unreachable) throw networks;
    const rest = await planSegments(setup, { ...record, segments }, { ...service.settings, bindings }, networks);
    return joinPlans(...disconnections, rest, await planNetworkRemoval(removed, networks, service), folders);
  }

  const inService =
    networks instanceof Unreachable
      ? { steps: [], notes: [`${networks.message}. This host's networks, VMs, and token remain there.`] }
      : joinPlans(
          await planHostRemoval(service),
          await planNetworkRemoval(removed, networks, service),
          await planRevocation(record.has_token, service),
        );
  return joinPlans(
    (await hypervisor.planTags?.(false, false)) ?? planOf([]),
    planOf(hypervisor.hookRemovalSteps()),
    ...disconnections,
    planOf(await agentRemovalSteps(setup)),
    planOf(filterRemovalSteps(service.settings, programs)),
    planOf(hypervisor.stateRemovalSteps?.() ?? []),
    inService,
    await planServiceRemoval(programs),
    planOf(appArmorRemovalSteps()),
    folders,
    planOf(stateRemovalSteps(service.settings.state_dir)),
    planOf(removeSteps(JOIN_KEY_PATH, TOKEN_PATH, CA_PATH, DEFAULT_SETTINGS_FILE)),
    planOf(recordRemovalSteps(record)),
  );
}

/**
 * Treats a cluster that cannot store changes as unreachable. It may still answer reads, so the undo would otherwise fail halfway.
 *
 * @throws PoolError if the cluster has no quorum, and the undo is not forced
 */
async function outageOf({ client }: Service, isForced: boolean): Promise<Unreachable | undefined> {
  const health = await client.health().catch(() => undefined); // the next request reports the failure
  if (!health?.cluster_mode || health.status === 'healthy') return undefined;
  if (isForced) return new Unreachable(client.server, 'the cluster is not ready');
  if (!health.lost_quorum) return undefined;
  throw setupRefusal(
    `${describeLostQuorum(health.lost_quorum)}. To undo this host's whole setup without the cluster, pass only --undo --force`,
  );
}

async function agentRemovalSteps({ service, programs }: Setup): Promise<SetupStep[]> {
  if (!hasSystemd()) {
    const isRunning = (await readAgentStatus(service.settings.socket)) !== undefined;
    return isRunning ? [{ text: 'Stop ippool agent, and remove it from your service manager' }] : [];
  }
  const agent = agentUnit(programs);
  const units = [agent, dnsmasqUnit('', programs), checksumUnit('', programs)];
  return [...(await agent.stopSteps()), ...units.flatMap((unit) => unit.uninstallSteps())];
}

/** Removes only the agent's own files, because the user may have chosen a folder that has other content too. */
function stateRemovalSteps(folder: string): SetupStep[] {
  const run = () => {
    for (const name of Object.values(STATE_FILES)) rmSync(join(folder, name), { recursive: true, force: true });
    if (readdirSync(folder).length === 0) rmdirSync(folder);
  };
  return existsSync(folder) ? [{ text: `Remove the agent's state from ${folder}`, run }] : [];
}

/** Deletes a network only if setup has created it for this host alone, and all its allocations are this host's. */
async function planNetworkRemoval(
  segments: readonly SetupSegment[],
  existing: readonly Network[],
  { client, settings }: Service,
): Promise<StepPlan> {
  const steps: SetupStep[] = [];
  const notes: string[] = [];
  // Test for an admin token by listing the tokens. Setup may have fallen back on the agent's token, which cannot delete networks.
  const isAdmin = (await ifPermitted(client.tokens.list())) !== undefined;

  for (const { networks, created, vrf, is_local } of segments.map((each) => withCurrentCidrs(each, existing))) {
    for (const { cidr } of networks) {
      const network = findNetwork(existing, cidr, vrf);
      if (!network) continue;
      let isOurs = isAdmin && is_local && created.includes(cidr);
      if (isOurs) {
        for await (const { host } of client.allocations.list({ network: network.id })) {
          isOurs &&= host === settings.host;
        }
      }

      const run = async () => {
        await client.networks.update(network.id, { status: 'deprecated' });
        await client.networks.remove(network.id, { force: true });
      };
      if (isOurs) {
        steps.push({ text: `Delete the ippool network ${cidr}; ippool network restore brings it back`, run });
      } else {
        notes.push(
          `The ippool network ${cidr} remains, with its allocations. See: ippool list --network ${network.id}`,
        );
      }
    }
  }
  return { steps, notes };
}
