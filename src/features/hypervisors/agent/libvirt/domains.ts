import {
  type DomainDefinition,
  type NetworkDefinition,
  parseDomain,
  parseNetworkXml,
} from '../../../../base/linux/libvirt/definition.ts';
import { Virsh } from '../../../../base/linux/libvirt/virsh.ts';

/** A domain that is defined or running. */
export interface ListedDomain {
  readonly name: string;
  /** Whether it has a QEMU process, which may be paused or still receiving a migration. */
  readonly isActive: boolean;
}

/** A domain's live and persistent definitions. They differ only while the domain is active. */
export interface Definitions {
  readonly live: DomainDefinition;
  readonly persistent: DomainDefinition;
}

/**
 * Why the guest of an inactive domain has stopped. `managed`: it is in a file that libvirt manages. `saved`: it was saved to a file, which
 * may have been deleted. `unknown`: a restart of libvirtd, or a failed start, has erased the reason.
 */
export type DomainEnding = 'managed' | 'saved' | 'migrated' | 'ended' | 'unknown';

/** A snapshot with the memory of its guest. */
export interface Snapshot {
  readonly name: string;
  readonly created: string;
}

/** A libvirt network, and the bridge that it plugs NICs into. A network of the type macvtap or hostdev has none. */
export type NetworkBridge = Pick<NetworkDefinition, 'name' | 'bridge'>;

/**
 * Queries libvirt about the domains on this host, by UUID. A query may block until a hook has returned, so a hook must never depend on one.
 */
export interface LibvirtDomains {
  /** @throws Error unless the list is complete */
  list(): Promise<ReadonlyMap<string, ListedDomain>>;
  /** Returns the definitions of these domains, except any that cannot be read. */
  definitions(uuids: readonly string[]): Promise<ReadonlyMap<string, Definitions>>;
  /**
   * Returns why the guest of each domain has stopped. It omits unreadable domains and active domains. An active domain with a managed save
   * is included, because that save survives a revert to a snapshot.
   */
  endings(uuids: readonly string[]): Promise<ReadonlyMap<string, DomainEnding>>;
  /** Returns the snapshots with memory of these domains, except any that cannot be read. */
  snapshots(uuids: readonly string[]): Promise<ReadonlyMap<string, readonly Snapshot[]>>;
  /** Returns the live and the persistent definition of each network, except for networks that cannot be read. */
  networks(): Promise<readonly NetworkBridge[]>;
  /** Returns those of the given domains that certainly do not exist. Unlike `list`, it does not wait for the hooks of other domains. */
  missing(uuids: readonly string[]): Promise<string[]>;
  /** Returns those of the given active domains that have no persistent definition. */
  transient(uuids: readonly string[]): Promise<ReadonlySet<string>>;
  /** Returns those of the given active domains whose guest is paused, suspended to memory, or has crashed. */
  paused(uuids: readonly string[]): Promise<ReadonlySet<string>>;
  /** Returns those of the given active domains whose guest has finished starting, or migrating to this host. */
  arrived(uuids: readonly string[]): Promise<ReadonlySet<string>>;
}

const TIMEOUT_MS = 120_000;
/** Matches a row of `virsh list`: the UUID, the ID, and the name. The ID of an inactive domain is negative, or a dash. */
const ROW = /^([0-9a-f-]{36}) (-|-?\d+) (.+)$/s;
/**
 * Matches the state of a domain that has started or arrived. Until then, it is paused with the reason `migrating` or `starting up`. Other
 * paused states count as arrived, except `unknown`, because a guest that was paused on the source stays paused.
 */
