// The service words its errors for the API and the command line. The console rewords them for a user who sees only a form.
import { ApiError } from '../client/errors.ts';

/** The labels of the fields whose names in the API would puzzle a user. */
const LABELS: ReadonlyMap<string, string> = new Map([
  ['cidr', 'CIDR'],
  ['vrf', 'VRF'],
  ['min_hosts', 'Hosts'],
  ['growth_factor', 'Growth factor'],
  ['count', 'Networks'],
  ['prefix_length', 'Size'],
  ['reserve_first', '"Exclude the first"'],
  ['reserve_last', '"Exclude the last"'],
  ['excluded', 'The exclusion'],
  ['ranges', 'The range'],
  ['urls', 'Service URLs'],
]);

/** Matches the parentheses in which a remedy is spelled as a route, a JSON field, or a flag. The remedy's words come before them. */
const SPELLING: Readonly<RegExp> = / \((?=[^()]*(?:\b(?:GET|POST|PUT|PATCH|DELETE) |\?\w+=|"\w+":|--[a-z]))[^()]*\)/g;

/** Matches the ID of a network, and the name or the CIDR that some messages add. An ID in a command must stay. */
const NETWORK_ID: Readonly<RegExp> = /(?<!\bippool [\w -]*)\b(net-[\da-z]{8})\b(?: \(([\w.:/-]+)\))?/g;

/** Returns the IDs of the networks that {@link errorTextOf} needs a name for. */
export function unnamedNetworksIn(error: unknown): string[] {
  if (!(error instanceof ApiError)) return [];
  return [...rewordedTextOf(error).matchAll(NETWORK_ID)].flatMap(([, id = '', name]) => (name ? [] : id));
}

/** @param titleOf returns the name or the CIDR of the network with an ID, if it is known */
export function errorTextOf(error: unknown, titleOf: (id: string) => string | undefined): string {
  if (!(error instanceof ApiError)) {
    return error instanceof Error ? error.message : 'The page has failed: load it again';
  }
  return rewordedTextOf(error).replaceAll(NETWORK_ID, (_, id: string, name?: string) => name ?? titleOf(id) ?? id);
}

function rewordedTextOf({ code, details, message }: ApiError): string {
  if (code === 'plan_not_found') return 'This plan does not exist, or has been discarded.';
  if (code === 'plan_outdated') {
    if (typeof details.reason !== 'string') return 'This plan has already been applied. Create a new one.';
    const subnet = details.is_occupied ? ' If that subnet was created from this plan, import it on Drift instead.' : '';
    return `This plan cannot be applied, because ${details.reason}. Choose "Rebase" under "More" to find room again.${subnet}`;
  }
  if (typeof details.special_use === 'string') {
    return `The CIDR overlaps a special-use range (${details.special_use}) that no VM can use. Choose another CIDR.`;
  }
  if (typeof details.outside_gateway === 'string') {
    return `The gateway ${details.outside_gateway} is outside the network. Choose one inside, or check "On-link gateway" if guests reach it directly.`;
  }

  return withLabels(message.replaceAll(SPELLING, '').replace(/: see GET \/api\/v1\/networks .*/, ': see Networks'));
}

/** Replaces the names of the fields with which a message begins. Later words may be a user's own text. */
function withLabels(message: string): string {
  const labelOf = (name: string) => LABELS.get(name) ?? name;
  return message
    .replace(
      /^requirements\[(\d+)\]\.(\w+)/,
      (_, nth: string, name: string) => `${name} of requirement ${Number(nth) + 1}`,
    )
    .replace(/^\w+(?: and \w+)?(?= )/, (names) => names.split(' ').map(labelOf).join(' '));
}
