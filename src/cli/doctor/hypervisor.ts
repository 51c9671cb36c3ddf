import { knownServers } from '../../features/hypervisors/agent/nodes.ts';
import {
  type AgentSettings,
  type Binding,
  hypervisorOf,
  readSettings,
} from '../../features/hypervisors/agent/settings.ts';
import { clientOf, clientOfNode } from '../../features/hypervisors/agent/connect.ts';
import { restartDnsmasqCommand } from '../../features/hypervisors/agent/commands.ts';
import { remedyText } from '../../base/remedy.ts';
import { ApiError, type Client, type Network } from '../../client/client.ts';
import { canLearnFrom } from '../../client/known-nodes.ts';
import { readableCount } from '../output/count.ts';
import { type AgentSocketStatus, isOtherRelease, readAgentStatus } from '../setup/agent-status.ts';
import { withholdsHostNames } from '../setup/dnsmasq-config.ts';
import { dnsmasqUnit, isDnsmasqRunning } from '../setup/dnsmasq.ts';
import { currentCidrOf, findNetwork, STICKY_DAYS } from '../setup/networks.ts';
import { Programs } from '../setup/programs.ts';
import { bindingOf, readRecord, type SetupSegment } from '../setup/record.ts';
import { ifPermitted } from '../setup/service.ts';
import { hasSystemd } from '../setup/systemd.ts';
import { refusedTokenProblem, repairOf } from './chain.ts';
import { AGENT_TO_SERVICE, type Diagnosis, offer, ok, problem, unknown, warning } from './diagnosis.ts';
import { checkFilter, checkLeftoverFilter } from './filter.ts';
import { checkFirewallOf } from './firewall/binding.ts';
import { checkGateway } from './gateway.ts';
import { checkChecksums, checkConfinement, checkOffer, diagnosePorts } from './guests.ts';
import { checkKeepDhcp } from './keep-dhcp.ts';
import { checkLibvirt } from './libvirt.ts';
import { agentLogAdvice, checkWatch, silentAgentProblem } from './local-agent.ts';
import { checkOtherServers } from './other-dhcp.ts';
import { checkProxmox } from './proxmox.ts';
import { checkResolver } from './resolver.ts';
import { checkUnit } from './units.ts';

/** How long a node may take to report its health; milliseconds. */
const HEALTH_MS = 4000;

/** Checks each part that a VM's start depends on: the hypervisor, its hooks, the agent, the service, dnsmasq, and the guest's port. */
export async function checkHypervisor(env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  if (process.getuid?.() !== 0)
    return [unknown('Agent', 'checking the hypervisor requires root', 'run ippool doctor as root')];
  let settings: AgentSettings;
  let segments: readonly SetupSegment[];
  try {
    settings = readSettings();
    ({ segments } = readRecord());
  } catch (error) {
    return [problem('Agent', (error as Error).message, 'correct the file')];
  }
  const programs = new Programs(env);
  // This check and that of names take seconds if no server answers, so they run in parallel with the other checks.
  const otherServers = Promise.all(settings.bindings.map((binding) => checkOtherServers(binding, settings)));
  const repair = repairOf(settings);
  const status = await readAgentStatus(settings.socket);
  const service = await checkNodes(settings);
  const isServiceFine = service.every(({ level }) => level !== 'problem');
  const all = isServiceFine
    ? await clientOf(settings)
        .networks.list()
        .catch(() => [])
    : [];
  const networksOf = ({ networks = [], vrf = 'default' }: Binding) =>
    networks.flatMap((cidr) => findNetwork(all, currentCidrOf(all, cidr, vrf), vrf) ?? []);
  const names = Promise.all(
    segments.map((segment) => checkResolver(segment, programs, repair, networksOf(bindingOf(segment)))),
  );
  const dnsmasqs = await checkConfinement(programs, repair);
  for (const binding of settings.bindings) {
    const { libvirt_network, bridge } = binding;
    const unit =
      hasSystemd() &&
      libvirt_network === undefined &&
      bridge !== undefined &&
      (await checkUnit(dnsmasqUnit(bridge, programs), programs));
    const finding = checkDnsmasq(binding, status, repair);
    dnsmasqs.push(
      ...(unit ? [unit] : []),
      finding,
      ...(finding.level === 'ok' ? await checkOffer(binding, programs) : []),
    );
    dnsmasqs.push(...(await checkKeepDhcp(binding, status, programs, repair)));
    const served = status?.agent.bindings.find(({ dnsmasq }) => dnsmasq === binding.dnsmasq);
    if (served && finding.level === 'ok') dnsmasqs.push(...(await checkFirewallOf(served, programs)));
    if (withholdsHostNames(binding)) {
      const what = `${binding.dnsmasq}/ippool.conf is from an earlier release, so guests do not get their host names`;
      const byHand = `add conf-file=${binding.dnsmasq}/tags.conf to it, and run: ${restartDnsmasqCommand(binding) ?? 'systemctl restart dnsmasq'}`;
      const isSetUp = segments.some((segment) => bindingOf(segment).dnsmasq === binding.dnsmasq);
      dnsmasqs.push(warning('dnsmasq', what, isSetUp ? repair : byHand));
    }
  }
  for (const segment of segments) dnsmasqs.push(...(await checkChecksums(segment, programs, repair)));
  for (const binding of settings.bindings)
    for (const network of networksOf(binding)) dnsmasqs.push(...(await checkGateway(binding, network, programs)));
  return [
    ...(await (settings.hypervisor === 'proxmox' ? checkProxmox : checkLibvirt)(settings, programs)),
    checkAgent(settings, status, isServiceFine),
    ...service,
    ...dnsmasqs,
    ...(await otherServers).flat(),
    ...(await names).flat(),
    ...settings.bindings.flatMap((binding) => checkFilter(binding, status, repair)),
    ...(await checkLeftoverFilter(settings.bindings, programs)),
    ...(status ? diagnosePorts(status.agent) : []),
  ];
}

