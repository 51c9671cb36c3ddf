import { PoolError } from '../../base/errors.ts';
import { bodyNamesOf, type Operation, queryNamesOf } from '../operations/operation.ts';
import { AllocationRequest } from '../schemas/allocations.ts';
import { KnownNames } from './suggestion.ts';

// The error for an unknown name says what to send instead. Nothing here decides whether a name is refused, except for `refuseDryRun`.

interface UnknownName {
  readonly name: string;
  /** Such as `requests[3].color`. */
  readonly path: string;
  readonly place: 'body' | 'URL';
  /** The names that are allowed in that place. */
  readonly known: KnownNames;
  /** The object that has the request's other names. */
  readonly present: object;
}

/** Maximum number of characters of an unknown name that an error quotes. */
const MAX_SHOWN = 64;

/** Maximum number of known names that an error lists. */
const MAX_LISTED = 12;

/** Our `dry_run`, Kubernetes' `dryRun`, Google's `validateOnly`, and Azure's `whatIf`, with any case and separator. */
const DRY_RUN = /^(?:dry[-_. ]?run|validate[-_. ]?only|what[-_. ]?if)$/i;
const FALSE: readonly unknown[] = [false, null, 0, 'false', '0'];

/** Other words for our names, which no comparison of the spellings would find. */
const SYNONYMS: Readonly<Record<string, RegExp>> = {
  host: /^(?:node|hypervisor|hv)(?:_?(?:id|name))?$/i,
  network: /^(?:net|subnet)(?:_?(?:id|name))?$/i,
  excluded: /^exclu/i,
  dns_servers: /^(?:dns|name_?servers?)$/i,
  nic: /^(?:interface|iface)$/i,
  grace_seconds: /^grace/i,
  search: /^(?:q|query)$/i,
};

export function unknownName(id: string, operation: Operation, unknown: UnknownName): PoolError {
  const { name, path, place, known, present } = unknown;
  if (DRY_RUN.test(name)) return noDryRun(path, operation);

  const field = path.slice(0, MAX_SHOWN);
  const refusal = (text: string, suggestion?: string) =>
    new PoolError('invalid_request', `${field} ${text}`, { field, ...(suggestion && { suggestion }) });

  const otherPlace = place === 'URL' ? 'body' : 'URL';
  const elsewhere = new KnownNames(place === 'URL' ? bodyNamesOf(operation) : queryNamesOf(operation));
  if (elsewhere.all.includes(name)) {
    return refusal(`is in the wrong place: write ${name} in the ${otherPlace}, not in the ${place}`);
  }

  // A mere suggestion of `ttl` would turn a number of hours into as many seconds.
  if (name === 'ttl_hours' && known.all.includes('ttl')) {
    return refusal('is unknown in this call: send ttl, in seconds');
  }

  const near = nearest(name, known, present);
  if (near !== undefined) return misspelled(path, near);

  const nearElsewhere = nearest(name, elsewhere, {});
  if (nearElsewhere !== undefined) {
    return refusal(`is unknown: did you mean ${nearElsewhere}, in the ${otherPlace}?`, nearElsewhere);
  }

  if (id === 'POST /api/v1/ip/allocate' && Object.hasOwn(AllocationRequest.properties, name)) {
    return refusal('is unknown in this call: to set it, use POST /api/v1/allocations');
  }
  if (known.all.length > MAX_LISTED) {
    return refusal('is unknown: remove it, or look up the known names in /api/v1/openapi.json');
  }
  return refusal(`is unknown: ${known.all.length === 0 ? 'remove it' : `the known names are ${known.all.join(', ')}`}`);
}

export function misspelled(path: string, suggestion: string): PoolError {
  const field = path.slice(0, MAX_SHOWN);
  return new PoolError('invalid_request', `${field} is unknown: did you mean ${suggestion}?`, { field, suggestion });
}

/**
 * For a request whose unknown names are ignored. Refuses a name that asks for a dry run, because ignoring it would make the change.
 *
 * @throws PoolError `invalid_request`
 */
export function refuseDryRun(name: string, value: unknown, path = name): void {
  if (DRY_RUN.test(name) && !FALSE.includes(value)) throw noDryRun(path, {});
}

function noDryRun(field: string, operation: Pick<Operation, 'parameters' | 'body'>): PoolError {
  let remedy = 'this call has no dry run';
  if (queryNamesOf(operation).includes('dry_run')) remedy = 'for a dry run, write ?dry_run=true in the URL';
  if (bodyNamesOf(operation).includes('dry_run')) remedy = 'for a dry run, write "dry_run": true in the body';
  return new PoolError('invalid_request', `${field} is not accepted here, so nothing was changed: ${remedy}`, {
    field,
  });
}

function nearest(name: string, known: KnownNames, present: object): string | undefined {
  const isPresent = (one: string) => Object.hasOwn(present, one);
  const isSynonym = (one: string) => Object.hasOwn(SYNONYMS, one) && SYNONYMS[one]?.test(name) && !isPresent(one);
  return known.suggestionFor(name, isPresent) ?? known.all.find(isSynonym);
}
