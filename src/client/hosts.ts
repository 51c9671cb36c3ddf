import type { ForcedStartConflicts, ForcedStartReport } from '../api/schemas/forced-starts.ts';
import type { GuestReport } from '../api/schemas/guests.ts';
import type {
  Host,
  HostFeedMessage,
  HostReport,
  HostVm,
  HostVmChange,
  HostVmRequest,
  RegisteredHost,
} from '../api/schemas/hosts.ts';
import type { Hypervisor, Resumption } from '../api/schemas/hypervisors.ts';
import type { JoinRequest, JoinSecretRequest, NewJoinSecret, OtherHosts } from '../api/schemas/joining.ts';
import type { SightingChecks, SightingReport } from '../api/schemas/sightings.ts';
import { NOTE_HEADER } from '../api/values/notes.ts';
import { ApiError, Unreachable } from './errors.ts';
import type { FetchResponse } from './fetch.ts';
import type { Transport } from './transport.ts';

/** A feed that is silent for this many milliseconds counts as broken. The service sends a line at least every 15 s. */
const SILENCE_MS = 45_000;

/** What an agent tells the service about itself, in the headers of most requests. */
export interface AgentIdentity {
  readonly version: string;
  /** The identifiers of the hardware, each as `KIND:HASH`. The list is empty if the machine has none. */
  readonly machine: readonly string[];
  readonly keeper?: NoteKeeper;
}

/** Keeps the service's notes, with which an agent proves that the service's data is lost or old. */
export interface NoteKeeper {
  readonly notes: readonly string[];
  /** Takes the note of a response, in place of those that its request has sent. The call waits for it. */
  replace(sent: readonly string[], note: string): Promise<void>;
}

interface Transient {
  /** Whether the VM ran without a definition. If another host defines it, that host gets the VM with its addresses. */
  readonly isTransient?: boolean | undefined;
}

/** Lets the service order a change of a VM relative to the VM's starts and moves. */
interface Ordered {
  /** The epoch that the caller has seen last. The service refuses the change if the VM has started or moved since. */
  readonly epoch?: number | undefined;
}

interface DeclareOptions extends Ordered {
  /** Milliseconds to wait for the response, instead of the client's `timeout`. */
  readonly timeout?: number | undefined;
}

interface ReportOptions {
  /** False leaves `holds` out of the response. The list is costly for a host that confirms thousands of holds, a few at a time. */
  readonly listHolds?: boolean;
}

/** Hypervisors. The methods after {@link remove} are those of the agent. */
export class HostsClient {
  readonly #transport: Transport;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #keeper: NoteKeeper | undefined;