/**
 * @param isServiceFine false if the check of the service has failed; the agent's connection problems would then repeat that finding, so
 * they are left out
 */
function checkAgent(settings: AgentSettings, status: AgentSocketStatus | undefined, isServiceFine: boolean): Diagnosis {
  const about = 'Agent';
  const log = agentLogAdvice();
  if (!status) return silentAgentProblem(settings);
  const { agent, [hypervisorOf(settings)]: watch } = status;
  if (!watch) return problem(about, 'it runs with older settings', repairOf(settings));
  if (isOtherRelease(status))
    return warning(about, 'it still runs another release than the installed one', repairOf(settings));
  if (isServiceFine && agent.problems.length > 0) return problem(about, agent.problems.join('; '), log);
  if (isServiceFine && !agent.is_connected) return problem(about, `it is not connected to ${agent.server}`, log);
  const unwatched = checkWatch(settings, status);
  if (unwatched) return unwatched;
  if (watch.error) return warning(about, watch.error, log);
  return ok(about, `running as the host ${settings.host}; VMs: ${agent.vms}`);
}

/** Checks each node of a cluster. While one works, the failure of another is only a warning. */
async function checkNodes(settings: AgentSettings): Promise<Diagnosis[]> {
  const servers = knownServers(settings);
  if (servers.length === 1) {
    const findings = await checkAccess(settings, servers[0] ?? '');
    return [...findings, ...(findings[0]?.level === 'ok' ? await checkFurtherNodes(settings, servers[0]) : [])];
  }
  const troubles = await Promise.all(servers.map((server) => troubleOf(settings, server)));
  const healthy = servers.filter((_, index) => troubles[index] === undefined);
  const [finding, effect] =
    healthy.length > 0
      ? [warning, 'the agent uses the other nodes']
      : [problem, 'only VMs that this host knows can start'];
  const remedy = `repair the node or correct its address; until then, ${effect}`;
  // All nodes have the same networks, so check the networks on the last healthy node only.
  const accesses = healthy.map((server) =>
    checkAccess(server === healthy.at(-1) ? settings : { ...settings, bindings: [] }, server),
  );
  return [
    ...troubles.flatMap((text) => (text === undefined ? [] : finding(AGENT_TO_SERVICE, text, remedy))),
    ...(await Promise.all(accesses)).flat(),
    ...(await checkFurtherNodes(settings, healthy[0])),
  ];
}

/** Warns of running nodes that the agent cannot add to its list of servers, because this host cannot reach them. */
async function checkFurtherNodes(settings: AgentSettings, server: string | undefined): Promise<Diagnosis[]> {
  if (server === undefined || !canLearnFrom(server)) return [];
  const known = knownServers(settings);
  const { nodes } = await clientOfNode(settings, server)
    .cluster.nodes()
    .catch(() => ({ nodes: [] }));
  const further = nodes.filter(({ is_self, urls }) => !is_self && !urls.some((url) => known.includes(url)));
  const findings = further.map(async ({ name, urls }) => {
    const troubles = await Promise.all(urls.map((url) => troubleOf(settings, url)));
    const [trouble] = troubles;
    if (trouble === undefined || troubles.includes(undefined)) return [];
    const remedy = `let this host reach the service's port on ${name}; until then, the agent cannot switch to that node`;
    return [warning(AGENT_TO_SERVICE, trouble, remedy)];
  });
  return (await Promise.all(findings)).flat();
}

