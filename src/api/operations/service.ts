import { BULK_BODY_LIMIT } from '../values/limits.ts';
import { Export } from '../schemas/exports.ts';
import { ImportResponse, ImportBody } from '../schemas/imports.ts';
import { HealthReport, Liveness, Readiness } from '../schema.ts';
import { ACTOR, CHANGE, type Operations, VRF_QUERY } from './operation.ts';
import { FLAG, NAME, query } from './parameter.ts';

/** The only operation that the separate metrics port serves. */
export const METRICS_OPERATIONS = {
  '/metrics': {
    get: {
      acceptsAnyQuery: true,
      summary: 'Get metrics in the Prometheus text format; a token that is limited to networks sees only their metrics',
      permission: 'read',
      rateClass: 'read',
      catchesUp: false,
      contentType: 'text/plain',
      responses: { 200: { type: 'string' } },
      errors: [503],
    },
  },
} as const satisfies Operations;

/** Export, import, health, metrics, and the OpenAPI documents. */
export const SERVICE_OPERATIONS = {
  ...METRICS_OPERATIONS,
  '/api/v1/export': {
    get: {
      summary: 'Export the state in a form that an import can restore',
      permission: 'read',
      rateClass: 'bulk',
      parameters: [query('network', 'only this network, by its id, name, or CIDR', NAME), VRF_QUERY],
      responses: { 200: Export },
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/import': {
    post: {
      summary: 'Restore an export, or add networks and allocations; if a row is refused, nothing changes',
      permission: 'operate',
      rateClass: 'bulk',
      parameters: [query('dry_run', 'report the result without changing anything', FLAG), ACTOR],
      body: ImportBody,
      bodyLimit: BULK_BODY_LIMIT,
      responses: { 200: ImportResponse },
      errors: [400, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/health': {
    get: {
      acceptsAnyQuery: true,
      summary: 'Show status, version, and uptime; 503 only while the service shuts down',
      permission: 'public',
      rateClass: 'none',
      responses: { 200: HealthReport, 503: HealthReport },
      errors: [],
    },
  },
  '/api/v1/openapi.json': {
    get: {
      acceptsAnyQuery: true,
      summary: 'Get this document',
      permission: 'public',
      rateClass: 'none',
      responses: { 200: { type: 'object' } },
      errors: [],
    },
  },
  '/api/v1/openapi-hook.json': {
    get: {
      summary: 'Get a small OpenAPI 3.0 document that has only the calls of a hook',
      permission: 'public',
      rateClass: 'none',
      responses: { 200: { type: 'object' } },
      errors: [],
    },
  },
  '/livez': {
    get: {
      acceptsAnyQuery: true,
      summary: 'Check that the process is running',
      permission: 'public',
      rateClass: 'none',
      responses: { 200: Liveness },
      errors: [],
    },
  },
  '/readyz': {
    get: {
      acceptsAnyQuery: true,
      summary: 'Check that the service accepts requests',
      permission: 'public',
      rateClass: 'none',
      responses: { 200: Readiness, 503: Readiness },
      errors: [],
    },
  },
  '/healthz': {
    get: {
      acceptsAnyQuery: true,
      summary: 'The same as /readyz',
      permission: 'public',
      rateClass: 'none',
      responses: { 200: Readiness, 503: Readiness },
      errors: [],
    },
  },
} as const satisfies Operations;
