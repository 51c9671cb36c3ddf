import { invalid } from '../../../api/validation/fields.ts';

/** The query parameters that format a result instead of filtering it. `exclude` applies only to `config_context`, which we lack. */
export const PRESENTATION: readonly string[] = [
  'limit',
  'offset',
  'ordering',
  'brief',
  'fields',
  'omit',
  'exclude',
  'format',
];

/** The fields that NetBox shows with `brief`, for all kinds of objects combined. */
const BRIEF: readonly string[] = [
  'id',
  'url',
  'display',
  'family',
  'description',
  'address',
  'prefix',
  '_depth',
  'start_address',
  'end_address',
  'name',
  'rd',
];

/** Removes the fields of an object that the client does not want. */
export type FieldSelector = (view: object) => object;

/** As in NetBox, only the first of `fields`, `omit`, and `brief` counts, and unknown names are ignored. @throws PoolError `invalid_request` */
export function selectionOf(method: string, query: URLSearchParams): FieldSelector {
  if (!['', 'json', 'api'].includes(query.get('format') ?? '')) throw invalid('format', 'it must be json');
  const fields = namesInParameter(query, 'fields');
  const omitted = namesInParameter(query, 'omit');
  const keeping =
    (isKept: (name: string) => boolean): FieldSelector =>
    (view) =>
      Object.fromEntries(Object.entries(view).filter(([name]) => isKept(name)));
  if (fields.size > 0) return keeping((name) => fields.has(name));
  if (omitted.size > 0) return keeping((name) => !omitted.has(name));
  return method === 'GET' && query.get('brief') ? keeping((name) => BRIEF.includes(name)) : (view) => view;
}

/** The names in a parameter such as `fields=id,address`. */
export function namesInParameter(query: URLSearchParams, parameter: string): ReadonlySet<string> {
  const names = query.getAll(parameter).flatMap((text) => text.split(','));
  return new Set(names.map((name) => name.trim()).filter((name) => name !== ''));
}
