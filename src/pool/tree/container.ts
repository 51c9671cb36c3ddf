import { type Cidr, formatCidr } from '../../net/cidr.ts';
import { DEFAULT_VRF } from '../../net/vrf.ts';
import type { FreeBlocks } from './free-blocks.ts';
import type { ContainerSettings } from '../network-settings.ts';

/**
 * A block of addresses from which networks and smaller containers are carved. It gives no addresses itself.
 *
 *     10.0.0.0/8        container
 *     ├ 10.1.0.0/16     container
 *     │ ├ 10.1.0.0/24   network
 *     │ └ 10.1.1.0/24   network
 *     └ 10.2.0.0/24     network
 *
 * What it contains follows from the addresses alone: no object stores its parent, so that the tree is never wrong.
 */
export class Container {
  readonly kind = 'container';
  readonly id: string;
  readonly vrf: string;
  /** The VRF as events carry it: `default` is left out. */
  readonly vrfField: { readonly vrf: string } | undefined;
  readonly cidr: Cidr;
  readonly cidrText: string;
  settings: ContainerSettings;
  readonly created_at: number;
  updated_at: number;
  /** See {@link ../creator.ts}. */
  created_by: string | undefined;
  /** What no child has, once somebody has asked for them; see {@link ./tree.ts}. */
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
