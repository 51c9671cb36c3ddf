import * as Type from 'typebox';
import { addressField, cidrField, invalid } from '../../../api/validation/fields.ts';
import { checker } from '../../../api/validation/validate.ts';
import { PoolError } from '../../../base/errors.ts';
import { DEFAULT_NETWORK_ID } from '../../../core/pool/network/network.ts';
import type { AttachedNetworks } from '../../../features/hypervisors/vms/attachments.ts';

// The network configuration that a runtime passes to its plugins. Unknown fields outside `ipam` belong to other plugins.

/** config/cni/ippool has the same list. */
const VERSIONS: readonly string[] = ['0.3.0', '0.3.1', '0.4.0', '1.0.0', '1.1.0'];

const text = (description: string) => Type.String({ minLength: 1, maxLength: 255, description });
const Version = text(`one of ${VERSIONS.join(', ')}`);
const Name = Type.String({ minLength: 1, description: 'the name of the network configuration' });

// Go writes an empty list as null.
const Ips = Type.Optional(
  Type.Union([Type.Array(Type.String(), { maxItems: 4 }), Type.Null()], {
    description: 'a list of at most 4 addresses',
  }),
);
const ValidAttachments = Type.Optional(
  Type.Union(
    [Type.Array(Type.Object({ containerID: Type.String({ minLength: 1 }), ifname: text('a name') })), Type.Null()],
    {
      description: 'a list of objects with containerID and ifname',
    },
  ),
);

const CniRoute = Type.Object({
  dst: text('a CIDR'),
  gw: Type.Optional(text('an address')),
  table: Type.Optional(Type.Unknown()),
  priority: Type.Optional(Type.Unknown()),
});
export type CniRoute = Type.Static<typeof CniRoute>;

const Ipam = Type.Object(
  {
    type: Type.Optional(Type.String()),
    // The next five fields are read by the plugin's script.
    dataDir: Type.Optional(text('a path')),
    server: Type.Optional(text('a URL')),
    socket: Type.Optional(text('a path')),
    token_file: Type.Optional(text('a path')),
    ca_file: Type.Optional(text('a path')),
    network: Type.Optional(
      Type.Union([Type.String(), Type.Array(Type.String(), { minItems: 1, maxItems: 4 })], {
        description: 'the ID, name, or CIDR of a network, or a list of 1 to 4 of them',
      }),
    ),
    vrf: Type.Optional(text('the name of a VRF')),
    pool: Type.Optional(text('the name of a pool')),
    host: Type.Optional(text('a name that no other host has')),
    routes: Type.Optional(
      Type.Array(CniRoute, {
        description: 'a list such as [{"dst":"0.0.0.0/0"}]',
      }),
    ),
  },
  { description: 'an object such as {"type":"ippool","server":"http://127.0.0.1:8080","network":"default"}' },
);

const CniConfig = Type.Object(
  {
    cniVersion: Version,
    name: Name,
    ipam: Ipam,
    isGateway: Type.Optional(Type.Unknown()),
    isDefaultGateway: Type.Optional(Type.Unknown()),
    mtu: Type.Optional(Type.Unknown()),
    runtimeConfig: Type.Optional(Type.Object({ ips: Ips, mac: Type.Optional(Type.String()) })),
    args: Type.Optional(Type.Object({ cni: Type.Optional(Type.Object({ ips: Ips })) })),
    prevResult: Type.Optional(
      Type.Union(
        [Type.Object({ ips: Type.Optional(Type.Array(Type.Object({ address: Type.String() }))) }), Type.Null()],
        {
          description: 'the result of ADD',
        },
      ),
    ),
    'cni.dev/valid-attachments': ValidAttachments,
    'cni.dev/attachments': ValidAttachments,
  },
  { description: 'a CNI network configuration' },
);
export type CniConfig = Type.Static<typeof CniConfig>;

export const checkConfig = checker(CniConfig);

/** Validates only the fields that identify an attachment, so that a mistake that made ADD fail does not make DEL fail too. */
export const checkConfigOfDel = checker(
  Type.Object(
    { cniVersion: Version, name: Name, ipam: Type.Object({ host: Type.Optional(Type.String()) }) },
    { description: 'a CNI network configuration' },
  ),
);

/** @throws PoolError `invalid_request` */
export function requireVersion({ cniVersion }: CniConfig): void {
  if (!VERSIONS.includes(cniVersion)) throw invalid('cniVersion', `it must be one of ${VERSIONS.join(', ')}`);
}

/**
 * Validates the routes early: the calling plugin would refuse a bad route only after the allocation.
 *
 * @throws PoolError `invalid_request`
 */
export function requireValidRoutes({ ipam: { routes = [] } }: CniConfig): void {
  for (const [index, { dst, gw }] of routes.entries()) {
    const field = `ipam.routes[${index}]`;
    const { family } = cidrField(`${field}.dst`, dst);
    if (gw !== undefined && addressField(`${field}.gw`, gw).family !== family) {
      throw invalid(`${field}.gw`, `it must be an IPv${family} address, like its destination ${dst}`);
    }
  }
}

/** Advice for each setting of the `host-local` plugin, because users often reuse their configurations for it. */
const HOST_LOCAL_REMEDIES: ReadonlyMap<string, string> = new Map([
  ['resolvConf', 'remove it, and run: ippool network update NETWORK --dns-servers ADDRESSES'],
  ...['ranges', 'subnet', 'rangeStart', 'rangeEnd', 'gateway'].map((name): [string, string] => [
    name,
    'remove it, and set ipam.network to a network from: ippool network add CIDR --range RANGE --gateway ADDRESS',
  ]),
]);

/** @throws PoolError `invalid_request` for an unknown setting, because a misspelled `network` would silently select the default network */
export function attachedNetworksOf({ ipam }: CniConfig): AttachedNetworks {
  const known = Object.keys(Ipam.properties);
  const unknown = Object.keys(ipam).find((name) => !known.includes(name));
  if (unknown === undefined) {
    return { networks: [ipam.network ?? DEFAULT_NETWORK_ID].flat(), vrf: ipam.vrf, pool: ipam.pool };
  }
  const field = `ipam.${unknown.slice(0, 64)}`;
  const remedy = HOST_LOCAL_REMEDIES.get(unknown) ?? `use ${known.join(', ')}`;
  throw new PoolError('invalid_request', `${field} is not supported: ${remedy}`, { unsupported: field });
}
