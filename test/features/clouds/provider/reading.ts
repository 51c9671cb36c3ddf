import assert from 'node:assert/strict';
import type { Location, Resource, ResourceKind } from '../../../../src/features/observed/resource.ts';
import { formatAddress, parseAddress } from '../../../../src/base/net/address.ts';
import { formatCidr, parseCidr } from '../../../../src/base/net/cidr.ts';
import { parseMac } from '../../../../src/base/net/mac.ts';
import { kindsOf, listPages } from '../../../../src/features/clouds/provider/listing.ts';
import type { ListingPage, Provider } from '../../../../src/features/clouds/provider/provider.ts';

/** The resources of a location. */
export interface Located extends Location {
  readonly resources: readonly Resource[];
}

/** A signal that is never aborted. */
export const never = (): AbortSignal => new AbortController().signal;

export function pagesOf(
  provider: Provider,
  kind: ResourceKind,
  at: Location,
  checkpoint?: string,
): Promise<ListingPage[]> {
  return Array.fromAsync(
    listPages(provider, kind, { account: at.account, region: at.region, checkpoint, signal: never() }),
  );
}

/** The resources of pages, each once, sorted by kind and id. */
export function resourcesOf(pages: readonly ListingPage[]): Resource[] {
  const byId = new Map(pages.flatMap(({ resources }) => resources).map((each) => [`${each.kind} ${each.id}`, each]));
  return [...byId].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, resource]) => resource);
}

/** All that a provider has, in each of its locations. */
export async function readSite(provider: Provider): Promise<Located[]> {
  const site: Located[] = [];
  for (const { key: account, regions } of await Array.fromAsync(provider.accounts(never()))) {
    for (const region of regions) {
      const pages: ListingPage[] = [];
      for (const kind of kindsOf(provider)) pages.push(...(await pagesOf(provider, kind, { account, region })));
      site.push({ account, region, resources: resourcesOf(pages) });
    }
  }
  return site;
}

/** Asserts that a resource is plain JSON, that its text is canonical, and that its lists are sorted as text. */
export function assertCanonical(resource: Resource): void {
  assert.deepEqual(resource, JSON.parse(JSON.stringify(resource)), 'a member is undefined, or no JSON');
  assert.notEqual(resource.id, '');
  if (resource.kind === 'vm') return;
  if (resource.kind === 'address') {
    assert.equal(resource.ip, canonicalAddress(resource.ip));
    assert.equal(resource.mac, parseMac(resource.mac ?? ''));
    return;
  }
  assert.deepEqual(resource.cidrs, [...new Set(resource.cidrs.map(canonicalCidr))].sort());
  if (resource.kind === 'network') return;
  const { cidrs, gateway, reserved = [] } = resource;
  assert.ok(cidrs.length > 0, `${resource.id} has no CIDR`);
  assert.equal(gateway, canonicalAddress(gateway ?? ''));
  assert.deepEqual(reserved, [...new Set(reserved.map(canonicalAddress))].sort());
}

function canonicalAddress(text: string): string | undefined {
  const address = parseAddress(text);
  return address && formatAddress(address.family, address.value);
}

function canonicalCidr(text: string): string | undefined {
  const cidr = parseCidr(text);
  return cidr && formatCidr(cidr);
}