/**
 * Returns why a node cannot serve the agent, or undefined if it can. It calls the health check instead of listing networks, because a node
 * that has lost its store can still list them.
 */
async function troubleOf(settings: AgentSettings, server: string): Promise<string | undefined> {
  try {
    const { status, reason, lost_quorum } = await clientOfNode(settings, server, undefined, HEALTH_MS).health();
    if (lost_quorum) return `${server} has no quorum`;
    return status === 'healthy' ? undefined : `${server}: ${reason ?? status}`;
  } catch (error) {
    return error instanceof ApiError ? `${server}: ${error.message}` : (error as Error).message;
  }
}

/** Checks that the service accepts the agent's own token, and that the agent's networks can be served. */
async function checkAccess(settings: AgentSettings, server: string): Promise<Diagnosis[]> {
  const about = AGENT_TO_SERVICE;
  const { token_file, bindings } = settings;
  try {
    const client = clientOfNode(settings, server);
    const all = await client.networks.list();
    const findings = [ok(about, `${server} accepts it, ${token_file ? `with ${token_file}` : 'without a token'}`)];
    for (const { networks = [], vrf = 'default' } of bindings)
      for (const cidr of networks.map((network) => currentCidrOf(all, network, vrf))) {
        findings.push(await checkNetwork(client, cidr, vrf, repairOf(settings)));
        findings.push(...offerSticky(findNetwork(all, cidr, vrf)));
      }
    return findings;
  } catch (error) {
    if (error instanceof ApiError && error.status === 401) return [refusedTokenProblem(settings, server)];
    const remedy = 'start the service or correct its address; until then, only VMs that this host knows can start';
    return [problem(about, (error as Error).message, remedy)];
  }
}

async function checkNetwork(client: Client, name: string, vrf: string, repair: string): Promise<Diagnosis> {
  const about = 'Addresses';
  try {
    const { id, unique_mac, subnet_length, status } = await client.networks.get(name, { vrf });
    const update = `ippool network update ${id}`;
    if (subnet_length !== undefined)
      return problem(
        about,
        `${name} is not served, because each of its VMs gets its own subnet`,
        `${update} --subnet-length none`,
      );
    if (!unique_mac)
      return problem(about, `${name} is not served, because it allows duplicate MACs`, `${update} --unique-mac`);
    if (status !== 'active')
      return warning(about, `${name} is ${status}: new VMs cannot start`, `${update} --status active`);
    const free = (await ifPermitted(client.networks.stats(id)))?.available_ips;
    if (free === undefined) return ok(about, `${name} is active; ippool stats shows how full it is`);
    if (free === 0)
      return problem(
        about,
        `${name} is full: new VMs cannot start`,
        `delete VMs, or allow more addresses: ${update} --range`,
      );
    // Pools, pins, or a cool-down can keep the free addresses from new VMs.
    const full = (await ifPermitted(client.summary({ vrf })))?.shortages?.full_networks.first;
    const shortage = full?.find(({ network_id }) => network_id === id);
    if (shortage) return problem(about, shortage.problem, remedyText(shortage) ?? 'ippool status');
    return ok(about, `${name} has ${readableCount(free)} free`);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return problem(about, `${name} in the VRF ${vrf}: ${error.message}`, repair);
  }
}

function offerSticky(network: Network | undefined): Diagnosis[] {
  if (network?.sticky_seconds !== 0) return [];
  const what = `in ${network.cidr}, a VM that is removed and defined again gets a new address`;
  return [
    offer(
      'Addresses',
      what,
      `to let it keep its address: ippool network update ${network.id} --sticky ${STICKY_DAYS}d`,
    ),
  ];
}

function checkDnsmasq(binding: Binding, status: AgentSocketStatus | undefined, repair: string): Diagnosis {
  const about = 'dnsmasq';
  const { dnsmasq: folder, libvirt_network, bridge } = binding;
  const name = libvirt_network ?? bridge ?? folder;
  if (!status) return unknown(about, `${name}: only the agent can check it`);
  const served = status.agent.bindings.find(({ dnsmasq }) => dnsmasq === folder);
  if (!served) return problem(about, `${name}: the agent runs with older settings`, repair);
  const { remedy = repair } = served;
  if (served.problem !== null) return problem(about, `${name}: ${served.problem.replace(`. ${remedy}`, '')}`, remedy);
  // Check the process too, because the agent notices a crash of dnsmasq only at its next change or repair.
  if (!isDnsmasqRunning(binding)) return problem(about, `${name}: it is not running`, repair);
  return ok(about, `${name}: it serves ${served.networks.join(' and ')}`);
}
