import type { TSchema } from 'typebox';
import type { AccessRule } from '../../core/access/permissions.ts';
import {
  FLAG,
  header,
  ID_TEXT,
  integer,
  NAME,
  oneOf,
  type Parameter,
  query,
  RANGE,
  SEARCH_TERMS,
  TEXT,
  VRF,
} from './parameter.ts';

/*
 * operations/ has a file for each topic, and ../endpoints.ts joins their tables. An `Operation` declares who may call it, its rate class,
 * its parameters (parameter.ts), and the schemas of its body and responses (../schemas/). The tables are declared `as const`, so the
 * compiler derives the inputs of the handlers and the results of the client from them. This file also has the parameters that many
 * operations share.
 */

/**
 * The rate limit that a request counts against. A release counts as a read, which has the highest limit, because an address that
 * cannot be released is lost.
 */
export type RateClass = 'allocate' | 'reserve' | 'network' | 'bulk' | 'read';

/** An endpoint: who may call it, how its requests are parsed and validated, and how the OpenAPI document describes it. */
export interface Operation extends AccessRule {
  readonly summary: string;
  readonly rateClass: RateClass | 'none';
  readonly parameters?: readonly Parameter[];
  /** Values of the last path parameter that belong to other routes, such as `stats` in `/api/v1/ip/{vm_id}`. */
  readonly reserved?: readonly string[];
  readonly body?: TSchema;
  /** Set if the body is not JSON. Its handler gets the text, and checks it. */
  readonly bodyType?: 'text/plain';
  /** The maximum size of the body in bytes. The default is 64 KiB. */
  readonly bodyLimit?: number;
  readonly isBodyOptional?: boolean;
  /** The schema of each successful response; null if it has no body. */
  readonly responses: Readonly<Record<number, TSchema | object | null>>;
  /** The media type of the successful responses. The default is JSON. */
  readonly contentType?: string;
  /** The text media types in which the response is also available. */
  readonly texts?: readonly string[];
  /** The schema of a line, if the response is a list and therefore also available as application/x-ndjson. */
  readonly lines?: TSchema;
  /** Whether the list is also available as text/event-stream, which stays open and sends new entries. */
  readonly isStream?: boolean;
  /**
   * Whether a node catches up with its cluster before the handler runs. The default is true for GET only: a change need not wait, because
   * the log refuses a commit that was decided on an outdated state.
   */
  readonly catchesUp?: boolean;
  /** Marks a call that probes, scrapers, and other tools make with parameters of their own, as in `/readyz?verbose`. */
  readonly acceptsAnyQuery?: boolean;
  /** Whether its successful responses have an ETag, for the header If-Match of a change. */
  readonly hasETag?: boolean;
  /** Whether its successful responses may have a note for an agent. */
  readonly hasNote?: boolean;
  /** The error statuses. The OpenAPI document adds 405 and 500, and also 401 and 403 unless this list is empty. */
  readonly errors: readonly number[];
}

export const queryNamesOf = ({ parameters = [] }: Pick<Operation, 'parameters'>): string[] =>
  parameters.flatMap(({ in: place, name }) => (place === 'query' ? name : []));

export const bodyNamesOf = ({ body }: Pick<Operation, 'body'>): string[] =>
  Object.keys((body as { properties?: object } | undefined)?.properties ?? {});

/** A table of operations, by path and then by lowercase method. */
export type Operations = Readonly<Record<string, Readonly<Record<string, Operation>>>>;

/** The error statuses that most changes share: a request from another site, a service that is not ready, a full disk. */
export const CHANGE = [403, 503, 507] as const;

export const LIMIT_QUERY = query(
  'limit',
  'the page size, at most 10,000; for application/x-ndjson, the total number of lines',
  integer(1, 999_999_999),
);

/** Parameters of a list with pages. */
export const PAGE = [
  LIMIT_QUERY,
  query('cursor', 'the position after which the page begins, from the Link header of the previous page', TEXT),
] as const;

/** Parameters of a list whose entries have addresses. */
export const PLACEMENT_PARAMETERS = [
  query('within', 'only results that lie entirely within this CIDR or range', RANGE),
  query('containing', 'only results that contain this address, or this entire CIDR or range', RANGE),
] as const;
export const SEARCH_QUERY = query(
  'search',
  'as in the console: part of a text, an address or its beginning, or a CIDR',
  SEARCH_TERMS,
);
export const NETWORK_QUERY = query(
  'network',
  'the id, name, or CIDR of a network; default: the network named default',
  NAME,
);
export const HOST_FILTER = query('host', 'only VMs that run on this host, or are migrating to it', ID_TEXT);
export const HOST_QUERY = query(
  'host',
  'respond with 409 and release nothing if the VM runs on a different host',
  ID_TEXT,
);
export const VRF_QUERY = query('vrf', 'the VRF of the network or address; may be omitted if unambiguous', VRF);
/** Filters of lists by metadata. */
export const METADATA_QUERY = [
  query('label', 'only results with this label: a key, or a key and value such as team=web', NAME),
  query('role', 'only results with this role', NAME),
  query('purpose', 'only results with this purpose', NAME),
  query('environment', 'only results with this environment', NAME),
] as const;
/** Metadata that networks have, and allocations do not. */
export const NETWORK_METADATA_QUERY = [
  query('account', 'only networks with this account key', NAME),
  query('platform', 'only networks with this platform', NAME),
  query('tier', 'only networks with this tier', NAME),
  query('region', 'only networks in one of these regions, separated by commas', NAME),
] as const;
export const NAMES_QUERY = query(
  'names',
  'also return the alternative field names of this naming scheme',
  oneOf('dotmac'),
);
export const MERGE_QUERY = query('merge', 'true keeps the fields that the body omits', FLAG);
export const IF_MATCH = header(
  'If-Match',
  'respond with 412 and change nothing unless the object has one of these ETags; the default, *, matches any',
);
export const ACTOR = header('X-Actor', 'the actor that the history and the audit log record; default: anonymous');
