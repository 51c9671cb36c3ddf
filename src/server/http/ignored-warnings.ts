// The warnings about the ignored names of a request; ignored-names.ts counts them.
import { isDeepStrictEqual } from 'node:util';
import type { Context } from 'koa';
import { isSetting } from '../../api/unknown-names/intent.ts';
import { type Ignored, MAX_IGNORED_NAMES } from '../../api/unknown-names/names.ts';

export function ignoredOf(ctx: Context): readonly Ignored[] | undefined {
  return ctx.state.ignored as readonly Ignored[] | undefined;
}

/** Adds the ignored names to the `warnings` of a response's body, because curl shows no headers. A list has no place for them. */
export function withIgnored(body: object, ignored: readonly Ignored[] = []): object {
  if (ignored.length === 0 || Array.isArray(body)) return body;
  // If a client sends an earlier response back, its read-only fields need no warning, and neither do settings that match the result.
  const isSentBack = ignored.some(({ path }) => path === 'allocated_at' || path === 'created_at');
  const isExpected = ({ path, value }: Ignored) =>
    Object.hasOwn(body, path) &&
    value !== undefined &&
    (!isSetting(path) || isDeepStrictEqual(value, Reflect.get(body, path)));
  const lost = isSentBack ? ignored.filter((each) => !isExpected(each)) : ignored;
  const { warnings = [] } = body as { readonly warnings?: readonly string[] };
  return lost.length === 0 ? body : { ...body, warnings: [...warnings, ...describeIgnored(lost)] };
}

/** Returns a sentence for each name with a remedy, one that lists the unknown names, and one for each of the first ten invalid values. */
export function describeIgnored(ignored: readonly Ignored[]): string[] {
  const unknown = ignored.filter(({ problem, remedy }) => (problem ?? remedy) === undefined);
  const shown = unknown
    .slice(0, MAX_IGNORED_NAMES)
    .map(({ path, suggestion }) => `${printableFieldName(path)}${suggestion ? ` (did you mean ${suggestion}?)` : ''}`);
  const more = unknown.length > shown.length ? ` and ${unknown.length - shown.length} more` : '';
  const invalid = ignored.flatMap(({ path, problem }) =>
    problem === undefined ? [] : `${problem}. The field ${path} was ignored`,
  );
  return [
    ...ignored.flatMap(({ path, remedy }) =>
      remedy === undefined ? [] : `${printableFieldName(path)} was ignored: ${remedy}`,
    ),
    ...(shown.length > 0 ? [`Unknown names are ignored: ${shown.join(', ')}${more}`] : []),
    ...invalid.slice(0, MAX_IGNORED_NAMES),
  ];
}

/** Shortens a name and makes it safe for a `Warning` header, by replacing quotes and other unusual characters with `?`. */
export function printableFieldName(name: string): string {
  return name.slice(0, 64).replaceAll(/[^\w.[\]-]/g, '?');
}
