import { NOTHING_CLAIMED, type Requirements } from '../claim.ts';
import type { AccessEvent, Since } from './events.ts';
import type { NetworkLocation } from './tenant-table.ts';
import { TokenTable } from './token-table.ts';

const TYPES: Readonly<Record<AccessEvent['type'], true>> = {
  token_added: true,
  token_rotated: true,
  token_revoked: true,
  tenant_set: true,
  tenant_removed: true,
  signed_out: true,
};

/** The aspect (see ../claim.ts) that every access event changes. */
const TOKENS = 'tokens';

/** Returns the aspect for a quota. `name` is a tenant's name, or `token/NAME` for a token. */
const aspectOf = (name: string) => `quota/${name}`;
const NONE: readonly string[] = [];

/** Returns a function that lists the quota aspects which an allocation changes: those of the network's tenant and of the calling token. */
export function limitsOf(
  tokens: TokenTable,
): (allocated: NetworkLocation & { readonly actor: string }) => readonly string[] {
  return (allocated) => {
    const tenant = tokens.tenants.limitedBy(allocated);
    const token = tokens.limited(allocated.actor);
    if (!tenant && !token) return NONE;
    return [...(tenant ? [aspectOf(tenant.name)] : []), ...(token ? [aspectOf(`token/${token.name}`)] : [])];
  };
}

/** The reducer for the events of tokens, tenants, and sessions; see {@link ../store/reducers.ts}. */
export class AccessReducer {
  readonly name = 'access';
  readonly types = Object.keys(TYPES) as AccessEvent['type'][];
  readonly claimed = NOTHING_CLAIMED;
  readonly tokens: TokenTable;

  constructor(tokens = new TokenTable()) {
    this.tokens = tokens;
  }

  /** A decision about one token depends on all tokens, because the last admin token must remain and names must be unique. */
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

  /**
   * Exports nothing, because a user who may import networks could otherwise create an admin token. A copy of the data folder has the
   * tokens.
   */
  export(): Readonly<Record<string, Iterable<object>>> {
    return {};
  }

  get offline(): AccessOffline {
    return new AccessOffline(this.tokens);
  }
}

/** The reducer's methods for offline commands. */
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

  notAfter(event: AccessEvent, time: number): AccessEvent {
    if (event.at <= time) return event;
    if (event.type !== 'tenant_set') return { ...event, at: time };
    const earlier = (all: readonly Since[]) => all.map(([id, at]): Since => [id, Math.min(at, time)]);
    return { ...event, at: time, vrfs: earlier(event.vrfs), networks: earlier(event.networks) };
  }
}
