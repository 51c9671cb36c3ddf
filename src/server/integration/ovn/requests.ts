import { createHash } from 'node:crypto';
import * as Type from 'typebox';
import { addressField, cidrField, invalid } from '../../../api/validation/fields.ts';
import { checker } from '../../../api/validation/validate.ts';
import type { Address } from '../../../base/net/address.ts';
import { contains, lastAddress } from '../../../base/net/cidr.ts';
import type { Range } from '../../../base/net/range.ts';
import type { OvnMembership, OvnSubnet } from '../../../features/ipam/ovn/registrations.ts';
import type { WorkloadRequest } from '../../../features/ipam/ovn/workloads.ts';

// The requests of OVN-Kubernetes. Unknown fields are ignored, because its API contract may add fields within a version.

/** A network name: the pattern from the API contract, with the length that Kubernetes allows. */
const NETWORK = /^[a-z0-9](?:[-a-z0-9]{0,251}[a-z0-9])?$/;
/** The longest network name that still fits into the VRF name and the network names that are derived from it. */
const LONGEST_NAME = 59;
/** A cluster name must be a valid token name, and short enough for a tag. */
const CLUSTER = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,58}[A-Za-z0-9])?$/;
/** The maximum length of a workload ID or an owner. Kubernetes builds them from a namespace, a name, and a UID: up to 354 characters. */
const LONGEST = 512;

const texts = (what: string, maxItems: number) =>
  Type.Union([Type.Array(Type.String({ maxLength: 64 }), { maxItems }), Type.Null()], {
    description: `a list of at most ${maxItems} ${what}`,
  });
const word = (least: number) =>
  Type.String({
    pattern: `^[ -~]{${least},${LONGEST}}$`,
    description: `${least} to ${LONGEST} printable ASCII characters`,
  });

const Registration = Type.Object(
  {
    subnets: Type.Array(Type.String({ maxLength: 64 }), {
      minItems: 1,
      maxItems: 2,
      description: 'one CIDR, or one of each family',
    }),
    exclude_ips: Type.Optional(texts('addresses', 128)),
    exclude_subnets: Type.Optional(texts('CIDRs', 128)),
  },
  { description: 'an object with subnets' },
);
const Allocation = Type.Object(
  { workload_id: word(1), owner: Type.Optional(word(0)), requested_ips: Type.Optional(texts('addresses', 2)) },
  { description: 'an object with workload_id' },
);
export const checkRegistration = checker(Registration);
export const checkAllocation = checker(Allocation);

/** @throws PoolError `invalid_request` */
export function toMembership({ network = '', cluster = '' }: Readonly<Record<string, string>>): OvnMembership {
  if (!NETWORK.test(network)) {
    throw invalid(
      'network',
      'it must be 1 to 253 lowercase letters, digits, and hyphens, with no hyphen first or last',
    );
  }
  return { name: shortened(network), fullName: network, cluster };
}

/** Shortens a long name with a hash. The result contains a dot, so it cannot equal a name that the contract allows. */
function shortened(name: string): string {
  if (name.length <= LONGEST_NAME) return name;
  return `${name.slice(0, LONGEST_NAME - 17)}.${createHash('sha256').update(name).digest('hex').slice(0, 16)}`;
}

/** Only a registration checks the name, so that a cluster that was refused can still clean up. @throws PoolError `invalid_request` */
export function requireValidCluster({ cluster }: OvnMembership): void {
  if (!CLUSTER.test(cluster)) throw invalid('cluster', 'it must be 1 to 60 letters, digits, and . _ -');
}

/** Returns the subnets of a registration, IPv4 first. @throws PoolError `invalid_request` */
export function parseOvnSubnets(body: Type.Static<typeof Registration>): OvnSubnet[] {
  const cidrs = oneOfEach(
    'subnets',
    body.subnets.map((text) => cidrField('subnets', text)),
  );
  const subnets = cidrs.map((cidr) => ({ cidr, excluded: [] as Range[] }));
  const exclude = (field: string, text: string, range: Range) => {
    const { family, first, last } = range;
    const subnet = subnets.find(({ cidr }) => [first, last].every((value) => contains(cidr, { family, value })));
    if (!subnet) throw invalid(field, `${text} must lie in one of the subnets`);
    subnet.excluded.push(range);
  };
  for (const text of body.exclude_ips ?? []) {
    const { family, value } = addressField('exclude_ips', text);
    exclude('exclude_ips', text, { family, first: value, last: value });
  }
  for (const text of body.exclude_subnets ?? []) {
    const cidr = cidrField('exclude_subnets', text);
    exclude('exclude_subnets', text, { family: cidr.family, first: cidr.base, last: lastAddress(cidr) });
  }
  return subnets;
}

/** @throws PoolError `invalid_request` */
export function toWorkload(membership: OvnMembership, body: Type.Static<typeof Allocation>): WorkloadRequest {
  const { workload_id: workload } = body;
  const reference = `${membership.cluster}/${workload}`;
  const owner = body.owner === '' ? undefined : body.owner;
  const vm_id = owner === undefined ? vmIdOf('workload', reference) : vmIdOf('owner', owner);
  // An address may be followed by its subnet's prefix length, which is ignored.
  const addresses = (body.requested_ips ?? []).map((text) =>
    addressField('requested_ips', text.replace(/\/\d{1,3}$/, '')),
  );
  return { ...membership, workload, owner, vm_id, addresses: oneOfEach('requested_ips', addresses) };
}

/** Returns a valid VM ID that people can recognize. The hash distinguishes texts that become equal when they are sanitized. */
function vmIdOf(kind: 'workload' | 'owner', text: string): string {
  const digest = createHash('sha256').update(`${kind} ${text}`).digest('hex').slice(0, 24);
  return `${text.replaceAll(/[^\w.-]|^\W/g, '_').slice(0, 100)}~${digest}`;
}

function oneOfEach<T extends Pick<Address, 'family'>>(field: string, values: T[]): T[] {
  const [first, second] = values;
  if (second && second.family === first?.family) {
    throw invalid(field, 'it must contain at most one entry per address family');
  }
  return values.sort((a, b) => a.family - b.family);
}
