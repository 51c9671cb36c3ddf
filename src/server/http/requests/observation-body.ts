import type { ObservationRequest, Resource as ResourceBody } from '../../../api/schemas/discovery.ts';
import { addressField, cidrField, invalid, macField, missing } from '../../../api/validation/fields.ts';
import { mapStepwise, type Steps } from '../../../base/collections/steps.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { formatCidr } from '../../../base/net/cidr.ts';
import type { PushedListing, Resource, ResourceKind } from '../../../features/clouds/service/discovery/discovery.ts';

type Member = keyof ResourceBody;

/** The cost of checking a resource; see {@link Steps}. */
const RESOURCE = 10;
const OF_ALL: readonly Member[] = ['kind', 'id', 'name', 'tags'];
/** The required and the optional fields of each kind of resource. */
const MEMBERS: Readonly<Record<ResourceKind, readonly [required: readonly Member[], optional: readonly Member[]]>> = {
  network: [['cidrs'], ['is_default', 'is_pool']],
  subnet: [
    ['network', 'cidrs'],
    ['gateway', 'reserved', 'is_reserved', 'zone'],
  ],
  address: [
    ['ip', 'source'],
    ['network', 'network_account', 'subnet', 'mac', 'vm', 'hostname'],
  ],
  vm: [[], []],
};

/** Validates and normalizes the listings that a push provider sends. @throws PoolError `invalid_request` for rules beyond the schema */
export function* listingsOf({ provider, listings }: ObservationRequest): Steps<PushedListing[]> {
  const known = new Set<string>();
  const pushed: PushedListing[] = [];
  for (const [
    index,
    { account = `onprem:${provider}`, region = '', kind, complete, resources },
  ] of listings.entries()) {
    const field = `listings[${index}]`;
    if (!isNew(known, `${account} ${region} ${kind}`)) {
      throw invalid(field, 'an earlier listing has the same account, region, and kind; merge the two');
    }
    const ids = new Set<string>();
    const checked = yield* mapStepwise(resources, RESOURCE, (resource, at) => {
      const path = `${field}.resources[${at}]`;
      if (resource.kind !== kind) throw invalid(`${path}.kind`, `it must be ${kind}, the kind of its listing`);
      if (!isNew(ids, resource.id)) throw invalid(`${path}.id`, 'an earlier resource in the listing has the same id');
      checkMembers(path, resource);
      return canonical(path, resource);
    });
    pushed.push({ account, region, kind, isComplete: complete, resources: checked });
  }
  return pushed;
}

function isNew(known: Set<string>, key: string): boolean {
  return !known.has(key) && Boolean(known.add(key));
}

function checkMembers(path: string, resource: ResourceBody): void {
  const { kind, cidrs } = resource;
  const [required, optional] = MEMBERS[kind];
  const absent = required.find((name) => resource[name] === undefined);
  if (absent) throw missing(`${path}.${absent}`, `it is required for the kind ${kind}`);
  const isKnown = (name: Member) => OF_ALL.includes(name) || required.includes(name) || optional.includes(name);
  const stray = (Object.keys(resource) as Member[]).find((name) => !isKnown(name));
  if (stray) throw invalid(`${path}.${stray}`, `it does not apply to the kind ${kind}; omit it`);
  if (kind === 'subnet' && cidrs?.length === 0) throw invalid(`${path}.cidrs`, 'a subnet must have at least one');
}

function canonical(path: string, { is_default, is_pool, is_reserved, ...resource }: ResourceBody): Resource {
  const { cidrs, reserved, gateway, ip, mac } = resource;
  const addressOf = (name: Member, text: string) => {
    const { family, value } = addressField(`${path}.${name}`, text);
    return formatAddress(family, value);
  };
  return {
    ...resource,
    ...(cidrs && { cidrs: sorted(cidrs.map((text) => formatCidr(cidrField(`${path}.cidrs`, text)))) }),
    ...(reserved && { reserved: sorted(reserved.map((text) => addressOf('reserved', text))) }),
    ...(gateway !== undefined && { gateway: addressOf('gateway', gateway) }),
    ...(ip !== undefined && { ip: addressOf('ip', ip) }),
    ...(mac !== undefined && { mac: macField(`${path}.mac`, mac) }),
    ...(is_default && { is_default }),
    ...(is_pool && { is_pool }),
    ...(is_reserved && { is_reserved }),
  } as Resource;
}

const sorted = (texts: readonly string[]): string[] => [...new Set(texts)].sort();
