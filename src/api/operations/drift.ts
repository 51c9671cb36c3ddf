import {
  Drift,
  DriftList,
  DriftProposalReport,
  DriftProposalRequest,
  DriftRule,
  DriftRuleList,
  DriftSummary,
  IgnoreRequest,
  Link,
  LinkList,
  LinkRequest,
  Mapping,
  MappingList,
  MappingRequest,
  RemedyReport,
  RemedyRequest,
} from '../schemas/drift.ts';
import { DRIFT_KIND_WORDS, DRIFT_SEVERITIES, DRIFT_STATUSES } from '../wording/drift-words.ts';
import {
  ACTOR,
  CHANGE,
  METADATA_QUERY,
  NETWORK_METADATA_QUERY,
  MERGE_QUERY,
  type Operations,
  PAGE,
  PLACEMENT_PARAMETERS,
} from './operation.ts';
import { NAME, oneOf, path, query, someOf, TEXT, VRF } from './parameter.ts';

const FILTERS = [
  query('kind', `only these kinds, separated by commas: ${DRIFT_KIND_WORDS.join(', ')}`, someOf(DRIFT_KIND_WORDS)),
  query(
    'severity',
    `only these severities, separated by commas: ${DRIFT_SEVERITIES.join(', ')}`,
    someOf(DRIFT_SEVERITIES),
  ),
  query('provider', 'only drift at this provider', NAME),
  ...NETWORK_METADATA_QUERY,
  ...METADATA_QUERY,
  ...PLACEMENT_PARAMETERS,
  query('vrf', 'only in this VRF', VRF),
  query('network', 'only drift in this network or container, by id, name, or CIDR', NAME),
] as const;
const DRIFT = path('drift', 'the id of the drift', TEXT);
const WITH_BODY = [400, 404, 413, 415, ...CHANGE] as const;

/** Drift between the providers and ippool, and its remedies. */
export const DRIFT_OPERATIONS = {
  '/api/v1/drift': {
    get: {
      summary: 'List drift between the providers and ippool, most severe first',
      permission: 'read',
      rateClass: 'read',
      parameters: [...FILTERS, query('status', 'default: open', oneOf(...DRIFT_STATUSES)), ...PAGE],
      responses: { 200: DriftList },
      lines: Drift,
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/drift/summary': {
    get: {
      summary: 'Count drift by severity and by kind',
      permission: 'read',
      rateClass: 'read',
      parameters: FILTERS,
      responses: { 200: DriftSummary },
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/drift/remedies': {
    post: {
      summary: 'Resolve drift by changing the records of ippool; a dry run unless dry_run is false',
      permission: 'operate',
      rateClass: 'network',
      parameters: [...FILTERS, ACTOR],
      body: RemedyRequest,
      responses: { 200: RemedyReport },
      errors: [409, ...WITH_BODY],
    },
  },
  '/api/v1/drift/proposals': {
    post: {
      summary: 'Propose provider changes that resolve drift; a dry run unless dry_run is false',
      permission: 'operate',
      rateClass: 'network',
      parameters: [...FILTERS, ACTOR],
      body: DriftProposalRequest,
      responses: { 200: DriftProposalReport },
      errors: [409, ...WITH_BODY],
    },
  },
  '/api/v1/drift/links': {
    get: {
      summary: 'List the links from networks and containers to observed resources',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: LinkList },
      lines: Link,
      errors: [400, 503],
    },
    post: {
      summary: 'Link an observed subnet to a network, or an observed network to a container',
      permission: 'operate',
      rateClass: 'network',
      parameters: [ACTOR],
      body: LinkRequest,
      responses: { 200: Link },
      errors: [409, ...WITH_BODY],
    },
  },
  '/api/v1/drift/links/{network}': {
    delete: {
      summary: 'Remove the links of a network or container',
      permission: 'operate',
      rateClass: 'network',
      parameters: [
        path('network', 'the id, name, or CIDR of the network or container', TEXT),
        query('vrf', 'the VRF of the network; may be omitted if unambiguous', VRF),
        query('observation', 'only the link to the resource with this key', NAME),
        ACTOR,
      ],
      responses: { 204: null },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/drift/vrfs': {
    get: {
      summary: 'List the observed networks with the VRFs that they map to',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: MappingList },
      lines: Mapping,
      errors: [400, 403, 503],
    },
    post: {
      summary: 'Set or remove the manual VRF mapping of an observed network',
      permission: 'operate',
      rateClass: 'network',
      parameters: [ACTOR],
      body: MappingRequest,
      responses: { 200: Mapping },
      errors: [400, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/drift/rules': {
    get: {
      summary: 'List the rules for VRFs, severities, and unseen addresses, in the order in which they apply',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: DriftRuleList },
      lines: DriftRule,
      errors: [400, 403, 503],
    },
    post: {
      summary: 'Create or replace a drift rule',
      permission: 'admin',
      rateClass: 'network',
      parameters: [MERGE_QUERY, ACTOR],
      body: DriftRule,
      responses: { 200: DriftRule },
      errors: [400, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/drift/rules/{rule}': {
    delete: {
      summary: 'Remove a rule',
      permission: 'admin',
      rateClass: 'network',
      parameters: [path('rule', 'the name of the rule', TEXT), ACTOR],
      responses: { 204: null },
      errors: [400, 404, ...CHANGE],
    },
  },
  '/api/v1/drift/items/{drift}': {
    get: {
      summary: 'Get a drift with its observed and desired state',
      permission: 'read',
      rateClass: 'read',
      parameters: [DRIFT],
      responses: { 200: Drift },
      errors: [400, 404, 503],
    },
  },
  '/api/v1/drift/items/{drift}/ignore': {
    post: {
      summary: 'Ignore a drift until a date, with a reason',
      permission: 'operate',
      rateClass: 'network',
      parameters: [DRIFT, ACTOR],
      body: IgnoreRequest,
      responses: { 200: Drift },
      errors: WITH_BODY,
    },
    delete: {
      summary: 'Stop ignoring a drift',
      permission: 'operate',
      rateClass: 'network',
      parameters: [DRIFT, ACTOR],
      responses: { 204: null },
      errors: [400, 404, ...CHANGE],
    },
  },
} as const satisfies Operations;
