// `ippool setup server --undo` on a node. cluster.json is removed last, so that a repeated undo continues here.
import { knownServers } from '../../../../features/hypervisors/agent/nodes.ts';
import { serversOf } from '../../../../features/hypervisors/agent/settings.ts';
import { Client, type ClusterStatus } from '../../../../client/client.ts';
import { nodeFetch } from '../../../../client/node-fetch.ts';
import { NODE_REMOVED } from '../../../../base/errors.ts';
import { BACKUP_FOLDER } from '../../../backup/series.ts';
import type { ClusterFile } from '../../../../config/cluster-file.ts';
import type { Context } from '../../../command.ts';
import { otherNodeUrls } from '../../../connect/cluster-node.ts';
import { removeSteps, SETTINGS_FOLDER } from '../../files.ts';
import type { Programs } from '../../programs.ts';
import type { SetupProgress } from '../../progress.ts';
import { readRecord, RECORD_PATH, recordSteps } from '../../record.ts';
import { hasJournal } from '../../service-data.ts';
import { joinPlans, planOf, setupRefusal, type StepPlan } from '../../steps.ts';
import { Admin } from '../admin.ts';
import { backupRemovalSteps } from '../backups.ts';
import {
  ENDPOINT_TIMEOUT_MS,
  isThisService,
  PUBLIC_CA_PATH,
  type ServiceEndpoint,
  serviceEndpointOf,
} from '../endpoint.ts';
import { planRedirection, readAgent } from '../local-agent.ts';
import { loginStep, logoutStep, rootLogin } from '../root-login.ts';
import { ServiceSettings } from '../settings.ts';
import { journalSteps } from './first.ts';
import { copyToJournal } from './move.ts';
import { CLUSTER_PATH, isNode, retirementSteps, setNode, settingsSteps, timedName } from './node.ts';
import { portOf } from './peer-address.ts';
import { becomesReady } from './ready.ts';
import { removalSteps } from './removal.ts';

/** How long a node that has just been started may take to find the others. */
const START_MS = 15_000;

/** The running cluster, as this node sees it. */
interface Cluster {
  readonly status: ClusterStatus;
  readonly admin: Admin;
}

/** Takes this machine out of its cluster, or turns the last node into a single server. Returns the exit code. */
export async function undoNode(
  node: ClusterFile,
  context: Context,
  programs: Programs,
  progress: SetupProgress,
): Promise<number> {
  const settings = new ServiceSettings(programs);
  const endpoint = await serviceEndpointOf(settings.configWith(settings.tlsVariables([])));
  const cluster = isNode() ? await clusterOf(settings, endpoint, context, programs, progress) : undefined;
  const isLast = cluster
    ? cluster.status.members.every(({ node_id, role }) => node_id === node.node_id || role === 'learner')
    : !isNode() && hasJournal(node.data_dir);
  if (isLast) {
    await progress.run(planSingleServer(node, settings));
    return progress.finish(['The service is a single server again. To close it to other hosts, repeat this command.']);
  }
  await progress.run(await planDeparture({ node, cluster, settings, endpoint }, context, programs));
  return progress.finish(['This machine is no longer a node.']);
}

/** Asks the node about its cluster. Returns undefined if the node was already removed, or if it is not ready and the undo is forced. */
async function clusterOf(
  settings: ServiceSettings,
  endpoint: ServiceEndpoint,
  { input, env }: Context,
  programs: Programs,
  progress: SetupProgress,
): Promise<Cluster | undefined> {
  const { unit } = settings;
  const wasRemoved = async () => (await unit.lastMessage()).includes(NODE_REMOVED);
  if (!(await unit.isActive())) {
    if (await wasRemoved()) return undefined;
    if (input.on('dry-run')) {
      throw setupRefusal('Only a running node knows its cluster. First run: systemctl start ippool');
    }
    // Ignore a failure to start, because the checks below explain it.
    const { text, run } = unit.launchStep('Start');
    await progress.run(planOf([{ text, run: () => Promise.allSettled([run()]) }]));
  }
  if (await becomesReady(endpoint, programs, START_MS)) {
    const admin = await Admin.connect(settings, env);
    return { admin, status: await admin.client.cluster.status() };
  }
  if (input.on('force') || (await wasRemoved())) return undefined;
  throw setupRefusal(
    `This node is not ready, so it cannot leave its cluster; see journalctl -u ${unit.name}. Start a majority of the nodes, or pass --force to leave without telling them. If they are lost for good, see docs/guides/host-failure.md`,
  );
}

