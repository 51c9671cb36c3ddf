import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { type Diagnosis, ok, problem, unknown, warning } from './diagnosis.ts';
import { isLinux } from '../../base/process/platform.ts';
import { isVersionBefore } from '../../base/process/version.ts';

/** The oldest kernel that Node.js 26 supports. */
const KERNEL = '4.18';
/** A clock that is earlier than this date, which precedes ippool's first release, has never been set. */
const FIRST = Date.UTC(2026, 0, 1);
/** systemd-timesyncd creates this file when it has synchronized the clock. */
const SYNCHRONIZED = '/run/systemd/timesync/synchronized';
/** Names of the processes of other time services. */
const TIME_SERVICES: ReadonlySet<string> = new Set(['chronyd', 'ntpd', 'openntpd', 'ptp4l']);

/**
 * Checks the versions of Node.js and of the kernel.
 *
 * @param oldest the oldest version of Node.js that ippool runs on
 *
 * @param node the running version, such as v26.1.0
 *
 * @param kernel the kernel release, such as 6.1.0-28-amd64
 */
export function checkVersions(oldest: string, node: string, kernel: string): Diagnosis[] {
  const release = kernel.replace(/-.*/, '');
  return [
    checkNode(oldest, node),
    isVersionBefore(release, KERNEL)
      ? warning('Kernel', `${kernel} is too old for current versions of Node.js`, `update it to ${KERNEL} or later`)
      : ok('Kernel', kernel),
  ];
}

function checkNode(oldest: string, node: string): Diagnosis {
  if (isVersionBefore(node.slice(1), oldest)) {
    return problem('Node.js', `${node} is too old`, `install Node.js ${oldest} or later`);
  }
  return ok('Node.js', node);
}

/** @param now milliseconds since 1970 */
export function checkClock(now: number): Diagnosis {
  const text = new Date(now).toISOString();
  const remedy = 'set the clock, for example with a time service such as chrony';
  if (now < FIRST) return problem('Clock', `${text}: it was never set`, `${remedy}: leases expire by this clock`);
  if (existsSync(SYNCHRONIZED)) return ok('Clock', `${text}, synchronized`);
  const service = processes().find((name) => TIME_SERVICES.has(name));
  if (service !== undefined) return ok('Clock', `${text}, kept by ${service}`);
  return unknown(
    'Clock',
    `${text}; no time service was found here`,
    'compare it with another clock: leases expire by this clock',
  );
}

function processes(): string[] {
  if (!isLinux()) return [];
  return readdirSync('/proc').flatMap((pid) => {
    if (!/^\d+$/.test(pid)) return [];
    return readName(`/proc/${pid}/comm`);
  });
}

function readName(path: string): string[] {
  try {
    return [readFileSync(path, 'utf8').trim()];
  } catch {
    return []; // the process has ended
  }
}
