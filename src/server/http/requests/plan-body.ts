import { cidrField, invalid } from '../../../api/validation/fields.ts';
import { BULK_BODY_LIMIT, PLAN_LIMIT } from '../../../api/values/limits.ts';
import type { PlanRequest, Requirement } from '../../../api/schemas/plans.ts';
import {
  DIMENSIONS,
  type BlueprintLevel,
  repeated,
  times,
  type PlannedNetwork,
} from '../../../features/ipam/planning/plans.ts';
import type { PlanSpec } from '../../../features/ipam/planning/plan-draft.ts';
import { containerSpecOf } from './container-spec.ts';
import { withOwnNames } from './own-names.ts';
import { refuseRealizing, takeRealizing } from '../realization.ts';
import { specOf } from './network-body.ts';
import type { Templates } from './templates.ts';

/**
 * Converts the body of a plan request. It also accepts the fields of DotMac (`supernet`, `preferred_size`) and of CloudPAM (`pools` with
 * `type` and `parent_ref`).
 *
 * @throws PoolError `invalid_request`
 */
export function planSpecOf(body: PlanRequest, templates: Templates): PlanSpec & { description?: string } {
  const requirements = body.requirements ?? body.pools ?? [];
  if (requirements.length === 0) throw invalid('requirements', 'it is empty; add at least one requirement');

  const levels = (body.blueprint ?? []).map(levelOf);
  const count = requirements.reduce((sum, requirement) => sum + (requirement.count ?? 1), 0);
  if (levels.reduceRight((sum, { values }) => values.length * (sum + 1), count) > PLAN_LIMIT) {
    throw invalid(
      'requirements',
      `count and blueprint expand it to more than ${PLAN_LIMIT} entries; split it into several plans`,
    );
  }

  const refs = new Refs();
  let bytes = 0;
  const wanted = requirements.flatMap((requirement) => {
    const one = wantedOf(requirement, refs.of(requirement), templates, body.tenant_id ?? null);
    bytes += Buffer.byteLength(JSON.stringify(requirement)) * (requirement.count ?? 1);
    return typeof requirement.count === 'number' ? times(one, requirement.count) : [one];
  });
  // Every copy is stored in full, so a body of 10 KB could otherwise become a record of 100 MB.
  if (levels.reduce((sum, { values }) => sum * values.length, bytes) > BULK_BODY_LIMIT) {
    const size = `${BULK_BODY_LIMIT / 2 ** 20} MiB`;
    throw invalid('requirements', `count and blueprint expand it to more than ${size}; split it into several plans`);
  }

  return {
    name: body.name ?? undefined,
    ...(body.description ? { description: body.description } : {}),
    container: body.container ?? body.supernet ?? undefined,
    vrf: body.vrf ?? undefined,
    isDeclarative: body.declarative === true,
    strategy: body.strategy ?? 'priority',
    wanted: repeated(levels, wanted),
  };
}

function levelOf(level: NonNullable<PlanRequest['blueprint']>[number]): BlueprintLevel {
  const dimension = DIMENSIONS.find((each) => level[each] !== undefined) ?? 'region';
  return { dimension, values: level[dimension] ?? [] };
}

function wantedOf(
  requirement: Requirement,
  ref: string,
  templates: Templates,
  tenant_id: string | null,
): PlannedNetwork {
  const { kind = 'network' } = withOwnNames(requirement);
  const { parent_ref, name, cidr, prefix_length, preferred_size, min_hosts, max_hosts, growth_factor, ...more } =
    requirement;
  const { ref: _, count: __, priority, ...requested } = more;

  const { realizing, rest } = takeRealizing(requested);
  if (kind === 'container') refuseRealizing(realizing);
  const { name: ___, vrf: ____, ...settings } = specOf({ ...templates.complete(rest), tenant_id });
  if (kind === 'container') containerSpecOf(settings);

  return {
    ref,
    kind,
    parent: parent_ref ?? undefined,
    name: name ?? undefined,
    cidr: cidr ? cidrField('cidr', cidr) : undefined,
    prefixLength: prefix_length ?? preferred_size ?? undefined,
    minHosts: min_hosts ?? undefined,
    maxHosts: max_hosts ?? undefined,
    growth: growth_factor ?? undefined,
    priority: priority ?? undefined,
    purpose: requirement.purpose ?? undefined,
    settings,
    subnet: realizing.realize ? realizing.request : undefined,
  };
}

/** Generates a ref for a requirement that has none: its name, its purpose, or `network`, with a number appended if that is taken. */
class Refs {
  readonly #used = new Map<string, number>();

  of({ ref, name, purpose }: Requirement): string {
    if (ref) return ref;
    const text = name ?? (purpose || 'network');
    const count = (this.#used.get(text) ?? 0) + 1;
    this.#used.set(text, count);
    return count === 1 ? text : `${text}#${count}`;
  }
}
