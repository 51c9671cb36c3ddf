import { knownServers } from '../../features/hypervisors/agent/nodes.ts';
import {
  type AgentSettings,
  type Binding,
  hypervisorOf,
  readSettings,
  usesHook,
} from '../../features/hypervisors/agent/settings.ts';
import { clientOf, clientOfNode } from '../../features/hypervisors/agent/connect.ts';
import { restartDnsmasqCommand } from '../../features/hypervisors/agent/commands.ts';
import { readHostInterfaces } from '../../base/linux/links.ts';
import { readOwnAddresses } from '../../base/linux/own-addresses.ts';
import { reportedProblem } from '../../api/values/released-sentences.ts';
import { ApiError, type Network } from '../../client/client.ts';
import { canLearnFrom } from '../../client/known-nodes.ts';
import { type AgentSocketStatus, isOtherRelease, readAgentStatus } from '../setup/agent-status.ts';
import { withholdsHostNames } from '../setup/outdated/dnsmasq-config.ts';
import { findPortConflict } from '../setup/dnsmasq-ports.ts';
import { dnsmasqUnit, isDnsmasqRunning } from '../setup/dnsmasq.ts';
import { currentCidrOf, findNetwork } from '../setup/networks.ts';
import { Programs } from '../setup/programs.ts';
import { bindingOf, readRecord, type SetupSegment } from '../setup/record.ts';
import { checkBridge, checkNetworkBridge, refusedTokenProblem, repairOf } from './chain.ts';
import { type CheckList, lazily, REBOOT_MS, RESTART_MS, RECHECK_MS } from './check.ts';
import { AGENT_TO_SERVICE, type Diagnosis, offer, ok, problem, unknown, warning } from './diagnosis.ts';
import { checkFilter, checkLeftoverFilter } from './filter.ts';
import { checkFirewallOf } from './firewall/binding.ts';
import { checkGateway } from './gateway.ts';
import { checkChecksums, checkConfinement, diagnosePorts } from './guests.ts';
import { checkKeepDhcp } from './keep-dhcp.ts';
import { libvirtChecks } from './libvirt.ts';
import { agentLogAdvice, checkWatch, silentAgentProblem } from './local-agent.ts';
import { checkOffer, DHCP } from './offer.ts';
import { checkOtherServers } from './other-dhcp.ts';
import { proxmoxChecks } from './proxmox.ts';
import { checkResolver } from './resolver.ts';
import { unitCheck } from './units.ts';
import { checkUpstreams } from './upstream.ts';
import { checkServedNetwork } from './served-network.ts';

/** How long a node may take to report its health; milliseconds. */
const HEALTH_MS = 4000;

type ServedBinding = AgentSocketStatus['agent']['bindings'][number];

/** Lists a check for each part that a VM's start depends on: the hypervisor, its hooks, the agent, the service, dnsmasq, and the LAN. */
export function hypervisorChecks(env: NodeJS.ProcessEnv): CheckList {
  const only = (finding: Diagnosis): CheckList => ({ agent: { code: 'agent', run: () => [finding] } });
  if (process.getuid?.() !== 0) {
    return only(unknown('Agent', 'checking the hypervisor requires root', 'run ippool doctor as root'));
  }
  try {
    return checksFor(readSettings(), readRecord().segments, new Programs(env));
  } catch (error) {
    return only(problem('Agent', (error as Error).message, 'correct the file'));
  }
}

