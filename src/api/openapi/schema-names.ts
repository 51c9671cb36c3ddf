// Gives the schemas in the OpenAPI documents the names under which they are exported. Generated clients name their types after them, so
// a released name must stay; test/api/schema-names.txt lists them.
import * as sidecar from '../schema.ts';
import * as accounts from '../schemas/accounts.ts';
import * as activity from '../schemas/activity.ts';
import * as allocations from '../schemas/allocations.ts';
import * as carving from '../schemas/carving.ts';
import * as check from '../schemas/check.ts';
import * as cluster from '../schemas/cluster.ts';
import * as discovery from '../schemas/discovery.ts';
import * as dns from '../schemas/dns.ts';
import * as drift from '../schemas/drift.ts';
import * as events from '../schemas/events.ts';
import * as execution from '../schemas/execution.ts';
import * as exported from '../schemas/exports.ts';
import * as fencedGroups from '../schemas/fenced-groups.ts';
import * as filter from '../schemas/filter.ts';
import * as forcedStarts from '../schemas/forced-starts.ts';
import * as forecast from '../schemas/forecast.ts';
import * as guests from '../schemas/guests.ts';
import * as history from '../schemas/history.ts';
import * as hostLists from '../schemas/host-lists.ts';
import * as hosts from '../schemas/hosts.ts';
import * as hypervisors from '../schemas/hypervisors.ts';
import * as imports from '../schemas/imports.ts';
import * as inventory from '../schemas/inventory.ts';
import * as invitations from '../schemas/invitations.ts';
import * as jobs from '../schemas/jobs.ts';
import * as joining from '../schemas/joining.ts';
import * as map from '../schemas/map.ts';
import * as networkSummary from '../schemas/network-summary.ts';
import * as networks from '../schemas/networks.ts';
import * as plans from '../schemas/plans.ts';
import * as pools from '../schemas/pools.ts';
import * as proposals from '../schemas/proposals.ts';
import * as providers from '../schemas/providers.ts';
import * as realization from '../schemas/realization.ts';
import * as renumberings from '../schemas/renumberings.ts';
import * as reservations from '../schemas/reservations.ts';
import * as reshaping from '../schemas/reshaping.ts';
import * as search from '../schemas/search.ts';
import * as sightings from '../schemas/sightings.ts';
import * as summary from '../schemas/summary.ts';
import * as tokens from '../schemas/tokens.ts';
import * as usage from '../schemas/usage.ts';
import * as verify from '../schemas/verify.ts';
import * as vms from '../schemas/vms.ts';
import * as webhooks from '../schemas/webhooks.ts';
import * as why from '../schemas/why.ts';

export type Json = Readonly<Record<string, unknown>>;

const MODULES: readonly Json[] = [
  sidecar,
  accounts,
  activity,
  allocations,
  carving,
  check,
  cluster,
  discovery,
  dns,
  drift,
  events,
  execution,
  exported,
  fencedGroups,
  filter,
  forcedStarts,
  forecast,
  guests,
  history,
  hostLists,
  hosts,
  hypervisors,
  imports,
  inventory,
  invitations,
  jobs,
  joining,
  map,
  networkSummary,
  networks,
  plans,
  pools,
  proposals,
  providers,
  realization,
  renumberings,
  reservations,
  reshaping,
  search,
  sightings,
  summary,
  tokens,
  usage,
  verify,
  vms,
  webhooks,
  why,
];

/** Replaces the schemas that have a name with references, and collects those schemas. */
export class SchemaNames {
  /** Maps the JSON text of a schema to its name. Identity would not work, because TypeBox copies a schema to make a field optional. */
  readonly #names = new Map<string, string>();
  readonly #used = new Map<string, unknown>();

  /** @param more further schemas, by name */
  constructor(more: Json = {}) {
    for (const [name, value] of [...MODULES, more].flatMap((module) => Object.entries(module))) {
      if (describesObjects(value)) this.#names.set(JSON.stringify(value), name === 'ErrorBody' ? 'Error' : name);
    }
  }

  /** The schemas that have been referred to, sorted by name. */
  get components(): Json {
    return Object.fromEntries([...this.#used].sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  /** A copy of a part of a document, with a reference in place of each schema that has a name. */
  refer(value: unknown): unknown {
    const name = describesObjects(value) ? this.#names.get(JSON.stringify(value)) : undefined;
    if (name === undefined) return this.#referInside(value);
    if (!this.#used.has(name)) this.#used.set(name, this.#referInside(value));
    return { $ref: `#/components/schemas/${name}` };
  }

  #referInside(value: unknown): unknown {
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map((item) => this.refer(item));
    return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, this.refer(inner)]));
  }
}

/** Lists, texts, and numbers get no name, because a client has its own types for them. */
function describesObjects(value: unknown): boolean {
  const { type, properties, anyOf } = (value ?? {}) as Json;
  return Array.isArray(anyOf) ? anyOf.every(describesObjects) : type === 'object' && properties !== undefined;
}