const ARRIVED = /^(?:running \(|paused \((?!migrating|starting up|unknown))/;
const ENDINGS: Readonly<Record<string, DomainEnding>> = {
  'shut off (saved)': 'saved',
  'shut off (migrated)': 'migrated',
  'shut off (shutdown)': 'ended',
  'shut off (destroyed)': 'ended',
  'shut off (crashed)': 'ended',
};
/** Matches a row of `virsh snapshot-list`, which has the name, the time, and the state. */
const SNAPSHOT_ROW = /^ *(.*?) +(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d [+-]\d{4}) +\S+ *$/;

export function virshDomains(uri: string, PATH: string | undefined, signal: AbortSignal): LibvirtDomains {
  const virsh = new Virsh(uri, {
    environment: { PATH },
    call: async (operation, outer, send) => {
      const attempt = new AbortController();
      const abort = () => attempt.abort(new Error(`virsh ${operation} has not finished`));
      const timer = setTimeout(abort, TIMEOUT_MS);
      outer.addEventListener('abort', abort);
      try {
        outer.throwIfAborted();
        return await send(attempt.signal);
      } finally {
        clearTimeout(timer);
        outer.removeEventListener('abort', abort);
      }
    },
  });

  const each = async (command: string, uuids: readonly string[]) => (await virsh.each(command, uuids, signal)).outputs;
  // A failure prints nothing, just like a domain without snapshots, so bisect the list to find the domain that has failed.
  const snapshots = async (uuids: readonly string[]): Promise<Map<string, Snapshot[]>> => {
    const { outputs, isPartial } = await virsh.each('snapshot-list --active', uuids, signal);
    if (!isPartial) return new Map([...outputs].map(([uuid, output]) => [uuid, parseSnapshots(output)]));
    if (uuids.length <= 1) return new Map();
    const half = uuids.length >> 1;
    return new Map([...(await snapshots(uuids.slice(0, half))), ...(await snapshots(uuids.slice(half)))]);
  };

  return {
    list: async () => parseDomainList((await virsh.run('list', 'list --all --uuid --id --name', signal)).stdout),

    async definitions(uuids) {
      const live = await each('dumpxml', uuids);
      const persistent = await each('dumpxml --inactive', uuids);
      const definitions = new Map<string, Definitions>();
      for (const uuid of uuids) {
        const first = live.get(uuid);
        const second = persistent.get(uuid);
        if (first && second) definitions.set(uuid, { live: parseDomain(first), persistent: parseDomain(second) });
      }
      return definitions;
    },

    async endings(uuids) {
      const endings = new Map<string, DomainEnding>();
      if (uuids.length === 0) return endings;
      const states = await each('domstate --reason', uuids);
      const managed = await virsh.uuids('list', signal, '--all --with-managed-save');
      for (const [uuid, state] of states) {
        if (managed.includes(uuid)) endings.set(uuid, 'managed');
        else if (state.startsWith('shut off')) endings.set(uuid, ENDINGS[state] ?? 'unknown');
      }
      return endings;
    },

    snapshots,

    async networks() {
      const uuids = await virsh.uuids('net-list', signal);
      const dumps = [await each('net-dumpxml', uuids), await each('net-dumpxml --inactive', uuids)];
      return uuids.flatMap((uuid) => {
        const texts = dumps.map((dump) => dump.get(uuid) ?? '');
        return texts.includes('') ? [] : texts.map(parseNetworkXml);
      });
    },

    async missing(uuids) {
      // virsh prints the same error for a missing domain as for any other failed lookup. So `hostname` runs last to test the connection: if
      // that has broken, the command fails or prints further errors, and no domain counts as missing.
      const script = [...uuids.map((uuid) => `domname ${uuid}`), 'hostname'].join('; ');
      const lines = linesOf((await virsh.run('domname', script, signal)).stderr);
      const missing = uuids.filter((uuid) => lines.includes(`error: failed to get domain '${uuid}'`));
      return missing.length === lines.length ? missing : [];
    },

    async transient(uuids) {
      const all = new Set(uuids.length === 0 ? [] : await virsh.uuids('list', signal, '--transient'));
      return new Set(uuids.filter((uuid) => all.has(uuid)));
    },

    async paused(uuids) {
      const running = new Set(uuids.length === 0 ? [] : await virsh.uuids('list', signal, '--state-running'));
      return new Set(uuids.filter((uuid) => !running.has(uuid)));
    },

    async arrived(uuids) {
      const states = await each('domstate --reason', uuids);
      return new Set(uuids.filter((uuid) => ARRIVED.test(states.get(uuid) ?? '')));
    },
  };
}

/** A line that is not understood counts as a snapshot, because skipping it could free an address. */
export function parseSnapshots(output: string): Snapshot[] {
  return linesOf(output).map((line) => {
    const [, name = line.trim(), time] = SNAPSHOT_ROW.exec(line) ?? [];
    // Convert the time to a timestamp, because virsh prints the local time, and the host's time zone may change.
    return { name, created: time === undefined ? '' : String(Date.parse(time)) };
  });
}

/** @throws Error for a line that is not understood: skipping it would make a domain look deleted */
export function parseDomainList(output: string): Map<string, ListedDomain> {
  return new Map(
    linesOf(output).map((line) => {
      const [, uuid, id = '', name = ''] = ROW.exec(line) ?? [];
      if (uuid === undefined) throw new Error(`virsh list printed an unexpected line: ${JSON.stringify(line)}`);
      return [uuid, { name, isActive: !id.startsWith('-') }];
    }),
  );
}

function linesOf(text: string): string[] {
  return text.split('\n').filter((line) => line !== '');
}
