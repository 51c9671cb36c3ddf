/*
 * A wait protects a site only if `--wait-for` names each host that runs the hook, and each of them has a timer that reads the folder of its
 * starts. The starts and offers of a healthy day show whether that is so. Nothing is stored, so a restart of the server forgets the evidence.
 */
import { HOUR_MS, MINUTE_MS } from '../../base/time-units.ts';
import { foldVm } from '../../base/uuid.ts';
import type { Core } from '../engine/core.ts';
import { type Scope, seesHosts } from '../engine/scope/scope.ts';
import { isOnHost } from '../pool/decide/host.ts';
import type { FactSource } from './facts.ts';
import type { ReceivedList } from './list.ts';

/** Where a hook keeps its responses. */
export interface HookFolder {
  readonly path: string;
  /** The hook ignores the responses of earlier boots. */
  readonly bootId: string;
  /** It is the same under each of the folder's paths. Empty if the host's kernel does not show it. */
  readonly inode: string;
  /** False if the hook saves nothing there, as in a folder that another user has created. */
  readonly isUsable: boolean;
}

/** A host that a recovery would miss or wait for in vain, under the names of the API. */
export interface UnpreparedHost {
  readonly host: string;
  readonly problem: string;
  readonly remedy: string;
}

interface HookStart {
  readonly vmId: string;
  /** The folder of the start, or of the last offer that had the VM. */
  readonly folder: HookFolder;
  /** The number of complete offers in a row that have lacked the VM, because they could not read its response. */
  misses: number;
}

interface NamedHost {
  /** The times of the first and the last start since the host's last complete offer or list. */
  unanswered?: { readonly first: number; readonly last: number } | undefined;
  /** The latest starts by folded ID, the oldest first. Those that were offered stay, or an offer by hand would hide a wrong timer. */
  readonly starts: Map<string, HookStart>;
  /** The last complete offer, and the path of its folder. */
  timer?: { readonly source: FactSource; readonly path: string | undefined };
}

/** How long a timer may take to run after a start. */
const TIMER_MS = 10 * MINUTE_MS;
/** One offer may have been read just before a start saved its response. */
const MIN_MISSES = 2;
const MAX_STARTS = 20;
const MAX_UNNAMED = 20;

export class Preparation {
  readonly #core: Core;
  readonly #named = new Map<string, NamedHost>();
  /** When each host that is not named was heard last, the oldest first. */
  readonly #unnamed = new Map<string, number>();

  /** @param hosts as `--wait-for`; without any, nothing is noted */
  constructor(core: Core, hosts: readonly string[]) {
    this.#core = core;
    for (const host of hosts) this.#named.set(host, { starts: new Map() });
  }

