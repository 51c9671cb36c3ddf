import type { CallerQuota } from './quota.ts';
import type { Role } from './roles.ts';

/** When a change was made, by whom, and by which request. */
export interface Origin {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

interface OfToken {
  /** Its id. */
  readonly token: string;
  readonly name: string;
}

/** A token is known by the SHA-256 of its secret, in hexadecimal digits. The secret itself is never stored. */
export interface TokenAdded extends Origin, OfToken, CallerQuota {
  readonly type: 'token_added';
  readonly digest: string;
  readonly role: Role;
  /** Ids of the networks that it is limited to; absent: all. */
  readonly networks?: readonly string[];
  /** Whose networks it may see; absent: all. */
  readonly tenant?: string;
  /** It is that of a hypervisor with its name, and sees and changes only the allocations of VMs there. */
  readonly own?: true;
  /** Milliseconds since 1970; absent: never. */
  readonly expires_at?: number;
  /**
   * 128 random bits in hexadecimal digits: the key to the ids of events that its callers see; see http/caller-ids.ts. Absent: they see
   * everything, or belong to a tenant with a key.
   */
  readonly id_key?: string;
  /**
   * Issuer and subject of the people who have got its secret, themselves or through other tokens: they do not approve what it
   * proposes. Absent: none are known.
   */
  readonly people?: readonly string[];
  /** Makes it a join token. */
  readonly join?: Join;
  /** For the token of a host that has joined: the digest of the join secret, to explain why that no longer works. */
  readonly joined_with?: string;
  /** Only in snapshots: see {@link TokenRotated}. */
  readonly previous?: PreviousDigest;
}

/** A token has a new secret. */
export interface TokenRotated extends Origin, OfToken {
  readonly type: 'token_rotated';
  readonly digest: string;
  /** The secret until then, while it is still accepted; absent: it no longer is. */
  readonly previous?: PreviousDigest;
  /** Present if a machine claims a join token. */
  readonly join?: Join;
  /** They are added to those of the token. */
  readonly people?: readonly string[];
}

/** What a join token is for; see {@link ./decide-join.ts}. */
export interface Join {
  readonly host: string;
  readonly claimed?: true;
}

export interface PreviousDigest {
  readonly digest: string;
  /** Milliseconds since 1970. */
  readonly until: number;
}

export interface TokenRevoked extends Origin, OfToken {
  readonly type: 'token_revoked';
}

/** A VRF or the id of a network, and since when a tenant has it; milliseconds since 1970. */
export type Since = readonly [id: string, at: number];

/** What a tenant has, instead of what it had before; and its quota, for all of its networks together. */
export interface TenantSet extends Origin, CallerQuota {
  readonly type: 'tenant_set';
  readonly name: string;
  readonly vrfs: readonly Since[];
  /** In shared VRFs. */
  readonly networks: readonly Since[];
  /** As that of a token. It stays the same. */
  readonly id_key?: string;
}

export interface TenantRemoved extends Origin {
  readonly type: 'tenant_removed';
  readonly name: string;
}

/** A person has signed out: copies of its cookie are refused from then on. */
export interface SignedOut extends Origin {
  readonly type: 'signed_out';
  /** Of the person. */
  readonly name: string;
  /** The SHA-256 of its ID token, in hexadecimal digits. */
  readonly session: string;
  /** When the ID token is refused anyway; milliseconds since 1970. */
  readonly until: number;
}

export type TokenEvent = TokenAdded | TokenRotated | TokenRevoked;
export type TenantEvent = TenantSet | TenantRemoved;
/** Every type of this family that was ever written stays readable. */
export type AccessEvent = TokenEvent | TenantEvent | SignedOut;