function checksFor(settings: AgentSettings, segments: readonly SetupSegment[], programs: Programs): CheckList {
  const { bindings } = settings;
  const repair = repairOf(settings);
  const status = lazily(() => readAgentStatus(settings.socket));
  const service = lazily(() => checkNodes(settings));
  const isServiceFine = async () => (await service()).every(({ level }) => level !== 'problem');
  const networks = lazily(async () => clientOf(settings).networks.list());
  const networksOf = async ({ networks: cidrs = [], vrf = 'default' }: Binding) => {
    const all = await networks().catch(() => []);
    return cidrs.flatMap((cidr) => findNetwork(all, currentCidrOf(all, cidr, vrf), vrf) ?? []);
  };
  const isSetUp = ({ dnsmasq }: Binding) => segments.some((segment) => bindingOf(segment).dnsmasq === dnsmasq);

  const each =
    <T>(items: readonly T[], check: (item: T) => Diagnosis[] | Promise<Diagnosis[]>) =>
    async () => {
      const findings: Diagnosis[] = [];
      for (const item of items) findings.push(...(await check(item)));
      return findings;
    };
  /** Checks the bindings whose dnsmasq works. */
  const eachServed = (check: (binding: Binding, served: ServedBinding) => Promise<Diagnosis[]>) =>
    each(bindings, async (binding) => {
      const served = (await status())?.agent.bindings.find(({ dnsmasq }) => dnsmasq === binding.dnsmasq);
      return served && checkDnsmasq(binding, await status(), repair).level === 'ok' ? check(binding, served) : [];
    });
  const withAgent = async (check: (running: AgentSocketStatus) => Promise<Diagnosis> | Diagnosis | undefined) => {
    const running = await status();
    const finding = await (running ? check(running) : silentAgentProblem(settings, programs));
    return finding ? [finding] : [];
  };

  const bridges = bindings.filter(
    ({ libvirt_network, bridge }) => libvirt_network === undefined && bridge !== undefined,
  );
  const firewalls = new Map<ServedBinding, Promise<Diagnosis[]>>();
  const firewallOf = (served: ServedBinding) =>
    firewalls.getOrInsertComputed(served, () => checkFirewallOf(served, programs));
  const links = lazily(() => readHostInterfaces(programs));
  const dhcp = { code: 'hosts_not_in_step', graceMs: RESTART_MS, effect: () => routerRiskOn(bindings) } as const;
  const [platform, hooks] =
    settings.hypervisor === 'proxmox' ? proxmoxChecks(settings, programs) : libvirtChecks(settings, programs, isSetUp);

  return {
    ...platform,
    bridges: {
      ...dhcp,
      run: each(bridges, async (binding) => [checkBridge(binding, await links(), settings, isSetUp(binding))]),
    },
    networkBridges: {
      ...dhcp,
      run: each(
        bindings.filter((binding) => binding.libvirt_network !== undefined && isSetUp(binding)),
        async (binding) => checkNetworkBridge(binding, await links()),
      ),
    },
    ...hooks,
    agent: {
      code: 'agent',
      graceMs: RESTART_MS,
      run: () => withAgent(async (running) => checkAgent(settings, running, await isServiceFine())),
      // The service reports what else the agent knows.
      unattended: () => (usesHook(settings) ? withAgent((running) => checkWatch(settings, running)) : []),
    },
    nodes: { doctorOnly: 'reported', run: service },
    confinement: { doctorOnly: 'advice', run: () => checkConfinement(programs, repair) },
    dnsmasqPorts: { ...dhcp, run: each(segments, (segment) => checkPortConflict(segment, programs, repair)) },
    dnsmasqUnits: {
      ...dhcp,
      ...unitCheck(dhcp.code, () => bridges.map(({ bridge = '' }) => dnsmasqUnit(bridge, programs)), programs),
    },
    dnsmasq: { ...dhcp, run: each(bindings, async (binding) => [checkDnsmasq(binding, await status(), repair)]) },
    offers: {
      doctorOnly: 'writes',
      run: eachServed(async (binding, served) => {
        const isExplained = (await firewallOf(served)).some(({ about }) => about === DHCP);
        return isExplained ? [] : checkOffer(binding, served.networks, programs);
      }),
    },
    keepDhcp: {
      code: 'wrong_lease',
      graceMs: RESTART_MS,
      run: each(bindings, async (binding) => checkKeepDhcp(binding, await status(), programs, repair)),
    },
    // A busy host can delay the test packets, and a firewall may be reloading.
    firewall: {
      code: 'firewall',
      graceMs: RECHECK_MS,
      run: eachServed((_, served) => firewallOf(served)),
    },
    hostNames: {
      doctorOnly: 'advice',
      run: each(bindings, (binding) => checkHostNames(binding, isSetUp(binding) ? repair : undefined)),
    },
    checksums: { doctorOnly: 'advice', run: each(segments, (segment) => checkChecksums(segment, programs, repair)) },
    gateways: {
      code: 'gateway',
      graceMs: REBOOT_MS,
      run: each(bindings, async (binding) =>
        each(await networksOf(binding), (network) => checkGateway(binding, network, programs))(),
      ),
    },
    upstreams: { code: 'dns_fault', ownCode: 'resolver', graceMs: REBOOT_MS, run: each(bindings, checkUpstreams) },
    otherServers: {
      doctorOnly: 'broadcasts',
      run: async () => (await Promise.all(bindings.map((binding) => checkOtherServers(binding, settings)))).flat(),
    },
    names: {
      doctorOnly: 'slow',
      run: each(segments, async (segment) =>
        checkResolver(segment, programs, repair, await networksOf(bindingOf(segment))),
      ),
    },
    filters: {
      code: 'port_filter',
      graceMs: RESTART_MS,
      run: each(bindings, async (binding) => checkFilter(binding, await status(), repair)),
    },
    leftoverFilter: { code: 'port_filter', run: () => checkLeftoverFilter(bindings, programs) },
    guestPorts: {
      doctorOnly: 'reported',
      run: async () => {
        const { agent } = (await status()) ?? {};
        return agent ? diagnosePorts(agent) : [];
      },
    },
  };
}

