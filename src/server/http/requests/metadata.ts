import { METADATA_FIELDS, type MetadataField } from '../../../api/metadata/metadata-fields.ts';
import { canonicalValue } from '../../../api/metadata/metadata-values.ts';
import type { MetadataChange } from '../../../features/ipam/networks/networks.ts';

const FIELDS: readonly (readonly [string, MetadataField])[] = Object.entries(METADATA_FIELDS);
/** Maps each metadata name that a request may use, including other products' aliases, to our name. */
const OWN_NAMES: ReadonlyMap<string, string> = new Map(
  FIELDS.flatMap(([name, { aliases = [] }]) => [name, ...aliases].map((one) => [one, name] as const)),
);

/**
 * Separates the metadata in a body from its other fields. Our own names take precedence over aliases.
 *
 * @returns `meta`, which is undefined if the body has no metadata, and the remaining fields
 * @throws PoolError `invalid_request`
 */
export function takeMetadata<Body extends object>(body: Body): { meta: MetadataChange | undefined; rest: Body } {
  const rest: Record<string, unknown> = {};
  const meta: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(body)) {
    const own = OWN_NAMES.get(name);
    if (own === undefined) rest[name] = value;
    else if (value === undefined) continue;
    else if (name === own || !(own in meta)) meta[own] = canonicalValue(own, value);
  }
  return { meta: Object.keys(meta).length === 0 ? undefined : meta, rest: rest as Body };
}
