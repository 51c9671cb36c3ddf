export interface NetworkNaming {
  readonly cidr: string;
  readonly name?: string | null | undefined;
  readonly vlan?: number | undefined;
}

/** What people call a network, such as `office (VLAN 20)`. Without a name, its CIDR stands in. */
export function networkTitleOf({ cidr, name, vlan }: NetworkNaming): string {
  return `${name || cidr}${vlan === undefined ? '' : ` (VLAN ${vlan})`}`;
}

/** A network's title with its CIDR beside it, such as `office (VLAN 20) 10.1.0.0/24`. */
export function fullTitleOf(network: NetworkNaming): string {
  return network.name ? `${networkTitleOf(network)} ${network.cidr}` : networkTitleOf(network);
}
