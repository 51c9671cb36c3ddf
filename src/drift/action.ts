import type { Location } from './resource.ts';

// What ippool can change at a provider. These objects are stored as they are: add members, and never rename one.

/**
 * The tag by which ippool knows a subnet that it has created. Its value, the mark, is a UUID that is new for each subnet, so that
 * another installation's subnet is not taken for ours. No action sets it on an existing subnet, or removes it.
 */
export const MARK_TAG = 'ippool';

interface AtProvider extends Location {
  /** The name under which it was added. */
  readonly provider: string;
  /** Of the subnet or the range; canonical text. */
  readonly cidr: string;
  /** The id of the network in the plan that it is for, if there is one. */
  readonly block?: string;
}

interface OnSubnet extends AtProvider {
  /** The provider's id of it. */
  readonly subnet: string;
  /** What its {@link MARK_TAG} must be, from ippool's own records and never from a request. Absent: ippool has not created it. */
  readonly mark?: string;
}

export interface CreateSubnet extends AtProvider {
  readonly kind: 'create_subnet';
  /** The provider's id of the network that it will be in, such as a VPC. Absent where each subnet has its own, as in libvirt. */
  readonly parent?: string;
  readonly name: string;
  readonly gateway?: string;
  readonly zone?: string;
  readonly mark: string;
  /** Without the mark. */
  readonly tags?: Readonly<Record<string, string>>;
}

export interface DeleteSubnet extends OnSubnet {
  readonly kind: 'delete_subnet';
}

export interface TagSubnet extends OnSubnet {
  readonly kind: 'tag_subnet';
  readonly tags?: Readonly<Record<string, string>>;
  /** Names of tags to remove. */
  readonly untags?: readonly string[];
}

/** Gives a subnet another prefix, such as a secondary range of Google Cloud. */
export interface AddRange extends OnSubnet {
  readonly kind: 'add_range';
  readonly name: string;
}

export interface RemoveRange extends OnSubnet {
  readonly kind: 'remove_range';
}

/** None of them creates or deletes a VPC. */
export type ProviderAction = CreateSubnet | DeleteSubnet | TagSubnet | AddRange | RemoveRange;

export const DESTRUCTIONS = ['delete_network', 'purge_network', 'release_addresses'] as const;

/** What ippool can destroy of its own state. Approving it only permits it: it happens when its request is repeated. */
export interface Destruction {
  readonly kind: (typeof DESTRUCTIONS)[number];
  /** No provider takes part. */
  readonly provider?: undefined;
  /** What the request names: the id of a network or container, or how it selects addresses. */
  readonly subject: string;
  /** How many allocations it takes at most. Absent: unknown, so that policies of all sizes apply. */
  readonly size?: number;
  /** A digest of exactly these allocations, unless the subject says which they are. */
  readonly digest?: string;
  /** Of the network, if there is one. */
  readonly account?: string;
  readonly cidr?: string;
}
