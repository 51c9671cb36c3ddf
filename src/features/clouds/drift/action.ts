import type { Location } from '../../observed/resource.ts';

// The changes that ippool can make at a provider. These objects are stored unchanged, so you may add fields but never rename one.

/**
 * The tag by which ippool recognizes the subnets that it has created. Its value, the mark, is a new UUID for each subnet, so that another
 * installation's subnet is not mistaken for ours. No action sets this tag on an existing subnet, or removes it.
 */
export const MARK_TAG = 'ippool';

interface AtProvider extends Location {
  /** The name under which the provider was added to ippool. */
  readonly provider: string;
  /** The CIDR of the subnet or range, in canonical form. */
  readonly cidr: string;
  /** The ID of the ippool network that the action is for, if there is one. */
  readonly block?: string;
}

interface OnSubnet extends AtProvider {
  /** The provider's ID of the subnet. */
  readonly subnet: string;
  /**
   * The value that the subnet's {@link MARK_TAG} must have. It comes from ippool's own records, never from a request. Absent if ippool did
   * not create the subnet.
   */
  readonly mark?: string;
}

export interface CreateSubnet extends AtProvider {
  readonly kind: 'create_subnet';
  /** The provider's ID of the parent network, such as a VPC. Absent if each subnet is a network of its own, as in libvirt. */
  readonly parent?: string;
  readonly name: string;
  readonly gateway?: string;
  readonly zone?: string;
  readonly mark: string;
  /** The tags to set, not including {@link MARK_TAG}. */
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

/** A change at a provider. No action creates or deletes a VPC. */
export type ProviderAction = CreateSubnet | DeleteSubnet | TagSubnet | AddRange | RemoveRange;
