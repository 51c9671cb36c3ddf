/*
 * A host that was declared dead can return with VMs whose addresses the pool has given to others, above all after a recovery. The service
 * no longer knows those addresses, so only the agent can tell the operator. No decision depends on this list.
 */
import { Mutex } from 'async-mutex';
import { isAboutLoss } from '../../../api/values/host-problems.ts';
import type { HostProblem } from '../../../api/values/problem-details.ts';
import type { DhcpEntry } from '../../../api/schemas/hosts.ts';
import type { TextLog } from '../../../base/text-log.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { competes } from './entries.ts';
import { addressesInUse, isProtected } from './memory.ts';
import { includes, isGuarded, isLive, type VmRecord } from './record.ts';
import type { AgentFolder, LostAddress } from './state-folder.ts';

/** How long a loss is reported after its last change, once no guest uses the address. */
const REPORTED_MS = DAY_MS;
/** How long a loss is remembered for a VM that has not started since. */
const KEPT_MS = 365 * DAY_MS;

interface LostAddressesOptions {
  readonly host: string;
  readonly folder: AgentFolder;
  readonly log: TextLog;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** Logs and reports each VM that has lost an address without a hold, with its old and its new address. */
export class LostAddresses {
  readonly #options: LostAddressesOptions;
  readonly #writing = new Mutex();
  #all: readonly LostAddress[];

  constructor(options: LostAddressesOptions) {
    this.#options = options;
    this.#all = options.folder.readLost() ?? [];
  }

  /**
   * Returns the problems of VMs for a report, each once: the lost addresses that are still in use, the other problems, and recent losses.
   *
   * @param room the maximum number of problems
   * @param others the other problems of VMs
   */
  problems(room: number, others: readonly HostProblem[] = []): HostProblem[] {
    const { host, now } = this.#options;
    const inUse = this.#all.filter(({ isInUse }) => isInUse);
    const recent = this.#all.filter(({ isInUse, at }) => !isInUse && now() - at < REPORTED_MS);
    const isRepeated = (problem: HostProblem) => inUse.some(({ id, ip }) => problem.vm_id === id && problem.ip === ip);
    const rest = others.filter((problem) => !isRepeated(problem));
    const all = [...inUse.map(describe), ...rest, ...recent.map(describe)];
    if (all.length <= room || all.length === rest.length) return all;
    const shown = all.slice(0, Math.max(0, room - 1));
    const omitted = all.slice(shown.length).filter(isAboutLoss);
    const text = `Further VMs have lost addresses: ${omitted.length}. See journalctl -u ippool-agent on ${host}`;
    return omitted.length === 0 ? all : [...shown, { kind: 'further_losses', text }];
  }

  /** Notes that a VM has given up an entry. @param record the VM's record without that entry */
  add(record: VmRecord, { vrf, ip, mac }: DhcpEntry): void {
    const { id, hostname } = record;
    if (this.#all.some((each) => each.id === id && includes([each], { vrf, ip }))) return;
    this.#replace(undefined, {
      id,
      hostname,
      vrf,
      ip,
      mac,
      at: this.#options.now(),
      ...outcomeOf({ vrf, ip, mac }, record),
    });
  }

  /** Follows a change of a record. */
  update(before: VmRecord | undefined, record: VmRecord): void {
    // A start can replace an address before the reconciler has tried to register it again.
    if (before && before.state !== 'unknown') {
      for (const entry of before.dhcp) {
        if (isReplaced(entry, record) && !includes(before.view.held, entry)) this.add(record, entry);
      }
    }

    for (const loss of this.#all.filter(({ id }) => id === record.id)) {
      const { isInUse, replacement = loss.replacement } = outcomeOf(loss, record);
      if (record.state === 'deleted' || includes(record.view.dhcp, loss)) {
        this.#replace(loss, undefined);
      } else if ((isOpen(loss) || isInUse) && (isInUse !== loss.isInUse || replacement !== loss.replacement)) {
        this.#replace(loss, { ...loss, isInUse, replacement, at: this.#options.now() });
      }
    }
  }

  /** Notes the guests that have stopped while the list was not saved, as under an older release. Their reports would never end. */
  catchUp(recordOf: (id: string) => VmRecord): void {
    for (const { id, isInUse } of this.#all) if (isInUse) this.update(undefined, recordOf(id));
  }

  /** Resolves when no write is under way. */
  idle(): Promise<void> {
    return this.#writing.waitForUnlock();
  }

  #replace(former: LostAddress | undefined, loss: LostAddress | undefined): void {
    const { folder, log, now } = this.#options;
    const isKept = (each: LostAddress) => now() - each.at < (isOpen(each) ? KEPT_MS : REPORTED_MS);
    this.#all = [...(loss ? [loss] : []), ...this.#all.filter((each) => each !== former && isKept(each))];
    if (loss) log.warn(textOf(loss));
    this.#writing
      .runExclusive(() => folder.writeLost(this.#all))
      .catch((error: unknown) => log.warn((error as Error).message));
  }
}

function isOpen({ isInUse, replacement }: LostAddress): boolean {
  return isInUse || replacement === undefined;
}

function isReplaced(entry: DhcpEntry, record: VmRecord): boolean {
  if (!isGuarded(entry) || includes(record.dhcp, entry) || isProtected(record, entry)) return false;
  return record.dhcp.some((other) => competes(other, entry) && other.network === entry.network);
}

function outcomeOf(
  lost: Pick<LostAddress, 'vrf' | 'ip' | 'mac'>,
  record: VmRecord,
): Pick<LostAddress, 'isInUse' | 'replacement'> {
  return {
    isInUse: isLive(record) && includes(addressesInUse(record), lost),
    replacement: record.view.dhcp.find((entry) => competes(entry, lost))?.ip,
  };
}

function describe(loss: LostAddress): HostProblem {
  const { id, hostname, ip, isInUse } = loss;
  const kind = isInUse ? 'lost_address' : 'changed_address';
  return { kind, vm_id: id, ...(hostname !== undefined && { hostname }), ip, text: textOf(loss) };
}

function textOf({ id, hostname, ip, isInUse, replacement }: LostAddress): string {
  const vm = hostname === undefined ? id : `${id} (${hostname})`;
  const start = `VM ${vm} has lost the address ${ip}, which may belong to another VM now`;
  if (isInUse) {
    return `${start}, but its guest may still use it. Stop and start the VM, so that it gets ${replacement ?? 'a new address'}`;
  }
  if (replacement === undefined) return `${start}. It gets a new address at its next start`;
  return `${start}, and has ${replacement} instead. Update everything that refers to the old address`;
}
