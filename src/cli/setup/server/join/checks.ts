// The checks that a new node makes on the cluster before it uses up its invitation's secret.
import { once } from 'node:events';
import { connect } from 'node:net';
import type { ClusterStatus } from '../../../../client/client.ts';
import { parseHostPort } from '../../../../config/cluster-file.ts';
import { setupRefusal } from '../../steps.ts';

type Member = ClusterStatus['members'][number];

const CONNECT_MS = 10_000;

/**
 * Returns the cluster's members, except a learner with this name. Such a learner is a leftover of an interrupted join.
 *
 * @throws PoolError if a node with this name cannot join now
 */
export function membersToJoin({ members }: ClusterStatus, name: string): Member[] {
  const others = members.filter(({ node_id, role }) => node_id !== name || role !== 'learner');
  const remedy = (node: Member['node_id']) =>
    `If it is gone for good, run this on another node: ippool cluster remove-node ${node}`;
  if (others.some(({ node_id }) => node_id === name)) {
    throw setupRefusal(`The cluster already has a node ${name}. ${remedy(name)}`);
  }
  const down = others.find(({ responds }) => !responds)?.node_id;
  if (down !== undefined) {
    throw setupRefusal(`No node can join while node ${down} does not respond. Start it. ${remedy(down)}`);
  }
  return others;
}

/**
 * Checks that this machine's etcd may join: its minor version must be that of the oldest member, or the next one. etcd supports two
 * consecutive minor versions in one cluster, and refuses a new member that is older than all the others.
 *
 * @param own the version of this machine's etcd, such as 3.5.16
 * @returns notes for the user
 * @throws PoolError
 */
export function compareEtcd(own: string, members: readonly Pick<Member, 'node_id' | 'version'>[]): string[] {
  const known = members.flatMap(({ node_id, version }) => (version === null ? [] : [{ node_id, version }]));
  const [oldest] = known.sort((a, b) => minorOf(a.version) - minorOf(b.version));
  if (!oldest) throw setupRefusal("The nodes have not reported etcd's version yet. Try again in a few seconds");
  const ahead = minorOf(own) - minorOf(oldest.version);
  const facts = `This machine has etcd ${own}, and node ${oldest.node_id} has ${oldest.version}`;
  const notes = ahead === 0 || ahead === 1 ? checkPatchReleases(own, known) : [];
  if (ahead === 0 || notes.length > 0) return notes;
  if (ahead === 1) return [`${facts}. That works, but upgrade the older one soon.`];
  throw setupRefusal(
    `${facts}, so they cannot form a cluster. Install etcd ${oldest.version.replace(/\.\d+$/, '')} here`,
  );
}

/**
 * Checks the members with etcd 3.5 in a cluster that also has 3.6. Before 3.5.20, etcd does not store a learner's promotion where 3.6 reads
 * it, so 3.6 takes voters for learners or does not start (etcd's issue 19557). Later releases repair such data (issue 20793), and etcd's
 * upgrade guide lists further fixes up to 3.5.26.
 */
function checkPatchReleases(
  own: string,
  members: readonly { node_id: Member['node_id']; version: string }[],
): string[] {
  const all = [
    { name: 'This machine', version: own },
    ...members.map(({ node_id, version }) => ({ name: `Node ${node_id}`, version })),
  ];
  if (!all.some(({ version }) => version.startsWith('3.6.'))) return [];
  const before = (patch: number) => all.find(({ version }) => Number(/^3\.5\.(\d+)/.exec(version)?.[1]) < patch);
  const broken = before(20);
  const old = before(26);
  const upgrade = 'every etcd 3.5 to 3.5.26 or later';
  if (broken) {
    const otherwise = own.startsWith('3.6.') ? ', or install etcd 3.5 here' : '';
    throw setupRefusal(
      `${broken.name} has etcd ${broken.version}, and releases before 3.5.20 do not work beside etcd 3.6. First upgrade ${upgrade}${otherwise}`,
    );
  }
  return old
    ? [`${old.name} has etcd ${old.version}, which has known faults beside etcd 3.6. Upgrade ${upgrade} now.`]
    : [];
}

/** Returns a number that grows by one with each minor version. */
function minorOf(version: string): number {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return major * 1000 + minor;
}

/** Checks that each member's port is reachable. @returns the local address of the connection to the first member @throws PoolError */
export async function reachMembers(
  members: readonly Pick<Member, 'node_id' | 'raft_addr'>[],
): Promise<string | undefined> {
  const addresses = members.map(async ({ node_id, raft_addr }) => {
    const { host = '', port = 0 } = parseHostPort(raft_addr) ?? {};
    const socket = connect(port, host);
    try {
      await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) });
      return socket.localAddress;
    } catch {
      throw setupRefusal(`Cannot reach node ${node_id} at ${raft_addr}. Open TCP port ${port} there for this machine`);
    } finally {
      socket.destroy();
    }
  });
  return (await Promise.all(addresses))[0];
}