  constructor(transport: Transport, identity?: AgentIdentity) {
    this.#transport = transport;
    this.#keeper = identity?.keeper;
    // These are sent as headers, because not every request has a body.
    this.#headers = {
      ...(identity && { 'X-Agent-Version': identity.version }),
      ...(identity?.machine.length ? { 'X-Machine': identity.machine.join(' ') } : {}),
    };
  }

  /** A client whose requests identify an agent. */
  as(identity: AgentIdentity): HostsClient {
    return new HostsClient(this.#transport, identity);
  }

  /** Lists the hosts that run an agent. */
  list(): Promise<Host[]> {
    return this.#transport.json('GET /api/v1/hosts');
  }

  /** Lists all hosts, with or without an agent. */
  listAll(): Promise<Hypervisor[]> {
    return this.#transport.json('GET /api/v1/hypervisors');
  }

  /** Ends the wait after a loss, for one host or for all. A new VM may then get an address that a guest on such a host still uses. */
  resume(host?: string): Promise<Resumption> {
    return this.#transport.json('POST /api/v1/resume', { query: { host } });
  }

  get(host: string): Promise<Host> {
    return this.#transport.json('GET /api/v1/hosts/{host}', { params: { host } });
  }

  /** Creates the secret for `ippool setup --join`. It is valid for an hour, and replaces the host's earlier one. */
  add(host: string, request: JoinSecretRequest = {}): Promise<NewJoinSecret> {
    return this.#transport.json('POST /api/v1/hosts/{host}/join-secret', { params: { host }, body: request });
  }

  async revokeJoinSecret(host: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/hosts/{host}/join-secret', { params: { host } });
  }

  /** For setup: the settings of the other hosts in the networks of the join secret. */
  othersOf(host: string): Promise<OtherHosts> {
    return this.#transport.json('GET /api/v1/hosts/{host}/join', { params: { host } });
  }

  /** For setup: claims the join secret for this machine, and creates the host's token. */
  async join(host: string, request: JoinRequest, { dryRun }: { readonly dryRun?: boolean } = {}): Promise<void> {
    await this.#transport.json('POST /api/v1/hosts/{host}/join', {
      params: { host },
      query: { dry_run: dryRun },
      body: request,
      headers: this.#headers,
    });
  }

  /**
   * Retires a host, with or without an agent: it is no longer awaited, the addresses that are held for it become free, and other hosts can
   * take its VMs. Make sure first that the host is off.
   */
  declareDead(host: string, { force }: { readonly force?: boolean | undefined } = {}): Promise<Host> {
    return this.#transport.json('POST /api/v1/hosts/{host}/declare-dead', { params: { host }, query: { force } });
  }

  /** Accepts the machine that is being refused under the name of a host. Make sure first that the previous machine is off. */
  replace(host: string, { force }: { readonly force?: boolean | undefined } = {}): Promise<Host> {
    return this.#transport.json('POST /api/v1/hosts/{host}/replace', { params: { host }, query: { force } });
  }

  /** Takes a dead host off the list. */
  async remove(host: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/hosts/{host}', { params: { host } });
  }

  /**
   * Sends a host's report. If the service refuses it as stale, it is sent again with the epoch from that refusal. A host that was declared
   * dead is accepted again only with this second request, which proves that the first one was not merely delayed.
   */
  async report(host: string, report: HostReport, { listHolds = true }: ReportOptions = {}): Promise<RegisteredHost> {
    const send = (order?: Ordered): Promise<RegisteredHost> =>
      this.#noted('bindings', (onHeaders) =>
        this.#transport.json('PUT /api/v1/hosts/{host}', {
          params: { host },
          body: report,
          onHeaders,
          headers: { ...this.#headersOf(order), ...(!listHolds && { 'X-List-Holds': 'false' }) },
        }),
      );
    try {
      return await send();
    } catch (error) {
      const epoch = currentEpochOf(error);
      if (epoch === undefined) throw error;
      return send({ epoch });
    }
  }

  reportSightings(host: string, report: SightingReport): Promise<SightingChecks> {
    return this.#transport.json('POST /api/v1/hosts/{host}/sightings', {
      params: { host },
      body: report,
      headers: this.#headers,
    });
  }

  async reportGuests(host: string, report: GuestReport): Promise<void> {
    await this.#transport.json('POST /api/v1/hosts/{host}/guests', {
      params: { host },
      body: report,
      headers: this.#headers,
    });
  }

  reportForcedStart(host: string, report: ForcedStartReport): Promise<ForcedStartConflicts> {
    return this.#transport.json('POST /api/v1/hosts/{host}/forced-starts', {
      params: { host },
      body: report,
      headers: this.#headers,
    });
  }

  /** Yields the host's VMs and the names of its networks, and then their changes. When it ends, report and open it again. */
  async *feed(host: string, signal?: AbortSignal): AsyncGenerator<HostFeedMessage, void> {
    const feed = this.#transport.lines('GET /api/v1/hosts/{host}/feed', {
      params: { host },
      signal,
      timeout: SILENCE_MS,
    });
    for await (const lines of feed) yield* lines;
  }

  /**
   * As {@link feed}, without the blocks of names that have one of these digests. If a proxy refuses that request, all names arrive,
   * and no message has `stale`.
   */
  async *resumeFeed(
    host: string,
    known: readonly string[],
    signal?: AbortSignal,
  ): AsyncGenerator<HostFeedMessage, void> {
    const call = { params: { host }, body: { known }, signal, timeout: SILENCE_MS };
    try {
      for await (const lines of this.#transport.lines('POST /api/v1/hosts/{host}/feed', call)) yield* lines;
    } catch (error) {
      // Fall back to the plain feed if a proxy refuses the POST because of its method or size.
      if (!(error instanceof ApiError) || ![403, 405, 413].includes(error.status)) throw error;
      yield* this.feed(host, signal);
    }
  }

  getVm(host: string, vmId: string, { history }: { readonly history?: boolean } = {}): Promise<HostVm> {
    const response = this.#transport.json('GET /api/v1/hosts/{host}/vms/{vm_id}', {
      params: { host, vm_id: vmId },
      query: { history },
      headers: this.#headersOf(),
    });
    return this.#checked('vm', response);
  }

  declareVm(host: string, vmId: string, request: HostVmRequest, options?: DeclareOptions): Promise<HostVm> {
    return this.#noted('vm', (onHeaders) =>
      this.#transport.json('PUT /api/v1/hosts/{host}/vms/{vm_id}', {
        params: { host, vm_id: vmId },
        body: request,
        headers: this.#headersOf(options),
        timeout: options?.timeout,
        onHeaders,
      }),
    );
  }

  updateVm(host: string, vmId: string, change: HostVmChange, order?: Ordered): Promise<HostVm> {
    const response = this.#transport.json('PATCH /api/v1/hosts/{host}/vms/{vm_id}', {
      params: { host, vm_id: vmId },
      body: change,
      headers: this.#headersOf(order),
    });
    return this.#checked('vm', response);
  }

  /** Call it only when the host has stopped serving the addresses. @param mac only those of this NIC */
  releaseVm(host: string, vmId: string, mac?: string, order?: Ordered & Transient): Promise<HostVm> {
    const response = this.#transport.json('DELETE /api/v1/hosts/{host}/vms/{vm_id}', {
      params: { host, vm_id: vmId },
      query: { mac },
      headers: { ...this.#headersOf(order), ...(order?.isTransient && { 'X-Transient': 'true' }) },
    });
    return this.#checked('vm', response);
  }

  /**
   * Throws `Unreachable` if a response lacks the expected field. Another program at the URL may also respond with success, and an agent
   * must not mistake that for a VM without addresses, or for the service's consent.
   */
  async #checked<T extends object>(field: keyof T, response: Promise<T | undefined>): Promise<T> {
    const value = await response;
    if (typeof value?.[field] === 'object') return value;
    throw new Unreachable(this.#transport.server, 'the response is not from ippool');
  }

  /** As {@link #checked}, and keeps the note of the response. */
  async #noted<T extends object>(
    field: keyof T,
    send: (onHeaders: (headers: FetchResponse['headers']) => void) => Promise<T | undefined>,
  ): Promise<T> {
    const sent = this.#keeper?.notes ?? [];
    let note: string | null | undefined;
    const value = await this.#checked(
      field,
      send((headers) => (note = headers.get(NOTE_HEADER.toLowerCase()))),
    );
    if (note) await this.#keeper?.replace(sent, note);
    return value;
  }

  #headersOf({ epoch }: Ordered = {}): Record<string, string> {
    const notes = this.#keeper?.notes.join(' ');
    return {
      ...this.#headers,
      ...(notes && { [NOTE_HEADER]: notes }),
      ...(epoch !== undefined && { 'X-Epoch': String(epoch) }),
    };
  }
}

/** The epoch that the service names when it refuses a request as stale. Undefined for any other error. */
export function currentEpochOf(error: unknown): number | undefined {
  const epoch = error instanceof ApiError && error.code === 'stale_request' ? error.details.epoch : undefined;
  return typeof epoch === 'number' ? epoch : undefined;
}
