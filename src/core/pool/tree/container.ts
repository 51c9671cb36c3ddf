import { type Cidr, formatCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { FreeBlocks } from './free-blocks.ts';
import type { ContainerSettings } from '../network/network-settings.ts';

/**
 * A block of addresses from which networks and smaller containers are carved. It does not allocate addresses itself.
 *
 *     10.0.0.0/8        container
 *     ├ 10.1.0.0/16     container
 *     │ ├ 10.1.0.0/24   network
 *     │ └ 10.1.1.0/24   network
 *     └ 10.2.0.0/24     network
 *
 * A container's contents are derived from the addresses alone. No object stores its parent, so the tree cannot become inconsistent.
 */
export class Container {
  readonly kind = 'container';
  readonly id: string;
  readonly vrf: string;
  /** The `vrf` field to spread into this container's events; undefined for the VRF `default`, which events omit. */
  readonly vrfField: { readonly vrf: string } | undefined;
  readonly cidr: Cidr;
  readonly cidrText: string;
  settings: ContainerSettings;
  readonly created_at: number;
  updated_at: number;
  /** See {@link ../network/creator.ts}. */
  created_by: string | undefined;
  /** The free blocks, computed on first use; see {@link ./tree.ts}. */
  free: FreeBlocks | undefined;

  constructor(id: string, cidr: Cidr, settings: ContainerSettings, created_at: number, vrf = DEFAULT_VRF) {
    this.id = id;
    this.vrf = vrf;
    this.vrfField = vrf === DEFAULT_VRF ? undefined : { vrf };
    this.cidr = cidr;
    this.cidrText = formatCidr(cidr);
    this.settings = settings;
    this.created_at = created_at;
    this.updated_at = created_at;
  }
}
