import type { Location, ObservedSubnet } from '../../drift/resource.ts';
import { ProviderError } from '../error.ts';
import type { Receipt } from '../writer.ts';

/** The resources that it changes. */
interface Site {
  time(): number;
  current(location: Location, kind: 'subnet'): ObservedSubnet[];
  put(location: Location, subnet: ObservedSubnet): void;
  remove(location: Location, kind: 'subnet', id: string): void;
}

/** What happens to one request that changes something. */
export type Fate =
  /** It has no effect, and the response says so. */
  | 'throttled'
  | 'denied'
  /** It never arrives. */
  | 'lost_request'
  /** It has its effect, but the response never arrives. */
  | 'lost_response'
  /** The caller gives up, and it arrives so many milliseconds later. */
  | { readonly lateMs: number };

export interface WriteFaults {
  /** Called for each request that changes something, which waits for it. Undefined: it is processed as usual. */
  fate?: (call: FakeCall) => Fate | undefined | Promise<Fate | undefined>;
  /** Eventual consistency: called for each read, which shows the subnets of so many milliseconds ago; at most an hour. */
  staleMs?: () => number;
}

/** A request that changes something. */
export interface FakeCall extends Location {
  readonly operation: string;
  readonly cidr: string;
  /** The fake logs it, and ignores it, as AWS has none for CreateSubnet. */
  readonly token: string;
  readonly requestId: string;
  /** Absent: it has had no effect, or none yet. */
  effect?: Effect;
}

/** A subnet before and after a call; undefined: it does not exist. */
export interface Effect {
  readonly before: ObservedSubnet | undefined;
  readonly after: ObservedSubnet | undefined;
}

/** The log forgets the oldest beyond so many. */
const MAX_CALLS = 10_000;
const MAX_STALE_MS = 3_600_000;

/** Where a fake site receives changes. It logs them, and loses, delays, and hides them as its faults say. */
export class ControlPlane {
  faults: WriteFaults = {};
  /** In the order in which they were sent. */
  readonly calls: FakeCall[] = [];
  readonly #site: Site;
  /** What stale reads undo, the oldest first. */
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
   * Receives a request.
   *
   * @param process what it does to the subnets that really exist; it throws to refuse
   * @throws ProviderError
   */
  async send(
    request: Omit<FakeCall, 'requestId'>,
    process: (subnets: readonly ObservedSubnet[], requestId: string) => Effect,
  ): Promise<Receipt> {
    const requestId = `request-${++this.#requests}`;
    const call: FakeCall = { ...request, requestId };
    if (this.calls.push(call) > MAX_CALLS) this.calls.shift();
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

  /** Lets the late requests arrive whose time has come. Every read and every request does it. */
  deliver(): void {
    const now = this.#site.time();
    const due = this.#late.filter(({ at }) => at <= now).sort((a, b) => a.at - b.at);
    this.#late = this.#late.filter(({ at }) => at > now);
    for (const { arrive } of due) {
      try {
        arrive();
      } catch (error) {
        if (!(error instanceof ProviderError)) throw error; // nobody waits for the refusal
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
