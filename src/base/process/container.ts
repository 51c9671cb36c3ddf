import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { formatAddress } from '../net/address.ts';
import { serviceUrlOf } from '../net/listen-host.ts';

/** The state of a listening socket in /proc/net/tcp. */
const LISTENS = '0A';
/** The flags of a listening socket in /proc/net/unix. */
const ACCEPTS = '00010000';

/**
 * Returns the URL at which this container's ippool listens. It is read from /proc, because the address may come from a flag or a file,
 * while `docker exec` passes on only environment variables. Returns undefined outside a container, where process 1 is another program.
 *
 * @param pid the server's process, or its parent, as with `docker run --init`
 */
export function serverOfContainer(pid = 1): string | undefined {
  try {
    if (!/(?:^|[/\0])ippool\0/.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'))) return undefined;
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
    return serverOfProcesses([String(pid), ...children]);
  } catch {
    return undefined; // not Linux
  }
}

/** Returns the URL of the API among the sockets on which these processes listen. Its scheme is `http` even if the server uses TLS. */
export function serverOfProcesses(pids: readonly string[]): string | undefined {
  const urls = listeningUrls();
  const own = pids.flatMap(socketsOf).flatMap((inode) => urls.get(inode) ?? []);
  // Only the API can have a Unix socket, and the server opens the API's port before the port of the metrics.
  return own.find((url) => url.startsWith('unix:')) ?? own[0];
}

/** The inodes of the sockets of a process, in the order of their file descriptors. */
function socketsOf(pid: string): string[] {
  return descriptorsOf(pid).flatMap((fd) => {
    try {
      return /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/${pid}/fd/${fd}`))?.[1] ?? [];
    } catch {
      return []; // closed meanwhile
    }
  });
}

function descriptorsOf(pid: string): string[] {
  try {
    return readdirSync(`/proc/${pid}/fd`).sort((a, b) => Number(a) - Number(b));
  } catch {
    return []; // the process has ended, or belongs to another user
  }
}

/** The URL of each listening socket, by its inode. */
function listeningUrls(): Map<string, string> {
  const urls = new Map<string, string>();
  // A kernel without IPv6 has no tcp6.
  for (const family of ['tcp', 'tcp6', 'unix'].filter((name) => existsSync(`/proc/net/${name}`))) {
    for (const line of readFileSync(`/proc/net/${family}`, 'utf8').split('\n')) {
      const cells = line.trim().split(/\s+/);
      if (family === 'unix') {
        if (cells[3] === ACCEPTS) urls.set(cells[6] ?? '', `unix:${cells[7] ?? ''}`);
      } else if (cells[3] === LISTENS) {
        const [address = '', port = ''] = cells[1]?.split(':') ?? [];
        urls.set(cells[9] ?? '', serviceUrlOf('http', hostOf(address), Number.parseInt(port, 16)));
      }
    }
  }
  return urls;
}

/** @param hex an address as 32-bit words, in the byte order of the processor */
function hostOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex').swap32(); // assumes a little-endian processor, such as x86-64 or ARM64
  return formatAddress(bytes.length === 4 ? 4 : 6, BigInt(`0x${bytes.toString('hex')}`));
}
