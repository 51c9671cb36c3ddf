import { type ErrorCode, PoolError } from '../../../base/errors.ts';
import { isOnHost } from '../../../core/pool/decide/host.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { GuestAddressState, GuestsReported, ReportedDhcpFault, ReportedRefusal } from '../host-state/guests.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { requireRegistered } from './access.ts';
import type { LocalRequest } from './domain.ts';
import type { CallingAgent } from './identity.ts';
import type { HostOptions } from './options.ts';

/**
 * On each report, the service checks this many of the host's stored addresses, and removes the obsolete ones. This is twice as many as one
 * report can add.
 */
const SWEEP = 400;
/**
 * The errors that are not recorded as a refused start, because the agent then tries again or starts the VM from its cache. If that fails
 * too, the agent reports the refusal itself.
 */
const NOT_FINAL: ReadonlySet<ErrorCode> = new Set([
  'stale_request',
  'host_not_found',
  'network_not_found',
  'conflict',
  'loading',
  'overloaded',
  'store_unavailable',
  'storage_full',
  'internal',
]);

interface Report {
  readonly addresses?: readonly GuestAddressState[];
  readonly faults?: readonly ReportedDhcpFault[];
  /** `age` is in seconds. */
  readonly refusals?: readonly (Omit<ReportedRefusal, 'at'> & { readonly age: number })[];
}

/** Stores the state of each host's guests and its refused starts, so that every node can explain a VM. */
export class GuestReports {
  readonly #options: HostOptions;

  constructor(options: HostOptions) {
    this.#options = options;
  }

  /**
   * Stores only the changes, and ignores addresses that the host has no reason to serve. @throws the errors of {@link
   * requireRegistered}
   */
  async record(scope: Scope, agent: CallingAgent, report: Report): Promise<void> {
    await this.#options.changes.runUnordered(scope, (origin) => this.#decide(scope, agent, report, origin));
  }

  /** Logs and stores the error of a request, if it keeps a VM from starting. It never throws. */
  async noteRefusal(scope: Scope, agent: CallingAgent, request: LocalRequest, error: unknown): Promise<void> {
    const { vmId: vm_id, reason, hostname, nics } = request;
    if (!['start', 'migrate'].includes(reason) || !(error instanceof PoolError) || NOT_FINAL.has(error.code)) return;
    const { code, message: text, details } = error;
    // Do not record a conflict with a node of the same Proxmox cluster. The agent either takes the guest over with a second request, or
    // reports the refusal itself.
    const peers = this.#options.hosts.all.get(agent.host)?.report.peers ?? [];
    if (reason === 'start' && code === 'host_mismatch' && peers.some((peer) => peer === details.host)) return;
    const facts = { host: agent.host, vm_id, hostname, code, request_id: scope.requestId };
    this.#options.warn?.(facts, `refused the start of a VM: ${text}`);
    const macs = nics.map(({ mac }) => mac);
    const refusals = [{ vm_id, ...(hostname !== undefined && { hostname }), macs, text, age: 0 }];
    // The agent must get the original error even if the store fails.
    await this.record(scope, agent, { refusals }).catch(() => undefined);
  }

  #decide(scope: Scope, agent: CallingAgent, report: Report, origin: Origin): GuestsReported[] {
    const { hosts } = this.#options;
    const { name } = requireRegistered(hosts, scope, agent).report;
    const known = hosts.guests.get(name);

    const isServed = (address: GuestAddressState) => this.#isServed(scope, name, address);
    const addresses = (report.addresses ?? []).filter((each) => !isSame(each, known?.at(each)) && isServed(each));
    const gone = windowOf(known?.addresses ?? [], origin.at)
      .filter((each) => !isServed(each))
      .map(({ vrf, ip }) => ({ vrf, ip }));

    const refusals = (report.refusals ?? []).map(({ age, vm_id, ...refusal }) => ({
      vm_id: foldVm(vm_id),
      ...refusal,
      at: Math.max(0, origin.at - Math.round(age * 1000)),
    }));

    const { faults } = report;
    const news = {
      ...(addresses.length > 0 && { addresses }),
      ...(gone.length > 0 && { gone }),
      ...(faults && contentOf(faults) !== contentOf(known?.faults ?? []) && { faults }),
      ...(refusals.length > 0 && { refusals }),
    };
    return Object.keys(news).length === 0 ? [] : [{ type: 'guests_reported', name, ...news, ...origin }];
  }

  #isServed(scope: Scope, host: string, { vrf, ip, mac }: GuestAddressState): boolean {
    const { hosts, visibility } = this.#options;
    const [network] = visibility.containing(scope, ip, vrf);
    const offset = network?.offsetOf(ip);
    if (!network || offset === undefined || !hosts.serves(host, network.id)) return false;
    const allocation = network.byOffset(offset);
    if (!allocation || network.ipAt(allocation.offset) !== ip) return false;
    const { attributes } = allocation;
    return attributes.mac === mac && (attributes.host === undefined || isOnHost(attributes, host));
  }
}

/** Returns a slice of a list that varies with the time, so that all entries are checked eventually. */
function windowOf<T>(all: readonly T[], time: number): T[] {
  const first = (time % Math.max(1, Math.ceil(all.length / SWEEP))) * SWEEP;
  return all.slice(first, first + SWEEP);
}

function isSame(a: GuestAddressState, b: GuestAddressState | undefined): boolean {
  if (a.name_fault?.name !== b?.name_fault?.name || a.name_fault?.kind !== b?.name_fault?.kind) return false;
  if (a.other_lease?.server !== b?.other_lease?.server || a.other_lease?.ip !== b?.other_lease?.ip) return false;
  return (
    a.mac === b?.mac && a.external === b.external && a.guest === b.guest && a.lease === b.lease && a.answer === b.answer
  );
}

function contentOf(faults: readonly ReportedDhcpFault[]): string {
  return JSON.stringify(faults.map(({ vrf, subjects, text }) => [vrf, subjects, text]));
}