async function checkPortConflict(segment: SetupSegment, programs: Programs, repair: string): Promise<Diagnosis[]> {
  const conflict = await findPortConflict(segment, programs);
  if (conflict === undefined) return [];
  const { cause, remedy = '' } = reportedProblem(conflict);
  return [problem('dnsmasq', cause, `${remedy}. Then ${repair}`)];
}

/** @param repair undefined if setup has not made the binding */
function checkHostNames(binding: Binding, repair: string | undefined): Diagnosis[] {
  if (!withholdsHostNames(binding)) return [];
  const what = `${binding.dnsmasq}/ippool.conf is from an earlier release, so guests do not get their host names`;
  const byHand = `add conf-file=${binding.dnsmasq}/tags.conf to it, and run: ${restartDnsmasqCommand(binding) ?? 'systemctl restart dnsmasq'}`;
  return [warning('dnsmasq', what, repair ?? byHand)];
}

/**
 * @param isServiceFine false if the check of the service has failed; the agent's connection problems would then repeat that finding, so
 * they are left out
 */
function checkAgent(settings: AgentSettings, status: AgentSocketStatus, isServiceFine: boolean): Diagnosis {
  const about = 'Agent';
  const log = agentLogAdvice();
  const { agent, [hypervisorOf(settings)]: watch } = status;
  if (!watch) return problem(about, 'it runs with older settings', repairOf(settings));
  if (isOtherRelease(status)) {
    return warning(about, 'it still runs another release than the installed one', repairOf(settings));
  }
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
    for (const { networks = [], vrf = 'default' } of bindings) {
      for (const cidr of networks.map((network) => currentCidrOf(all, network, vrf))) {
        findings.push(await checkServedNetwork(client, cidr, vrf, repairOf(settings)));
        findings.push(...offerSticky(findNetwork(all, cidr, vrf)));
      }
    }
    return findings;
  } catch (error) {
    if (error instanceof ApiError && error.status === 401) return [refusedTokenProblem(settings, server)];
    const remedy =
      'start the service, open its port in the firewall, or correct its address; until then, only VMs that this host knows can start';
    return [problem(about, (error as Error).message, remedy)];
  }
}

function offerSticky(network: Network | undefined): Diagnosis[] {
  if (network?.sticky_seconds !== 0) return [];
  const what = `in ${network.cidr}, a VM that is removed and defined again gets a new address`;
  return [offer('Addresses', what, `to let it keep its address: ippool network update ${network.id} --sticky 24h`)];
}

function checkDnsmasq(binding: Binding, status: AgentSocketStatus | undefined, repair: string): Diagnosis {
  const about = 'dnsmasq';
  const { dnsmasq: folder, libvirt_network, bridge } = binding;
  const name = libvirt_network ?? bridge ?? folder;
  if (!status) return unknown(about, `${name}: only the agent can check it`);
  const served = status.agent.bindings.find(({ dnsmasq }) => dnsmasq === folder);
  if (!served) return problem(about, `${name}: the agent runs with older settings`, repair);
  if (served.problem !== null) {
    // Setup starts a stopped dnsmasq. For other faults, the agent knows the remedy.
    const own = isDnsmasqRunning(binding) ? reportedProblem(served.problem).remedy : undefined;
    const remedy = served.remedy ?? own ?? repair;
    return problem(about, `${name}: ${served.problem.replace(`. ${remedy}`, '')}`, remedy);
  }
  // Check the process too, because the agent notices a crash of dnsmasq only at its next change or repair.
  if (!isDnsmasqRunning(binding)) {
    return problem(about, `${name}: it is not running, or has lost its pid file and needs a restart`, repair);
  }
  return ok(about, `${name}: it serves ${served.networks.join(' and ')}`);
}

/** Returns a sentence to append to a fault if the router answers on a bridge with `keep_dhcp`, because dnsmasq cannot. */
function routerRiskOn(bindings: readonly Binding[]): string {
  const addressed = readOwnAddresses().flatMap(({ family, devices }) => (family === 4 ? devices : []));
  const isAnswered = (binding: Binding) => isDnsmasqRunning(binding) && addressed.includes(binding.bridge ?? '');
  const bridges = bindings.filter((binding) => binding.keep_dhcp && !isAnswered(binding)).map(({ bridge }) => bridge);
  return bridges.length === 0
    ? ''
    : `. Meanwhile, guests on ${bridges.join(' and ')} may get other addresses from the router`;
}