function planSingleServer(node: ClusterFile, { unit, users }: ServiceSettings): StepPlan {
  const { member } = users;
  const copy = async () => {
    await unit.pauseStep().run();
    try {
      if (member) await copyToJournal(users, member, timedName('unfinished-undo'));
    } catch (error) {
      // Ignore a failure of this start, so that the original error is reported.
      await Promise.allSettled([unit.launchStep('Start').run()]);
      throw error;
    }
    setNode(false);
  };
  const steps = [
    ...(isNode() ? [{ text: `Stop ${unit.name}, and copy the data and its history into a journal`, run: copy }] : []),
    unit.launchStep('Start'),
    ...retirementSteps(node, false),
    ...removeSteps(CLUSTER_PATH),
  ];
  return { steps, notes: [`You can close port ${portOf(node.raft_addr)} in your firewall.`] };
}

interface Departure {
  readonly node: ClusterFile;
  readonly cluster: Cluster | undefined;
  readonly settings: ServiceSettings;
  readonly endpoint: ServiceEndpoint;
}

async function planDeparture(departure: Departure, { env, out }: Context, programs: Programs): Promise<StepPlan> {
  const { node, cluster, settings, endpoint } = departure;
  const { unit, users } = settings;
  const { server, ...record } = readRecord();
  const urls = cluster ? otherNodeUrls(cluster.status) : [];
  const [url] = urls;
  const ca = endpoint.ca();
  const remaining = url === undefined ? undefined : { url, ca: () => ca };
  if (cluster && !remaining) throw setupRefusal('No other node answers. Start them first');

  const login = rootLogin(env);
  const isLocal = login !== undefined && (await isThisService(login.server, users.port));
  const isEmpty = record.segments.length === 0;
  const notes = [
    ...(cluster
      ? []
      : [`If the cluster still lists this node, run on another one: ippool cluster remove-node ${node.node_id}`]),
    ...(cluster?.status.members.length === 3 ? ['Two nodes remain, which stop if either of them fails.'] : []),
    `You can close the ports ${users.port} and ${portOf(node.raft_addr)} in your firewall.`,
    `This machine still has the cluster's data, the key of its CA, and tokens, in ${node.data_dir}, ${BACKUP_FOLDER}, and ${SETTINGS_FOLDER}. Delete them before you give it away.`,
  ];

  return joinPlans(
    planOf(cluster && remaining ? await removalSteps(node, clientAt(remaining, cluster.admin), out) : []),
    planOf(await unit.stopSteps()),
    await planAgent(urls, users.port, programs),
    planOf([
      // A node that has joined the cluster logs out, because its admin token is revoked when the node is removed.
      ...(isLocal && node.join ? [logoutStep(env)] : []),
      ...(isLocal && !node.join && remaining ? [loginStep(remaining, login.token, env)] : []),
      ...(await backupRemovalSteps(server?.has_timer === true, programs)),
      ...journalSteps(node.data_dir),
      ...settingsSteps(),
      ...retirementSteps(node, true),
      ...settings.writeSteps({}, 'Remove the settings of the server'),
      ...removeSteps(PUBLIC_CA_PATH),
      ...(isEmpty ? removeSteps(RECORD_PATH) : recordSteps({ ...record, has_service: false }, 'the change')),
    ]),
    { steps: removeSteps(CLUSTER_PATH), notes },
  );
}

/**
 * Gives this host's agent the URLs of the other nodes, if its settings name this node. If `urls` is empty, the URLs that the agent has
 * learned are used, although those nodes may be off.
 */
async function planAgent(urls: readonly string[], port: number, programs: Programs): Promise<StepPlan> {
  const elsewhere = async (list: readonly string[]) => {
    const isOwn = await Promise.all(list.map((url) => isThisService(url, port)));
    return list.filter((_, index) => !isOwn[index]);
  };
  const agent = readAgent();
  if (!agent || (await elsewhere(serversOf(agent))).length === serversOf(agent).length) return planOf([]);
  const others = urls.length > 0 ? urls : await elsewhere(knownServers(agent));
  if (others.length > 0) return planRedirection(others, programs, { mustConnect: urls.length > 0 });
  const command = `ippool setup ${agent.hypervisor ?? 'libvirt'} --server URL`;
  return { steps: [], notes: [`Give this host's agent the URL of another node: ${command}`] };
}

function clientAt({ url, ca }: ServiceEndpoint, { secret }: Admin): Client {
  const fetch = nodeFetch(undefined, { ca: ca() });
  return new Client({ server: url, token: secret, actor: 'root', fetch, timeout: ENDPOINT_TIMEOUT_MS });
}
