import { type BigIntStats, readFileSync } from 'node:fs';
import { lstat, readdir, readFile, realpath, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { shellWord } from '../../base/shell-quote.ts';
import { type Diagnosis, ok, problem, unknown, warning } from './diagnosis.ts';
import { isLinux } from '../../base/process/platform.ts';

const ABOUT = 'Data folder';
const OTHERS_WRITE = 0o022n;
const OTHERS_READ = 0o044n;
const OTHERS_USE = OTHERS_READ | OTHERS_WRITE;
const GROUP = 0o070n;
const SETGID = 0o2000n;
const STICKY = 0o1000n;
/** File systems on which locks or syncs do not work as documented, by the number in statfs(2). */
const REMOTE: ReadonlyMap<number, string> = new Map([
  [0x6969, 'NFS'],
  [0x517b, 'SMB'],
  [0xff534d42, 'CIFS'],
  [0xfe534d42, 'SMB 2'],
  [0x01021997, '9p'],
  [0x65735546, 'FUSE'],
  [0x00c36400, 'Ceph'],
]);
const TMPFS = 0x01021994;

/** Checks who can read or change the data, and whether the file system supports locks and durable writes. */
export async function checkFolder(dir: string, env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  let path: string;
  let own: BigIntStats;
  try {
    path = await realpath(dir); // systemd makes /var/lib/ippool a link to a folder that only root can enter
    own = await stat(path, { bigint: true });
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') {
      return [unknown(ABOUT, `${dir} does not exist`, 'pass the folder that the service uses with --data')];
    }
    return [unknown(ABOUT, `${dir} cannot be read (${code})`, 'run ippool doctor as its owner, or as root')];
  }
  if (!own.isDirectory()) return [problem(ABOUT, `${dir} is not a folder`, 'pass a folder with --data')];

  const isInPod = env.KUBERNETES_SERVICE_HOST !== undefined;
  const isOpened = isInPod && hasFsGroup(own);
  // In a pod, doctor runs as the server's user, who may not own the folder. Root may only be visiting, if the folder is private or its
  // owner has made the lock.
  const lock = await stat(join(path, 'LOCK'), { bigint: true }).catch(() => undefined);
  const isVisitor = process.getuid?.() === 0 && ((own.mode & OTHERS_USE) === 0n || lock?.uid === own.uid);
  const owner =
    isInPod && !isVisitor ? { uid: BigInt(process.getuid?.() ?? 0), gid: BigInt(process.getgid?.() ?? 0) } : own;
  const findings = [
    ...(isOpened ? [] : await checkPlace(path, own, owner)),
    ...(await checkFiles(path, isOpened ? { forbidden: OTHERS_USE & ~GROUP } : { forbidden: OTHERS_USE, owner })),
    ...(await checkFileSystem(path)),
  ];
  if (findings.length > 0) return findings;
  return [ok(ABOUT, isOpened ? `${dir}, whose permissions Kubernetes sets` : `${dir}, which only its owner can read`)];
}

/**
 * Whether Kubernetes has opened a folder and its files to the pod's `fsGroup`. The server needs that access, and the users of other pods
 * cannot reach such a volume. A hostPath volume gets no such treatment.
 */
function hasFsGroup({ mode, gid }: BigIntStats): boolean {
  return (mode & SETGID) > 0n && process.getgroups?.().includes(Number(gid)) === true;
}

/** Checks the permissions of the folder and of its parent, because a user who can write to a folder can replace everything in it. */
async function checkPlace(path: string, { mode, uid }: BigIntStats, owner: Owner): Promise<Diagnosis[]> {
  const findings: Diagnosis[] = [];
  const close =
    uid === owner.uid
      ? `chmod 700 ${path}`
      : `set the pod's fsGroup; for a hostPath volume, give the folder to user ${owner.uid} on its machine, and then mode 700`;
  if ((mode & OTHERS_WRITE) > 0n) {
    findings.push(problem(ABOUT, `other users can change ${path}`, close));
  } else if ((mode & OTHERS_READ) > 0n) {
    findings.push(warning(ABOUT, `other users can read ${path}`, close));
  }
  const parent = dirname(path);
  const above = await stat(parent, { bigint: true }).catch(() => undefined);
  if (above && (above.mode & OTHERS_WRITE) > 0n && (above.mode & STICKY) === 0n) {
    const remedy = `chmod go-w ${shellWord(parent)}, or move the data`;
    findings.push(problem(ABOUT, `other users can replace ${path}, because they can change ${parent}`, remedy));
  }
  return findings;
}

type Owner = Pick<BigIntStats, 'uid' | 'gid'>;

interface FileRules {
  /** The permission bits that no file may have. */
  readonly forbidden: bigint;
  /** Who must own each file; by default anyone. */
  readonly owner?: Owner;
}

async function checkFiles(path: string, { forbidden, owner }: FileRules): Promise<Diagnosis[]> {
  const findings: Diagnosis[] = [];
  const names = await readdir(path).catch(() => undefined);
  if (!names) {
    return [unknown(ABOUT, `the files in ${path} cannot be listed`, 'run ippool doctor as its owner, or as root')];
  }

  for (const name of names) {
    const file = join(path, name);
    const found = await lstat(file, { bigint: true }).catch(() => undefined); // a compaction may have deleted it
    if (!found) continue;
    if (found.isSymbolicLink()) {
      findings.push(
        problem(
          ABOUT,
          `${file} is a symbolic link, which ippool never makes`,
          'find out who made it, and replace it with the file',
        ),
      );
    } else if (owner && found.uid !== owner.uid) {
      findings.push(
        warning(
          ABOUT,
          `${file} does not belong to the service's user`,
          `chown -R ${owner.uid}:${owner.gid} ${shellWord(path)}`,
        ),
      );
    } else if (found.isFile() && (found.mode & forbidden) > 0n) {
      findings.push(warning(ABOUT, `other users may read or change ${file}`, `chmod 600 ${file}`));
    }
  }
  return findings;
}

async function checkFileSystem(path: string): Promise<Diagnosis[]> {
  const { type } = await statfs(path);
  const remote = REMOTE.get(type);
  if (remote !== undefined) {
    const what = `${path} is on ${remote}, where locks and syncs may not work`;
    return [problem(ABOUT, what, 'move it to a local disk: two servers could use it at once')];
  }
  if (type !== TMPFS) return [];
  return [warning(ABOUT, `${path} is in memory (tmpfs): a restart of the machine deletes it`, 'move it to a disk')];
}

/** Returns the PID of the process that has locked a data folder: 0 if the PID cannot be read, and undefined if no lock is visible. */
export async function processUsing(dir: string): Promise<number | undefined> {
  const path = join(dir, 'LOCK');
  const lock = await stat(path).catch(() => undefined);
  if (!lock || !isLinux()) return undefined;
  // A line of /proc/locks looks like `1: FLOCK  ADVISORY  WRITE 4711 fe:01:393221 0 EOF`. Its PID belongs to flock(1), which has exited, so
  // the server's PID is read from the LOCK file instead.
  const locks = readFileSync('/proc/locks', 'utf8').split('\n');
  if (!locks.some((line) => line.includes(' FLOCK ') && line.includes(`:${lock.ino} `))) return undefined;
  return readFile(path, 'utf8').then(
    (text) => Number(text.split('\n')[0]),
    () => 0,
  );
}
