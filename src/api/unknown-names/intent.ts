import { PoolError } from '../../base/errors.ts';
import { OPERATIONS_BY_ID } from '../endpoints.ts';
import { EFFECTIVE_NAMES } from './established-names.ts';
import type { Operation } from '../operations/operation.ts';

// Recognizes unknown fields and parameters that the client expects to have an effect, so that ignoring them would change the result.

/** Our `dry_run`, Kubernetes' `dryRun`, Google's `validateOnly`, and Azure's `whatIf`, with any case and separator. */
const DRY_RUN = /^(?:dry[-_. ]?run|validate[-_. ]?only|what[-_. ]?if)$/i;
const FALSE: readonly unknown[] = [false, null, 0, 'false', '0'];

/** Words in the names of filters, conditions, and lifetimes, such as `site_id`, `if_host`, and `valid_for`. */
const REQUEST_WORDS: ReadonlySet<string> = new Set([
  'filter',
  'where',
  'query',
  'search',
  'match',
  'only',
  'except',
  'exclude',
  'keep',
  'skip',
  'sort',
  'order',
  'if',
  'unless',
  'expected',
  'cascade',
  'recursive',
  'reserved',
  'id',
  'ids',
  'ttl',
  'lease',
  'expires',
  'expiry',
  'duration',
  'valid',
  'start',
  'end',
  'since',
  'until',
  'before',
  'after',
]);

/** Parameters that are safe to ignore if they have these values. For example, a list without pages is its own first page. */
const NEUTRAL_VALUES: ReadonlyMap<string, string> = new Map([
  ['page', '1'],
  ['offset', '0'],
  ['format', 'json'],
]);

/** In a change, these names only record who makes it and why, so they can be ignored. In a list request, they are filters. */
const ANNOTATIONS: ReadonlySet<string> = new Set(['reason', 'source', 'user', 'actor', 'request_id', 'trace_id']);

export const queryNamesOf = ({ parameters = [] }: Pick<Operation, 'parameters'>): string[] =>
  parameters.flatMap(({ in: place, name }) => (place === 'query' ? name : []));
export const bodyNamesOf = ({ body }: Pick<Operation, 'body'>): string[] =>
  Object.keys((body as { properties?: object } | undefined)?.properties ?? {});

const PARAMETERS: ReadonlySet<string> = new Set(Object.values(OPERATIONS_BY_ID).flatMap(queryNamesOf));
const ALLOCATION_FIELDS: ReadonlySet<string> = new Set(bodyNamesOf(OPERATIONS_BY_ID['POST /api/v1/allocations']));
const SETTINGS: ReadonlySet<string> = new Set([
  ...bodyNamesOf(OPERATIONS_BY_ID['POST /api/v1/networks']),
  ...ALLOCATION_FIELDS,
]);

/** Whether a client can choose this property of a network or an allocation. */
export function isSetting(name: string): boolean {
  return name !== 'id' && SETTINGS.has(name);
}

/** Whether POST /api/v1/allocations has this field. */
export function isAllocationField(name: string): boolean {
  return ALLOCATION_FIELDS.has(name);
}

/**
 * Whether a name asks to skip a check. Ignoring such a name never has a wrong result: the request either does not need it, or
 * fails that check with an error of its own.
 */
export function isOverride(name: string): boolean {
  return name === 'force';
}

/** Whether a name protects a VM from a late deletion. A deletion that ignored it could release the address of a running VM. */
export function isDeletionGuard(name: string): boolean {
  return name === 'instance';
}

/**
 * Whether an unknown name can probably be ignored without changing the intended result. That is false for any name whose value is a list or
 * an object, and for most names that have an effect on another endpoint or look like a filter, a condition, or a lifetime.
 */
export function isHarmless(name: string, value: unknown, purpose: 'list' | 'change'): boolean {
  if (typeof value === 'object' && value !== null) return false;
  if (isOverride(name)) return true;
  if (NEUTRAL_VALUES.has(name)) return NEUTRAL_VALUES.get(name) === value;
  if (ANNOTATIONS.has(name)) return purpose === 'change';
  const words = name
    .replaceAll(/(?<=[a-z\d])(?=[A-Z])/g, '_')
    .toLowerCase()
    .split(/[^a-z\d]/);
  const plain = words.join('_');
  return !EFFECTIVE_NAMES.has(plain) && !words.some((word) => REQUEST_WORDS.has(word));
}

/** Whether a name, in exactly this spelling, is known to affect a request's result. There are few such names, and the test is cheap. */
export function isRequestName(name: string): boolean {
  return PARAMETERS.has(name) || SETTINGS.has(name) || REQUEST_WORDS.has(name) || DRY_RUN.test(name);
}

/**
 * Refuses an unknown name that asks for a dry run: ignoring it would make the change.
 *
 * @param field the path of the name in a body
 * @throws PoolError `invalid_request`
 */
export function refuseDryRun(
  name: string,
  value: unknown,
  operation: Pick<Operation, 'parameters' | 'body'> = {},
  field = name,
): void {
  if (!DRY_RUN.test(name) || FALSE.includes(value)) return;
  let remedy = 'this call has no dry run';
  if (queryNamesOf(operation).includes('dry_run')) remedy = 'for a dry run, write ?dry_run=true in the URL';
  if (bodyNamesOf(operation).includes('dry_run')) remedy = 'for a dry run, write "dry_run": true in the body';
  throw new PoolError('invalid_request', `${field} is not accepted here, so nothing was changed: ${remedy}`, { field });
}
