// Translates actions into Compute Engine requests, and rejects in advance the actions that break its rules for names and sizes.
import type { CreateSubnet, ProviderAction } from '../../drift/action.ts';
import { actionCidrOf, requireRouter, requireThat } from '../cloud-rules.ts';
import type { PlannedCall } from '../writer.ts';
import { describeMark } from './resources.ts';
import { GCP_REGION, type GcpSettings } from './settings.ts';

/** The format of resource names in Compute Engine, which follows RFC 1035. */
const NAME = /^[a-z](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
const NAME_RULE = 'up to 63 lowercase letters, digits, and hyphens that begin with a letter, such as web-1';

/** See `ProviderWriter.callsOf`. */
export function gcpCallsOf(action: ProviderAction, { projects, regions }: GcpSettings): PlannedCall[] {
  const { kind, account, region, cidr } = action;
  // Refuse an action in a project or region that the provider does not read.
  const accounts = projects.map((project) => `gcp:${project}`);
  requireThat(accounts.includes(account), 'account', `a project that the provider reads, such as ${accounts[0] ?? ''}`);
  const rule = `a region that the provider reads, such as ${regions?.[0] ?? 'europe-west1'}`;
  requireThat(regions?.includes(region) ?? GCP_REGION.test(region), 'region', rule);
  requireThat(kind !== 'tag_subnet', 'kind', 'other than tag_subnet: Google Cloud subnetworks have no labels');
  if (kind === 'create_subnet') {
    checkCreation(action);
    const words = Object.entries(insertionOf(action)).map(([name, value]) => `${name}=${value}`);
    return [{ operation: 'subnetworks.insert', detail: words.join(' ') }];
  }
  requireThat(NAME.test(action.subnet), 'subnet', `the name of a subnetwork: ${NAME_RULE}`);
  const target = `subnetwork=${action.subnet}`;
  if (kind === 'delete_subnet') return [{ operation: 'subnetworks.delete', detail: target }];
  checkSize(action);
  if (kind === 'add_range') requireThat(NAME.test(action.name), 'name', NAME_RULE);
  const change = kind === 'add_range' ? `+=${action.name}:${cidr}` : `-=${cidr}`;
  return [{ operation: 'subnetworks.patch', detail: `${target} secondaryIpRanges${change}` }];
}

/** The project of an action that {@link gcpCallsOf} accepts. */
export const projectOf = ({ account }: ProviderAction): string => account.slice('gcp:'.length);

/** Builds the request body for a new subnetwork. The mark is the only tag that it stores. */
export function insertionOf(action: CreateSubnet): Record<string, string> {
  return {
    name: action.name,
    network: `projects/${projectOf(action)}/global/networks/${action.parent ?? ''}`,
    ipCidrRange: action.cidr,
    description: describeMark(action.mark),
  };
}

function checkCreation(action: CreateSubnet): void {
  requireThat(NAME.test(action.parent ?? ''), 'parent', 'the name of a network of the project, such as main');
  requireThat(NAME.test(action.name), 'name', NAME_RULE);
  checkSize(action);
  requireRouter(action, 'Google Cloud');
  requireThat(action.zone === undefined, 'zone', 'omitted: a subnetwork spans all zones of its region');
}

/** https://cloud.google.com/vpc/docs/subnets#ipv4-range-limitations */
function checkSize(action: ProviderAction): void {
  const { family, prefixLength: length } = actionCidrOf(action);
  requireThat(family === 4, 'cidr', 'IPv4: Google Cloud assigns the IPv6 ranges of a subnetwork itself');
  requireThat(length >= 4 && length <= 29, 'cidr', `a /4 to a /29 in Google Cloud, not a /${length}`);
}
