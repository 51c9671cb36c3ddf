import { readTextIfExists } from './files.ts';
import type { Programs } from './programs.ts';

/** A process of this host that listens on a TCP port. */
interface Listener {
  readonly pid: number;
  readonly name: string;
}

/** The port of a server's URL, if that names this host's loopback interface. */
export function loopbackPortOf(server: string): number | undefined {
  const [, port] = /^https?:\/\/(?:127\.0\.0\.1|localhost):(\d+)\/?$/.exec(server) ?? [];
  return port === undefined ? undefined : Number(port);
}

/** Finds the process that listens on a TCP port of 127.0.0.1. Only root can see the processes of other users. */
export async function listenerOn(port: number, programs: Programs): Promise<Listener | undefined> {
  const { stdout } = await programs.attempt(
    'ss',
    '--listening',
    '--tcp',
    '--numeric',
    '--processes',
    `sport = :${port}`,
  );
  const [, name = '', pid] = /\s(?:127\.0\.0\.1|0\.0\.0\.0|\*):\d+\s.*?\(\("(.*?)",pid=(\d+)/.exec(stdout) ?? [];
  return pid === undefined ? undefined : { pid: Number(pid), name };
}

/** Whether a process is an ippool, as opposed to a tunnel or a proxy, and belongs to neither a system service nor a container. */
export function isHandStartedIppool({ pid }: Listener): boolean {
  const isIppool = /(?:\/ippool|\/ipam|dist\/main\.js|src\/bin\.cjs)$/.test(
    readTextIfExists(`/proc/${pid}/cmdline`)
      ?.split('\0')
      .slice(1)
      .find((word) => !word.startsWith('-')) ?? '',
  );
  return (
    isIppool &&
    !/^0::\/(?:system\.slice|machine\.slice|kubepods|docker)/m.test(readTextIfExists(`/proc/${pid}/cgroup`) ?? '')
  );
}
