/*
 * This folder makes the service of `ippool setup server` a node of a cluster, with an etcd member of its own. A machine is a node while
 * its settings have a block that names /etc/ippool/cluster.json; this file reads and writes both. Writing or removing the block is the one
 * change that decides whether the journal or etcd holds the data, so every other step can be repeated.
 *
 * first.ts turns a single server into the first node, and joined.ts starts a further node. undo.ts takes a node out of its cluster, and
 * move.ts copies the data in both directions.
 */

import { existsSync, mkdirSync, realpathSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { CA_FOLDER, MEMBER_CERTIFICATE } from '../../../../config/auto-tls.ts';
import { clusterBackend } from '../../../../config/cluster-backend.ts';
import { checkClusterFile, type ClusterFile, nodeIdOf, readClusterFile } from '../../../../config/cluster-file.ts';
import { SUCCESSION_FILE } from '../../../../config/succession.ts';
import { openPortNote } from '../../../doctor/firewall/advice.ts';
import { jsonText, readTextIfExists, removeSteps, SETTINGS_FOLDER, writeSteps } from '../../files.ts';
import { SERVICE_ENV_FILE } from '../../local-service.ts';
import type { Programs } from '../../programs.ts';
import { setupRefusal, type SetupStep } from '../../steps.ts';
import { giveEntryToService } from '../ownership.ts';
import type { ServiceSettings } from '../settings.ts';
import { writeOrRemove } from '../variables.ts';
import { portOf } from './peer-address.ts';

export const CLUSTER_PATH = join(SETTINGS_FOLDER, 'cluster.json');
export const NODE_VARIABLES = { IPAM_CLUSTER_MODE: 'true', IPAM_CONFIG_FILE: CLUSTER_PATH } as const;
const BLOCK = [
  '# Begin of the cluster node. To remove these lines, run ippool setup server --undo.',
  ...Object.entries(NODE_VARIABLES).map(([name, value]) => `${name}=${value}`),
  '# End of the cluster node\n',
].join('\n');
const ANY_BLOCK = /^# Begin of the cluster node\..*\n([^]*?)^# End of the cluster node.*\n?/m;
const OWN_LINE = /^IPAM_(?:CLUSTER_MODE|CONFIG_FILE)=.*\n/;

/** What setup needs to know about a new node. */
export interface NewNode {
  readonly name: string;
  /** The host:port of its etcd member. */
  readonly address: string;
  readonly clusterId: number;
  /** The host:port of each other member, by name. It is empty for the first node. */
  readonly members: Readonly<Record<string, string>>;
}

/** Whether setup has made this machine a node. */
export function isNode(): boolean {
  return ANY_BLOCK.test(readTextIfExists(SERVICE_ENV_FILE) ?? '');
}

/** Whether a folder is the data folder of this machine's node. Only root can read the settings that tell. */
export function isNodeFolder(folder: string): boolean {
  const own = process.getuid?.() === 0 && isNode() ? readNode()?.data_dir : undefined;
  return own !== undefined && [own, folder].every(existsSync) && realpathSync(own) === realpathSync(folder);
}

/** Adds or removes the block. Lines that the user has added inside it stay. */
export function setNode(isOn: boolean): void {
  const others = (readTextIfExists(SERVICE_ENV_FILE) ?? '').replace(ANY_BLOCK, (_, lines: string) =>
    lines.replaceAll(new RegExp(OWN_LINE, 'gm'), ''),
  );
  writeOrRemove(SERVICE_ENV_FILE, isOn ? others.replace(/(?<=[^\n])$/, '\n') + BLOCK : others);
}

/** @throws PoolError if the user's settings rule out a cluster that setup manages */
export function requireClusterable({ users }: ServiceSettings): void {
  const byHand = 'or set up the cluster by hand, as docs/operate/etcd.md describes';
  const backend = isNode() ? undefined : clusterBackend(users);
  if (backend) {
    throw setupRefusal(`The service already keeps its data in ${backend.place}, so it needs no further cluster`);
  }
  if (users.tls?.current.cert) {
    throw setupRefusal(
      `The nodes share the service's own CA, but this service has your certificate. Remove IPPOOL_TLS_CERT and IPPOOL_TLS_KEY from ${SERVICE_ENV_FILE}, ${byHand}`,
    );
  }
  if (users.dnsmasq) {
    throw setupRefusal(
      `A cluster cannot keep a dnsmasq up to date. Let the agent do that (ippool setup libvirt), and remove IPPOOL_DNSMASQ from ${SERVICE_ENV_FILE}`,
    );
  }
}

/** Returns the step that writes cluster.json. @throws PoolError if a node cannot have this name */
export function clusterFileSteps({ name, address, clusterId, members }: NewNode, data: string): SetupStep[] {
  const isFirst = Object.keys(members).length === 0;
  const values = {
    node_id: nodeIdOf(name) ?? name,
    cluster_id: clusterId,
    raft_addr: address,
    data_dir: data,
    join: !isFirst,
    initial_members: members,
    enable_single_node: isFirst,
    tls_auto: true,
  };
  return writeSteps(CLUSTER_PATH, jsonText(checkClusterFile(values, (field) => `The node's ${field}`)));
}

/** Returns cluster.json, which also exists while a setup or an undo is unfinished. @throws PoolError if it is damaged */
export function readNode(): ClusterFile | undefined {
  return existsSync(CLUSTER_PATH) ? readClusterFile(CLUSTER_PATH) : undefined;
}

/** Returns the notes about the address at which the other nodes reach this one. */
export async function peerAdvice(address: string, programs: Programs): Promise<string[]> {
  return [
    await openPortNote(portOf(address), 'the other nodes', programs),
    `The other nodes reach this one at ${address}, so this machine must keep that address.`,
  ];
}

/** Returns the note about the ways in which a cluster differs from a single server. */
export function clusterAdvice(): string {
  return 'A cluster keeps up to 4 GiB of compressed history. Addresses are not allocated in order, and one request can allocate about 5,000 at most. See docs/operate/etcd.md.';
}

/** Returns a name for a subfolder of the data folder, such as `before-cluster-20260131T120000Z`. */
export function timedName(prefix: string): string {
  return `${prefix}-${new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '')}`;
}

/**
 * Returns the steps that retire this machine's stopped node: remove its settings, cluster file, and member certificate, and move its data to
 * a subfolder without deleting it.
 */
export function retireNodeSteps(): SetupStep[] {
  const node = readNode();
  return node ? [...settingsSteps(), ...retirementSteps(node, false), ...removeSteps(CLUSTER_PATH)] : [];
}

/** Returns the step that removes the node's block from the settings. */
export function settingsSteps(): SetupStep[] {
  return isNode() ? [{ text: `Remove the node's settings from ${SERVICE_ENV_FILE}`, run: () => setNode(false) }] : [];
}

/**
 * Returns the step that moves the data of a stopped member aside.
 *
 * @param withCa whether the CA is moved too, so that a service started later on this machine is not trusted by the hosts
 */
export function retirementSteps({ data_dir }: ClusterFile, withCa: boolean): SetupStep[] {
  const subfolder = timedName('former-node');
  const folder = join(data_dir, subfolder);
  const names = ['etcd', 'invitations', ...(withCa ? [CA_FOLDER, SUCCESSION_FILE] : [])].filter((name) =>
    existsSync(join(data_dir, name)),
  );
  const move = () => {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const name of names) renameSync(join(data_dir, name), join(folder, name));
    giveEntryToService(data_dir, subfolder);
  };
  const text = `Move the node's data${withCa ? ' and the CA' : ''} to ${folder}`;
  return [...(names.length > 0 ? [{ text, run: move }] : []), ...removeSteps(join(data_dir, MEMBER_CERTIFICATE))];
}
