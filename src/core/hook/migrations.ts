/*
 * Data that has gone back may record a VM on the host that it has left since. That host's pending release would then free the address of a
 * running guest. Only the folders of the other hosts can tell, so after a loss, this process remembers their files for VMs that are
 * recorded elsewhere. Until it has seen each folder, it assumes a migration: a leak is better than a shared address.
 */
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { factKeyOf } from '../host-lists/facts.ts';
import { type HostWait, realmOf } from '../host-lists/host-wait.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import { type HostReporter, SITE_REALM } from '../roster/events.ts';
import { type HookFolder, NAME_COST, type SavedFile } from './folder.ts';
import { recordOf } from './records.ts';

export class LostMigrations {
  readonly #core: Core;
  readonly #wait: HostWait;
  /** By realm and host: the last loss when the folder was seen, and the keys of its records on other hosts. */
  readonly #folders = new Map<string, { readonly lostAt: number; readonly strays: ReadonlySet<string> }>();

  constructor(core: Core, wait: HostWait) {
    this.#core = core;
    this.#wait = wait;
  }

  /** Looks at a folder that has all addresses of its host. */
  async note(scope: Scope, folder: HookFolder): Promise<void> {
    const { roster } = this.#wait.site;
    const { host, program } = folder.call;
    const realm = realmOf(scope);
    const lostAt = roster.lostAt(realm);
    if (lostAt === undefined || program !== 'hook' || !roster.find({ name: host, program, realm })) return;

    const strays = new Set<string>();
    const check = ({ address, isOutdated }: SavedFile): void => {
      const record = address && !isOutdated && recordOf(this.#core, scope, address);
      if (record && !isOnHost(record.allocation.attributes, host)) strays.add(factKeyOf(record));
    };
    await new TimeSlicer().each(folder.files, check, NAME_COST);
    this.#folders.set(`${realm} ${host}`, { lostAt, strays });
  }

  /** Whether the guest may have left this host in a migration that the data has lost. */
  mayHaveLeft(scope: Scope, host: string, record: LocatedAllocation): boolean {
    const { roster } = this.#wait.site;
    const own = realmOf(scope);
    if (record.allocation.allocated_at > (roster.lostAt(own) ?? -Infinity)) return false;

    const mayHaveGuest = ({ name, program, realm, status }: HostReporter): boolean => {
      const isRelated = realm === own || [realm, own].includes(SITE_REALM);
      if (name === host || program !== 'hook' || !isRelated) return false;

      const seen = this.#folders.get(`${realm} ${name}`);
      return seen && seen.lostAt === roster.lostAt(realm) ? seen.strays.has(factKeyOf(record)) : status !== 'idle';
    };
    return this.#wait.unheardNames.some((name) => name !== host) || roster.reporters.some(mayHaveGuest);
  }
}
