import type { Location, ObservedSubnet } from '../../../observed/resource.ts';
import { HOUR_MS } from '../../../../base/time-units.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { Receipt } from '../writer.ts';

/** The parts of the fake site that the control plane reads and changes. */
interface Site {
  time(): number;
  current(location: Location, kind: 'subnet'): ObservedSubnet[];
  put(location: Location, subnet: ObservedSubnet): void;
  remove(location: Location, kind: 'subnet', id: string): void;
}

/** What happens to one request that changes something. */
export type Fate =
  /** The request has no effect, and the response says so. */
  | 'throttled'
  | 'denied'
  /** The request never arrives. */
  | 'lost_request'
  /** The request takes effect, but the response never arrives. */
  | 'lost_response'
  /** The caller gives up, and the request arrives `lateMs` milliseconds later. */
  | { readonly lateMs: number };

export interface WriteFaults {
  /** Decides the fate of each write request, which waits for the result. Undefined lets the request proceed normally. */
  fate?: (call: FakeCall) => Fate | undefined | Promise<Fate | undefined>;
  /** Simulates eventual consistency. Each read calls it, and sees the subnets as they were that many milliseconds ago, at most an hour. */
  staleMs?: () => number;
}

/** A request that changes something. */
export interface FakeCall extends Location {
  readonly operation: string;
  readonly cidr: string;
  /** The idempotency token. The fake logs it but otherwise ignores it, because AWS has no such token for CreateSubnet. */
  readonly token: string;
  readonly requestId: string;
  /** Absent if the call has not taken effect. */
  effect?: Effect;
}

/** A subnet before and after a call. Undefined means that the subnet does not exist. */
export interface Effect {
  readonly before: ObservedSubnet | undefined;
  readonly after: ObservedSubnet | undefined;
}

/** The maximum length of the call log. The oldest calls are dropped first. */
const MAX_CALLS = 10_000;
const MAX_STALE_MS = HOUR_MS;

/** Receives the write requests of a fake site. It logs them, and drops, delays, or hides them according to `faults`. */
export class ControlPlane {
  faults: WriteFaults = {};
  /** The log of write requests, in the order in which they were sent. */
  readonly calls: FakeCall[] = [];
  readonly #site: Site;
  /** The recent changes, oldest first, which a stale read rolls back. */
  #recent: (Effect & Location & { readonly at: number })[] = [];
  #late: { readonly at: number; readonly arrive: () => void }[] = [];
  #requests = 0;

  constructor(site: Site) {
    this.#site = site;
  }

  /** The subnets of a location, as a read shows them. */
  read(location: Location): ObservedSubnet[] {
    this.deliver();
    const since = this.#site.time() - (this.faults.staleMs?.() ?? 0);
    let subnets = this.#site.current(location, 'subnet');
    for (const { at, account, region, before, after } of this.#recent.toReversed()) {
      if (at <= since || account !== location.account || region !== location.region) continue;
      subnets = [...subnets.filter(({ id }) => id !== after?.id), ...(before ? [before] : [])];
    }
    return subnets;
  }

  /**
   * Receives a write request.
   *
   * @param process computes the request's effect on the actual subnets, or throws to refuse the request
   * @throws ProviderError
   */
  async send(
    request: Omit<FakeCall, 'requestId'>,
    process: (subnets: readonly ObservedSubnet[], requestId: string) => Effect,
  ): Promise<Receipt> {
    const requestId = `request-${++this.#requests}`;
    const call: FakeCall = { ...request, requestId };
    this.calls.push(call);
    if (this.calls.length > MAX_CALLS) this.calls.shift();

    const fate = await this.faults.fate?.(call);
    this.deliver();
    if (fate === 'throttled' || fate === 'denied') {
      throw new ProviderError(fate, `${call.operation} is ${fate}`, undefined, requestId);
    }
    const arrive = (at: number) => this.#apply(call, process(this.#site.current(call, 'subnet'), requestId), at);
    if (fate === undefined) {
      arrive(this.#site.time());
      return { requestId };
    }
    if (fate !== 'lost_request') {
      const at = this.#site.time() + (fate === 'lost_response' ? 0 : fate.lateMs);
      this.#late.push({ at, arrive: () => arrive(at) });
      this.deliver();
    }
    throw new ProviderError('transient', `${call.operation} got no response`);
  }

  /** Delivers the delayed requests that are due. Every read and every request calls this method. */
  deliver(): void {
    const now = this.#site.time();
    const due = this.#late.filter(({ at }) => at <= now).sort((a, b) => a.at - b.at);
    this.#late = this.#late.filter(({ at }) => at > now);
    for (const { arrive } of due) {
      try {
        arrive();
      } catch (error) {
        if (!(error instanceof ProviderError)) throw error; // a refusal is dropped, because the caller has already given up
      }
    }
  }

  #apply(call: FakeCall, effect: Effect, at: number): void {
    const { account, region } = call;
    call.effect = effect;
    this.#recent = [...this.#recent.filter((each) => each.at > at - MAX_STALE_MS), { ...effect, account, region, at }];
    if (effect.after) this.#site.put(call, effect.after);
    else if (effect.before) this.#site.remove(call, 'subnet', effect.before.id);
  }
}
