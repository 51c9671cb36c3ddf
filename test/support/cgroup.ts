import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = existsSync('/sys/fs/cgroup/unified') ? '/sys/fs/cgroup/unified' : '/sys/fs/cgroup';

/** A control group of version 2, below that of this process. It sets no limits. */
export class Cgroup {
  readonly path: string;

  /** @throws Error when this user cannot make one */
  constructor(name: string) {
    const [, own] = /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8')) ?? [];
    const parent = join(ROOT, own ?? '');
    if (own === undefined || !existsSync(join(parent, 'cgroup.procs'))) throw new Error('cgroup v2 is not mounted');
    removeAbandoned(parent);
    this.path = join(parent, `ippool-test-${process.pid}-${name}`);
    mkdirSync(this.path);
  }

  /** Moves a process into the group. Its later children follow. */
  add(pid: number): void {
    writeFileSync(join(this.path, 'cgroup.procs'), String(pid));
  }

  /** The CPU time of all processes that have ever been in the group, or below it. */
  cpuSeconds(): number {
    return Number(/^usage_usec (\d+)$/m.exec(readFileSync(join(this.path, 'cpu.stat'), 'utf8'))?.[1]) / 1e6;
  }

  /** Call it when all its processes have ended. */
  remove(): void {
    removeTree(this.path);
  }
}

/** Removes the groups that a killed runc has left in the hierarchies of version 1. */
export function removeAbandonedV1(): void {
  for (const [, controllers = '', own = ''] of readFileSync('/proc/self/cgroup', 'utf8').matchAll(
    /^\d+:(?:name=)?([^:]+):(.*)$/gm,
  )) {
    const parent = join('/sys/fs/cgroup', controllers, own);
    if (existsSync(parent)) removeAbandoned(parent);
  }
}

/** A process that is killed cannot remove its own groups. */
function removeAbandoned(parent: string): void {
  for (const name of readdirSync(parent)) {
    const [, pid] = /^ippool-test-(\d+)-/.exec(name) ?? [];
    if (pid !== undefined && !existsSync(`/proc/${pid}`)) removeTree(join(parent, name));
  }
}

/** A group that still has a process stays, until a later call finds it abandoned. */
function removeTree(path: string): void {
  try {
    for (const entry of readdirSync(path, { withFileTypes: true })) {
      if (entry.isDirectory()) removeTree(join(path, entry.name));
    }
    rmdirSync(path);
  } catch (error) {
    if (!['EBUSY', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}
