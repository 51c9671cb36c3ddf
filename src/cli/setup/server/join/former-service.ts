// Handles the leftovers of an earlier service on a joining machine, such as a trial installation, a replaced server, a removed node, or a
// failed join.
import { X509Certificate } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { ClusterStatus } from '../../../../client/client.ts';
import { CA_CERTIFICATE, CA_FOLDER, CA_KEY, MEMBER_CERTIFICATE } from '../../../../config/auto-tls.ts';
import type { Config } from '../../../../config/config.ts';
import { SUCCESSION_FILE } from '../../../../config/succession.ts';
import { API_URL_FILE } from '../../../../features/cluster/etcd-member/api-url.ts';
import { certificatesIn } from '../../../../base/process/certificates.ts';
import { readTextIfExists, removeSteps } from '../../files.ts';
import type { Programs } from '../../programs.ts';
import { setupRefusal, type SetupStep } from '../../steps.ts';
import { ADMIN_TOKEN_PATH } from '../admin.ts';
import { autoCaOf } from '../endpoint.ts';
import { agentOfLocalService, planRedirection } from '../local-agent.ts';
import { CLUSTER_PATH, readNode, settingsSteps, timedName } from '../node/node.ts';
import { isNodeReady } from '../node/ready.ts';
import { giveToService } from '../ownership.ts';
import type { Goal } from '../plan.ts';

/** The folders to which setup has moved earlier data. */
const SET_ASIDE = /^(?:before|former|unfinished)-/;

/** Refuses a machine whose own service is still needed. @param ca the certificate of the cluster's CA @throws PoolError */
export async function requireNoServiceInUse(goal: Goal, { members }: ClusterStatus, ca: string): Promise<void> {
  const { settings, config, endpoint } = goal;
  const { publicKey } = new X509Certificate(ca);
  const isClusterCa = (pem: string | undefined) => certificatesIn(pem).some((each) => each.publicKey.equals(publicKey));
  const hasClusterCa = isClusterCa(autoCaOf(config));
  const node = readNode();
  const member = node && members.find(({ node_id }) => node_id === node.node_id);
  if (member && member.role !== 'learner' && member.raft_addr === node.raft_addr && hasClusterCa) {
    throw setupRefusal(
      `This machine is already the node ${node.node_id}. To check or repair it, run: ippool setup server`,
    );
  }

  const agent = await agentOfLocalService(settings.users.port);
  if (agent && !isClusterCa(readTextIfExists(agent.ca_file ?? ''))) {
    throw setupRefusal(
      "This host's VMs get their addresses from its own service, whose data the cluster does not have. First let it join the cluster as a hypervisor, with the line from ippool host add",
    );
  }
  if ((await settings.unit.isActive()) && (!hasClusterCa || (await isNodeReady(endpoint)))) {
    throw setupRefusal(
      'This machine runs a service of its own, whose data the cluster would not get. If nothing needs that service, run: systemctl disable --now ippool',
    );
  }
}

/**
 * Returns the steps that stop this machine's earlier service, save its data and its CA in a subfolder, and remove its node settings and
 * cluster file. They delete no data.
 *
 * @param server the URL of a cluster node. If this machine's agent uses only the earlier service, the first steps point it at this URL.
 */
export async function clearingSteps(
  { settings, config }: Goal,
  server: string,
  programs: Programs,
): Promise<SetupStep[]> {
  const { data, autoTls } = config;
  const folder = join(data, timedName('before-join'));
  const names = () => (existsSync(data) ? readdirSync(data).filter((name) => !SET_ASIDE.test(name)) : []);
  const separateCa = autoTls && !autoTls.dir.startsWith(`${data}/`) && existsSync(autoTls.dir) ? [autoTls.dir] : [];
  const move = () => {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    // Keep a copy of these files, because the join overwrites them. They are copied, not renamed, as they may be on another file system.
    for (const path of [ADMIN_TOKEN_PATH, ...separateCa].filter((each) => existsSync(each))) {
      cpSync(path, join(folder, basename(path)), { recursive: true });
    }
    for (const name of names()) renameSync(join(data, name), join(folder, name));
    giveToService(data);
  };
  const hasData = names().length + separateCa.length > 0;
  return [
    ...((await agentOfLocalService(settings.users.port)) ? (await planRedirection([server], programs)).steps : []),
    ...(await settings.unit.stopSteps()),
    ...(hasData ? [{ text: `Move the earlier data in ${data} to ${folder}`, run: move }] : []),
    ...settingsSteps(),
    ...removeSteps(CLUSTER_PATH),
  ];
}

/**
 * Deletes the etcd data, the CA, and the other files of a failed join. The service must be stopped, and {@link clearingSteps} must have run
 * before the join.
 */
export function deleteJoinedData({ data, autoTls }: Pick<Config, 'data' | 'autoTls'>): void {
  const ca = autoTls ? [CA_KEY, CA_CERTIFICATE].map((name) => join(autoTls.dir, name)) : [];
  const own = ['etcd', CA_FOLDER, MEMBER_CERTIFICATE, API_URL_FILE, SUCCESSION_FILE].map((name) => join(data, name));
  for (const path of [...ca, ...own]) rmSync(path, { recursive: true, force: true });
}
