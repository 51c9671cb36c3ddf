import type { NetworkSpec } from '../../../core/pool/decide/network.ts';
import { type BlockRequirement, invalidRequirement } from './requirement.ts';

/**
 * Where to create the provider's subnet for a planned network. Plans store this object unchanged. A missing field gets its default when the
 * plan is applied.
 */
export interface PlannedSubnet {
  readonly provider?: string | undefined;
  readonly parent?: string | undefined;
  readonly zone?: string | undefined;
}

/** A network or container that a plan adds. */
export interface PlannedNetwork extends BlockRequirement {
  readonly name?: string | undefined;
  readonly settings: Omit<NetworkSpec, 'cidr' | 'name' | 'vrf'>;
  /** If undefined, the requirement does not ask for a subnet at a provider. */
  readonly subnet?: PlannedSubnet | undefined;
}

/** The dimensions by which a blueprint can group networks into containers. */
export const DIMENSIONS = ['region', 'environment', 'account'] as const;
export type Dimension = (typeof DIMENSIONS)[number];

/** One level of a blueprint. It adds a container for each value, inside each container of the previous level. */
export interface BlueprintLevel {
  readonly dimension: Dimension;
  readonly values: readonly string[];
}

const NAME_LENGTH = 64;

/** Makes `count` copies of a requirement: three copies of `web` have the refs `web#1` to `web#3` and the names `web-1` to `web-3`. */
export function times(wanted: PlannedNetwork, count: number): PlannedNetwork[] {
  const { ref, name } = wanted;
  return Array.from({ length: count }, (_, nth) =>
    named({ ...wanted, ref: `${ref}#${nth + 1}` }, name === undefined ? undefined : `${name}-${nth + 1}`),
  );
}

/**
 * Repeats requirements in a container for each combination of values.
 *
 *     region eu, us · environment prd, stg      eu · eu/prd · eu/prd/web · eu/stg · eu/stg/web · us …
 *
 * @throws PoolError `invalid_request` for a name that becomes too long
 */
export function repeated(levels: readonly BlueprintLevel[], all: readonly PlannedNetwork[]): PlannedNetwork[] {
  const [level, ...inner] = levels;
  if (!level) return [...all];
  return level.values.flatMap((value) => {
    const meta = { [level.dimension]: value };
    const name = value.replaceAll(':', '-'); // an account's key contains a colon
    const container: PlannedNetwork = { ref: value, kind: 'container', name, settings: { meta } };
    const parts = repeated(inner, all).map((part) =>
      named(
        {
          ...part,
          ref: `${value}/${part.ref}`,
          parent: part.parent === undefined ? value : `${value}/${part.parent}`,
          settings: { ...part.settings, meta: { ...meta, ...part.settings.meta } },
        },
        part.name === undefined ? undefined : `${name}-${part.name}`,
      ),
    );
    return [container, ...parts];
  });
}

function named(wanted: PlannedNetwork, name: string | undefined): PlannedNetwork {
  if (name === undefined || name.length <= NAME_LENGTH) return { ...wanted, name };
  throw invalidRequirement(wanted, 'name', `${name} is longer than ${NAME_LENGTH} characters`);
}
