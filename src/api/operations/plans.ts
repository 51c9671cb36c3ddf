import { BULK_BODY_LIMIT } from '../values/limits.ts';
import { PLAN_FORMATS } from '../wording/plan-text.ts';
import { SavedPlan, ListedPlan, Plan, PlanApplication, PlanList, PlanRequest } from '../schemas/plans.ts';
import {
  ACTOR,
  CHANGE,
  METADATA_QUERY,
  NETWORK_METADATA_QUERY,
  type Operations,
  PLACEMENT_PARAMETERS,
} from './operation.ts';
import { FLAG, header, oneOf, path, query, TEXT } from './parameter.ts';

const FORMAT = query(
  'format',
  'json, text (a tree diagram), csv, or tfvars (Terraform variables); default: json',
  oneOf('json', ...PLAN_FORMATS),
);
const PLAN_PATH = path('plan', 'the id of the plan', TEXT);
const TEXTS = ['text/plain', 'text/csv'] as const;

/** Plans of networks. */
export const PLAN_OPERATIONS = {
  '/api/v1/plans': {
    get: {
      summary: 'List saved plans; filters select the plans that add a matching network or container',
      permission: 'read',
      rateClass: 'read',
      parameters: [...PLACEMENT_PARAMETERS, ...METADATA_QUERY, ...NETWORK_METADATA_QUERY],
      responses: { 200: PlanList },
      lines: ListedPlan,
      errors: [400, 503],
    },
    post: {
      summary: 'Plan where networks of the given sizes fit, without creating them',
      permission: 'operate',
      rateClass: 'network',
      parameters: [
        query('save', 'true saves the plan, so that it can be applied', FLAG),
        FORMAT,
        header('Idempotency-Key', 'with save: a repeated request returns the same plan, unless that is applied'),
        ACTOR,
      ],
      body: PlanRequest,
      bodyLimit: BULK_BODY_LIMIT,
      responses: { 200: Plan, 201: SavedPlan },
      texts: TEXTS,
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/plans/{plan}': {
    get: {
      summary: 'Get a plan',
      permission: 'read',
      rateClass: 'read',
      parameters: [PLAN_PATH, FORMAT],
      responses: { 200: SavedPlan },
      texts: TEXTS,
      errors: [400, 404, 503],
    },
    delete: {
      summary: 'Discard a plan; networks that it has added are kept',
      permission: 'operate',
      rateClass: 'network',
      parameters: [PLAN_PATH, ACTOR],
      responses: { 204: null },
      errors: [400, 404, ...CHANGE],
    },
  },
  '/api/v1/plans/{plan}/apply': {
    post: {
      summary: 'Add the networks of a plan atomically, and propose subnets for those that are to be realized',
      permission: 'operate',
      rateClass: 'network',
      parameters: [PLAN_PATH, ACTOR],
      body: PlanApplication,
      isBodyOptional: true,
      responses: { 200: SavedPlan },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/plans/{plan}/rebase': {
    post: {
      summary: 'Recompute a plan for the current free space',
      permission: 'operate',
      rateClass: 'network',
      parameters: [PLAN_PATH, ACTOR],
      responses: { 200: SavedPlan },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
} as const satisfies Operations;
