// The warnings about the fields of a request that were accepted, but had no effect (see api/unknown-names/).
import { isDeepStrictEqual } from 'node:util';
import type { Context } from 'koa';
import { type Ignored, MAX_IGNORED_NAMES } from '../../api/unknown-names/members.ts';
import { addWarnings } from './warning.ts';

/** Sets a `Warning` header, and keeps the names for the body. */
export function reportIgnored(ctx: Context, ignored: readonly Ignored[]): void {
  if (ignored.length === 0) return;
  addWarnings(ctx, describeIgnored(ignored));
  ctx.state.ignored = [...(ignoredOf(ctx) ?? []), ...ignored];
}

export function ignoredOf(ctx: Context): readonly Ignored[] | undefined {
  return ctx.state.ignored as readonly Ignored[] | undefined;
}

/** Adds the ignored names to the `warnings` of a response's body, because curl shows no headers. A list has no place for them. */
export function withIgnored(body: object, ignored: readonly Ignored[] = []): object {
  if (ignored.length === 0 || Array.isArray(body)) return body;

  // If a client sends an earlier response back, a setting that matches the result needs no warning.
  const lost = ignored.filter(
    ({ path, value }) => value === undefined || !isDeepStrictEqual(value, Reflect.get(body, path)),
  );
  const { warnings = [] } = body as { readonly warnings?: readonly string[] };
  return lost.length === 0 ? body : { ...body, warnings: [...warnings, describeIgnored(lost)] };
}

function describeIgnored(ignored: readonly Ignored[]): string {
  const shown = ignored
    .slice(0, MAX_IGNORED_NAMES)
    .map(({ path, suggestion }) => `${printableFieldName(path)}${suggestion ? ` (did you mean ${suggestion}?)` : ''}`);
  const more = ignored.length > shown.length ? ` and ${ignored.length - shown.length} more` : '';
  return `Unknown names are ignored: ${shown.join(', ')}${more}`;
}

/** Shortens a name, and replaces quotes and other unusual characters with `?`. */
function printableFieldName(name: string): string {
  return name.slice(0, 64).replaceAll(/[^\w.[\]-]/g, '?');
}
