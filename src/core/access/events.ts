import type { CallerQuota } from './quota.ts';
import type { Role } from './roles.ts';

/** When a change was made, by whom, and by which request. */
export interface AccessOrigin {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

interface OfToken {
  /** The ID of the token. */
  readonly token: string;
  readonly name: string;
}

/** Adds a token. It is identified by the SHA-256 digest of its secret, in hexadecimal; the secret itself is never stored. */
export interface TokenAdded extends AccessOrigin, OfToken, CallerQuota {
  readonly type: 'token_added';
  readonly digest: string;
  readonly role: Role;
  /** The IDs of the networks to which the token is limited. If absent, all networks are allowed. */
  readonly networks?: readonly string[];
  /** The tenant to whose networks the token is limited, if any. */
  readonly tenant?: string;
  /** Set if the token belongs to the hypervisor of the same name, and can see and change only the allocations of that host's VMs. */
  readonly own?: true;
  /** Milliseconds since 1970. If absent, the token never expires. */
  readonly expires_at?: number;
  /**
   * The key for the event IDs that this token's callers see, as 128 random bits in hexadecimal; see server/http/caller-ids.ts. It is absent if
   * the token sees everything, or belongs to a tenant, whose key is used instead.
   */
  readonly id_key?: string;
  /**
   * The issuer and subject of each user who is known to have received the secret, directly or through other tokens. These users cannot
   * approve the token's proposals.
   */
  readonly people?: readonly string[];
  /** Present if this is a join token. */
  readonly join?: JoinState;
  /** For the token of a host or a node that has joined: the digest of the join secret, so that an error can explain that it has been used. */
  readonly joined_with?: string;
  /** Only in snapshots: see {@link TokenRotated}. */
  readonly previous?: PreviousDigest;
}

/** Gives a token a new secret. */
export interface TokenRotated extends AccessOrigin, OfToken {
  readonly type: 'token_rotated';
  readonly digest: string;
  /** The previous secret's digest, and the end of its grace period. If absent, the previous secret stops working at once. */
  readonly previous?: PreviousDigest;
  /** Present if a machine claims a join token. */
  readonly join?: JoinState;
  /** The users who received the new secret. They are added to the token's `people`. */
  readonly people?: readonly string[];
}

/** The host and the stage of a join token; see {@link ./decide-join.ts}. */
export interface JoinState {
  readonly host: string;
  readonly claimed?: true;
  /** Set if the token invites `host` to become a node of the cluster; see {@link ./decide-invitation.ts}. */
  readonly node?: true;
}

export interface PreviousDigest {
  readonly digest: string;
  /** Milliseconds since 1970. */
  readonly until: number;
}

export interface TokenRevoked extends AccessOrigin, OfToken {
  readonly type: 'token_revoked';
}

/** A VRF name or network ID, and the time at which the tenant got it, in milliseconds since 1970. */
export type Since = readonly [id: string, at: number];

/** Creates a tenant, or replaces its VRFs, networks, and quota. The quota applies to all of its networks together. */
export interface TenantSet extends AccessOrigin, CallerQuota {
  readonly type: 'tenant_set';
  readonly name: string;
  readonly vrfs: readonly Since[];
  /** The networks that are delegated to the tenant in shared VRFs. */
  readonly networks: readonly Since[];
  /** The tenant's key for event IDs, like {@link TokenAdded.id_key}. It never changes. */
  readonly id_key?: string;
}

export interface TenantRemoved extends AccessOrigin {
  readonly type: 'tenant_removed';
  readonly name: string;
}

/** A user has signed out. From now on, any copy of the session cookie is refused. */
export interface SignedOut extends AccessOrigin {
  readonly type: 'signed_out';
  /** The name of the user. */
  readonly name: string;
  /** The SHA-256 digest of the session's ID token, in hexadecimal. */
  readonly session: string;
  /** When the ID token would be refused even without the sign-out; milliseconds since 1970. */
  readonly until: number;
}

export type TokenEvent = TokenAdded | TokenRotated | TokenRevoked;
export type TenantEvent = TenantSet | TenantRemoved;
/** The events of tokens, tenants, and sessions. Every type that was ever written must stay readable. */
export type AccessEvent = TokenEvent | TenantEvent | SignedOut;
