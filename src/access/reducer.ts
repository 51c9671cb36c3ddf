import { NOTHING_CLAIMED, type Requirements } from '../claim.ts';
import type { AccessEvent, Since } from './events.ts';
import type { InNetwork } from './tenant-table.ts';
import { TokenTable } from './token-table.ts';

const TYPES: Readonly<Record<AccessEvent['type'], true>> = {
  token_added: true,
  token_rotated: true,
  token_revoked: true,
  tenant_set: true,
  tenant_removed: true,
  signed_out: true,
};

/** The aspect of the state that every change of a token changes. */
const TOKENS = 'tokens';

/** The aspect of how many addresses a tenant has, or a token, as `token/NAME`. */
const aspectOf = (name: string) => `quota/${name}`;
const NONE: readonly string[] = [];

/** For the claims of allocations: the aspects that they change in the networks of tenants, or by tokens, with a quota. */
export function limitsOf(tokens: TokenTable): (allocated: InNetwork & { readonly actor: string }) => readonly string[] {
  return (allocated) => {
    const tenant = tokens.tenants.limitedBy(allocated);
    const token = tokens.limited(allocated.actor);
    if (!tenant && !token) return NONE;
    return [...(tenant ? [aspectOf(tenant.name)] : []), ...(token ? [aspectOf(`token/${token.name}`)] : [])];
  };
}

/** The event family of who may do what; see {@link ../store/reducers.ts}. */
export class AccessReducer {
  readonly name = 'access';
  readonly types = Object.keys(TYPES) as AccessEvent['type'][];
  readonly claimed = NOTHING_CLAIMED;
  readonly tokens: TokenTable;

  constructor(tokens = new TokenTable()) {
    this.tokens = tokens;
  }

  /** A decision about a token depends on all of them: the last admin stays, and names are unique. */
  requirementsOf(events: readonly AccessEvent[]): Requirements {
    if (events.length === 0) return { claims: [], changes: [] };
    const quotas = events.flatMap((event) => (event.type === 'tenant_set' ? [aspectOf(event.name)] : []));
    return { claims: [['same', TOKENS]], changes: [TOKENS, ...quotas] };
  }

  violation(event: AccessEvent): string | undefined {
    return this.tokens.violation(event);
  }

  /** The state is small, so a copy serves as the overlay. */
  overlay(): AccessReducer {
    const copy = new AccessReducer();
    for (const event of this.snapshot()) copy.apply(event);
    return copy;
  }

  apply(event: AccessEvent): void {
    this.tokens.apply(event);
  }

  snapshot(): Iterable<AccessEvent> {
    return this.tokens.snapshot();
  }

  /** Nothing: whoever may import networks could otherwise make an admin. A copy of the data folder has the tokens. */
  export(): Readonly<Record<string, Iterable<object>>> {
    return {};
  }

  get offline(): AccessOffline {
    return new AccessOffline(this.tokens);
  }
}

/** The part of the family that offline commands use. */
class AccessOffline {
  readonly #tokens: TokenTable;

  constructor(tokens: TokenTable) {
    this.#tokens = tokens;
  }

  empty(): AccessReducer {
    return new AccessReducer();
  }

  isEmpty(): boolean {
    return this.#tokens.isEmpty && [...this.#tokens.tenants].length === 0;
  }

  kindOf({ type }: AccessEvent): string {
    if (type === 'signed_out') return 'sessions';
    return type === 'tenant_set' ? 'tenants' : 'tokens';
  }

  afterReplay(event: AccessEvent): AccessEvent {
    return event;
  }

  afterMove(event: AccessEvent): AccessEvent {
    return event;
  }

  notAfter(event: AccessEvent, time: number): AccessEvent {
    if (event.at <= time) return event;
    if (event.type !== 'tenant_set') return { ...event, at: time };
    const earlier = (all: readonly Since[]) => all.map(([id, at]): Since => [id, Math.min(at, time)]);
    return { ...event, at: time, vrfs: earlier(event.vrfs), networks: earlier(event.networks) };
  }
}
