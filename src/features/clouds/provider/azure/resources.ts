// Translates Azure's responses into resources. A network's ID is `GROUP/NAME`, and a subnet's is `GROUP/NETWORK/NAME`. IDs are lowercase,
// because Azure ignores case and does not spell them consistently. https://learn.microsoft.com/rest/api/virtualnetwork/
import * as Type from 'typebox';
import type { Static } from 'typebox';
import { MARK_TAG } from '../../drift/action.ts';
import type { ObservedAddress, ObservedNetwork, ObservedSubnet } from '../../../observed/resource.ts';
import { enclosingNetwork } from '../../../../base/net/cidr.ts';
import { parseMac } from '../../../../base/net/mac.ts';
import { canonicalAddresses, resourceFields } from '../canonical.ts';
import { canonicalCidrs } from '../../../../base/net/canonical.ts';
import { cloudRouterOf, fiveReservedIn } from '../cloud-rules.ts';
import { present } from '../present.ts';

const Text = Type.Optional(Type.String());
const Texts = Type.Optional(Type.Array(Type.String()));
const Reference = Type.Optional(Type.Object({ id: Type.String() }));
const Users = Type.Optional(Type.Array(Type.Unknown()));
const TRACKED = {
  id: Type.String(),
  name: Type.String(),
  location: Type.String(),
  tags: Type.Optional(Type.Union([Type.Record(Type.String(), Type.String()), Type.Null()])),
} as const;

const AzureSubnet = Type.Object({
  id: Type.String(),
  name: Type.String(),
  properties: Type.Object({
    provisioningState: Text,
    addressPrefix: Text,
    addressPrefixes: Texts,
    ipConfigurations: Users,
    applicationGatewayIPConfigurations: Users,
    ipConfigurationProfiles: Users,
    resourceNavigationLinks: Users,
    serviceAssociationLinks: Users,
  }),
});
export const VirtualNetwork = Type.Object({
  ...TRACKED,
  properties: Type.Object({
    addressSpace: Type.Optional(Type.Object({ addressPrefixes: Texts })),
    subnets: Type.Optional(Type.Array(AzureSubnet)),
  }),
});
export const NetworkInterface = Type.Object({
  ...TRACKED,
  properties: Type.Object({
    macAddress: Text,
    virtualMachine: Reference,
    ipConfigurations: Type.Array(
      Type.Object({ properties: Type.Object({ privateIPAddress: Text, subnet: Reference }) }),
    ),
  }),
});

export type AzureSubnet = Static<typeof AzureSubnet>;
export type VirtualNetwork = Static<typeof VirtualNetwork>;
export type NetworkInterface = Static<typeof NetworkInterface>;

const SEPARATOR = `_${MARK_TAG}_`;
const MARKED = new RegExp(`^(.+)${SEPARATOR}([0-9a-f-]{36})$`);

/**
 * Appends the mark to a subnet's name, because an Azure subnet has neither tags nor a description. A name never changes. The mark also
 * makes the name unique, so the PUT that creates the subnet cannot overwrite another subnet.
 */
export const markedName = (name: string, mark: string): string => name + SEPARATOR + mark;

/** Derives an ID from the path /subscriptions/ID/resourceGroups/GROUP/providers/NAMESPACE/TYPE/NAME, optionally followed by /TYPE/NAME. */
export function azureIdOf(path: string): string {
  const segments = path.toLowerCase().split('/');
  return segments.filter((_, index) => index === 4 || (index >= 8 && index % 2 === 0)).join('/');
}

/** The reverse of {@link azureIdOf}, for a network or a subnet. */
export function azurePathOf(subscription: string, id: string): string {
  const [group = '', network = '', subnet] = id.split('/').map(encodeURIComponent);
  const path = `/subscriptions/${subscription}/resourceGroups/${group}/providers/Microsoft.Network/virtualNetworks/${network}`;
  return subnet === undefined ? path : `${path}/subnets/${subnet}`;
}

/** The id of the network of a subnet. */
export const parentOf = (id: string): string => id.slice(0, id.lastIndexOf('/'));

export function translateVirtualNetwork({ id, name, tags, properties }: VirtualNetwork): ObservedNetwork {
  const cidrs = canonicalCidrs(properties.addressSpace?.addressPrefixes ?? []);
  return { kind: 'network', ...resourceFields(azureIdOf(id), name, tags ?? {}), cidrs };
}

/** Translates a subnet. Returns undefined if it has no prefix yet. */
export function translateAzureSubnet({
  id: path,
  name: fullName,
  properties,
}: AzureSubnet): ObservedSubnet | undefined {
  const cidrs = canonicalCidrs([properties.addressPrefix, ...(properties.addressPrefixes ?? [])]);
  if (cidrs.length === 0) return undefined;
  const [, name = fullName, mark] = MARKED.exec(fullName) ?? [];
  const prefixes = cidrs.flatMap((cidr) => enclosingNetwork(cidr) ?? []);
  const ipv4 = prefixes.find(({ family }) => family === 4);
  const id = azureIdOf(path);
  return {
    kind: 'subnet',
    ...resourceFields(id, name, mark === undefined ? {} : { [MARK_TAG]: mark }),
    network: parentOf(id),
    cidrs,
    ...(ipv4 && { gateway: cloudRouterOf(ipv4) }),
    reserved: prefixes.flatMap(fiveReservedIn).sort(),
  };
}

/** Returns the private addresses of an interface. One IP configuration may contain a whole block. */
export function azureInterfaceAddresses({ id, name, tags, properties }: NetworkInterface): ObservedAddress[] {
  const { macAddress = '', virtualMachine, ipConfigurations } = properties;
  return ipConfigurations.flatMap(({ properties: { privateIPAddress, subnet } }) =>
    canonicalAddresses(privateIPAddress).map((ip): ObservedAddress => ({
      kind: 'address',
      ...resourceFields(`${azureIdOf(id)}/${ip}`, name, tags ?? {}),
      ip,
      source: 'interface',
      ...(subnet && { network: parentOf(azureIdOf(subnet.id)), subnet: azureIdOf(subnet.id) }),
      ...present({
        mac: parseMac(macAddress.replaceAll('-', ':')),
        vm: virtualMachine && azureIdOf(virtualMachine.id),
      }),
    })),
  );
}