  /** Notes a start by the hook. A hook that does not name its folder is known only by the offer before the start. */
  noteStart(scope: Scope, host: string, started?: Omit<HookStart, 'misses'>): void {
    const named = this.#hear(scope, host);
    if (!named) return;

    const now = this.#core.now();
    const { unanswered } = named;
    named.unanswered = { first: unanswered && this.#isRecent(unanswered.last) ? unanswered.first : now, last: now };
    if (started) rememberStart(named, { ...started, misses: 0 });
  }

  /** Notes a list that has all addresses of its host. */
  noteList({ scope, source }: ReceivedList): void {
    const named = this.#named.get(source.host);
    if (named && seesHosts(scope)) named.unanswered = undefined;
  }

  noteCompleteOffer({ scope, source, ids }: ReceivedList, folder: HookFolder | undefined): void {
    const { host } = source;
    const named = this.#hear(scope, host);
    if (!named) return;
    named.unanswered = undefined;
    named.timer = { source, path: folder?.path };

    for (const [id, start] of named.starts) {
      if (folder && ids.has(id)) named.starts.set(id, { vmId: start.vmId, folder, misses: 0 });
      else if (folder && isOutOfReach(start.folder, folder) && this.#isRecorded(start.vmId, host)) start.misses++;
      else named.starts.delete(id);
    }
  }

  /** Whether an offer is from a named host, and is not outdated. The memory keeps the last offer of each token, but the timer outdates all. */
  isLatest({ host, limits, number }: FactSource): boolean {
    const named = this.#named.get(host);
    const timer = named?.timer?.source;
    return named !== undefined && (!timer || timer.limits === limits || timer.number < number);
  }

  /** It names hosts and VMs, so it is only for a caller who may see the whole site. */
  get unprepared(): UnpreparedHost[] {
    const unnamed = [...this.#unnamed].filter(([, at]) => this.#isRecent(at));
    return [
      ...unnamed.map(([host]) => unnamedProblem(host)),
      ...[...this.#named].flatMap(([host, named]) => this.#problemOf(host, named) ?? []),
    ];
  }

  #problemOf(host: string, { unanswered, starts, timer }: NamedHost): UnpreparedHost | undefined {
    if (unanswered && this.#isRecent(unanswered.last) && this.#core.now() - unanswered.first >= TIMER_MS) {
      return noTimerProblem(host);
    }

    const missed = [...starts.values()].find(({ misses }) => misses >= MIN_MISSES);
    if (!missed || timer?.path === undefined || !this.#isRecent(timer.source.at)) return undefined;
    return missed.folder.isUsable ? otherFolderProblem(host, missed, timer.path) : unusableFolderProblem(host, missed);
  }

  /** Returns the host if it is named, and otherwise notes its name. A tenant can send any host's name, so its word does not count. */
  #hear(scope: Scope, host: string): NamedHost | undefined {
    if (this.#named.size === 0 || !seesHosts(scope)) return undefined;
    const named = this.#named.get(host);
    if (named) return named;

    this.#unnamed.delete(host);
    this.#unnamed.set(host, this.#core.now());
    const [oldest = host] = this.#unnamed.keys();
    if (this.#unnamed.size > MAX_UNNAMED) this.#unnamed.delete(oldest);
    return undefined;
  }

  #isRecorded(vmId: string, host: string): boolean {
    return this.#core.pool.ofVm(vmId).some(({ allocation }) => isOnHost(allocation.attributes, host));
  }

  /** The problems of a host that is off end after this time. */
  #isRecent(at: number): boolean {
    return this.#core.now() - at < HOUR_MS;
  }
}

function rememberStart({ starts }: NamedHost, start: HookStart): void {
  // A VM that starts again in the same folder keeps its misses, or the problem would flap.
  const id = foldVm(start.vmId);
  const former = starts.get(id)?.folder;
  const { path, bootId, isUsable } = start.folder;
  if (former?.path === path && former.bootId === bootId && former.isUsable === isUsable) return;

  starts.delete(id);
  starts.set(id, start);
  if (starts.size <= MAX_STARTS) return;

  const [oldest = id] = [...starts].find(([, { misses }]) => misses === 0) ?? [];
  starts.delete(oldest);
}

/** Whether a timer certainly cannot read what a start has saved. Otherwise, a reboot or `destroy` may have removed the response. */
function isOutOfReach(saved: HookFolder, read: HookFolder): boolean {
  if (saved.bootId !== read.bootId) return false;
  return !saved.isUsable || (saved.path !== read.path && saved.inode !== read.inode);
}

function unnamedProblem(host: string): UnpreparedHost {
  return {
    host,
    problem: `${host} is not in --wait-for, so after a loss, new VMs could get the addresses of its guests`,
    remedy: `Add ${host} to --wait-for, and restart ippool. If only its timer uses that name, give the timer the variables of the starts; this warning then ends in an hour`,
  };
}

function noTimerProblem(host: string): UnpreparedHost {
  return {
    host,
    problem: `${host} has started a VM, but has sent no complete offer since, so after a loss, new VMs would wait for it in vain`,
    remedy: `Run vm-hook.sh offer every minute on ${host}, with the user and the variables of the starts. If it has such a timer, read the timer's log`,
  };
}

function otherFolderProblem(host: string, { vmId, folder }: HookStart, timerPath: string): UnpreparedHost {
  return {
    host,
    problem: `${host} has started ${vmId} with the folder ${folder.path}, but its timer reads ${timerPath}, so after a loss, a new VM could get that VM's address`,
    remedy: `Give the timer the user and the IPPOOL_RUN_DIR of the starts. If you change those of the starts instead, repeat the start of each VM on ${host}`,
  };
}

function unusableFolderProblem(host: string, { vmId, folder }: HookStart): UnpreparedHost {
  return {
    host,
    problem: `${host} has started ${vmId}, but could not use the folder ${folder.path}, so after a loss, a new VM could get that VM's address`,
    remedy: `Run the timer as the user of the starts, give that user the folder and its contents, and repeat the start of each VM on ${host}. The folder must not be a symbolic link`,
  };
}
