import { existsSync } from 'node:fs';
import { cp, mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memberEndpointOf } from '../../config/cluster-settings.ts';
import type { Config } from '../../config/config.ts';
import type { MemberSettings } from '../../config/member-settings.ts';
import type { Tls } from '../../config/tls.ts';
import { PoolError } from '../../base/errors.ts';
import { folderOf } from '../../features/cluster/etcd-member/arguments.ts';
import { freeLoopbackAddress } from '../../features/cluster/etcd-member/free-address.ts';
import { EtcdMembership } from '../../features/cluster/etcd-member/membership.ts';
import { MemberProcess } from '../../features/cluster/etcd-member/process.ts';
import { flock } from '../../base/process/flock.ts';
import { EtcdClient } from '../../features/cluster/etcd/client.ts';
import { EtcdEngine } from '../../features/cluster/etcd/engine.ts';
import { MINUTE_MS } from '../../base/time-units.ts';
import { etcdTlsOf } from './cluster-node.ts';
import { keepMemberCertificate } from './member-tls.ts';

/** How long a member may take to load its data and to elect itself. */
const START_MINUTES = 5;

/**
 * Gives access to the data of a lost cluster by running one node's etcd member alone. The member runs on a temporary copy, so the
 * node's data folder does not change.
 *
 * @param dir the data folder of the node
 * @param binary path or name of the etcd executable
 * @param work receives the URL of the member
 * @throws PoolError `usage` if the folder has no etcd data; `data_locked` while the member runs; `member_ended`
 */
export async function runLoneMember<T>(dir: string, binary: string, work: (url: string) => Promise<T>): Promise<T> {
  await using lock = await open(requireDatabase(dir));
  if (!(await flock(lock.fd, 0))) {
    throw new PoolError('data_locked', `The etcd member in ${dir} is running; stop its node first`);
  }
  return await runMemberPreview(dir, binary, work);
}

/** As {@link runLoneMember}, but the node may be running. If its member writes meanwhile, the copy may be outdated or unreadable. */
export async function runMemberPreview<T>(dir: string, binary: string, work: (url: string) => Promise<T>): Promise<T> {
  requireDatabase(dir);
  const copy = await mkdtemp(join(tmpdir(), 'ippool-member-'));
  try {
    await cp(join(dir, 'etcd'), join(copy, 'etcd'), { recursive: true, dereference: true });
    return await serve(copy, binary, work);
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}

/** Returns the path of a member's database. @throws PoolError `usage` if it is missing */
function requireDatabase(dir: string): string {
  const database = join(dir, 'etcd/member/snap/db');
  if (existsSync(database)) return database;
  const text = `${dir} is not the data folder of a node with an etcd member: etcd/member/snap/db is missing`;
  throw new PoolError('usage', text, { field: '--node-data' });
}

/**
 * Starts the etcd member of an empty node as the only member of a new cluster; other nodes are added later. After an error, the
 * member's data is removed again.
 *
 * @throws PoolError `data_mismatch` when the node has data; `member_ended`
 */
export async function runNewMember<T>(config: Config, work: () => Promise<T>): Promise<T> {
  const { member } = config;
  if (!member) throw new PoolError('internal', 'no cluster file is configured');
  const folder = folderOf(member);
  if (existsSync(folder)) {
    const text =
      `${folder} exists, so this node already has data. ` +
      'Nothing was changed. Move the folder away, or create another node with ippool cluster init';
    throw new PoolError('data_mismatch', text, { dir: folder });
  }
  const { node_id, raft_addr } = member.file;
  const file = { ...member.file, initial_members: { [node_id]: raft_addr }, join: false };
  const stopRenewals = await keepMemberCertificate(member, () => undefined, Date.now);
  try {
    return await run({ ...member, file }, await etcdTlsOf(config), work);
  } catch (error) {
    await rm(folder, { recursive: true, force: true });
    throw error;
  } finally {
    stopRenewals();
  }
}

async function serve<T>(data_dir: string, binary: string, work: (url: string) => Promise<T>): Promise<T> {
  const [raft_addr, client_addr] = await Promise.all([freeLoopbackAddress(), freeLoopbackAddress()]);
  const place = { raft_addr, client_addr, initial_members: { 1: raft_addr } };
  const file = { node_id: 1, cluster_id: 1, api_addr: '', data_dir, join: false, enable_single_node: true, ...place };
  return run({ file, binary, tls: undefined, isAlone: true }, undefined, work);
}

/** Runs a member until `work` is done. @param tls for connections to the member @param work receives the member's URL */
async function run<T>(settings: MemberSettings, tls: Tls | undefined, work: (url: string) => Promise<T>): Promise<T> {
  const { promise: ended, reject: fatal } = Promise.withResolvers<never>();
  const member = new MemberProcess({ ...settings, fatal, log: () => undefined, clock: () => performance.now() });

  const url = memberEndpointOf(settings);
  const now = () => Date.now();
  const client = new EtcdClient({ endpoints: [url], tls, now });
  const membership = new EtcdMembership({ client, engine: new EtcdEngine(client, ''), tls, now });

  const done = new AbortController();
  const lateText = `The etcd member has not become ready within ${START_MINUTES} minutes`;
  const late = setTimeout(() => fatal(new PoolError('member_ended', lateText)), START_MINUTES * MINUTE_MS);

  const served = async () => {
    await member.start();
    await membership.takesPart(url, () => undefined, done.signal);
    clearTimeout(late);
    return work(url);
  };

  try {
    return await Promise.race([served(), ended]);
  } finally {
    clearTimeout(late);
    done.abort();
    membership.close();
    client.close();
    await member.stop();
  }
}
