import { DiscoveredResource, DiscoveredResourceList, ObservationRequest } from '../schemas/discovery.ts';
import { BULK_BODY_LIMIT } from '../values/limits.ts';
import {
  Provider,
  ProviderList,
  ProviderListing,
  ProviderListingList,
  ProviderRequest,
  ProviderTest,
  ProviderTypeHelp,
  ProviderTypeHelpList,
  RESOURCE_KINDS,
  Sync,
  SyncList,
} from '../schemas/providers.ts';
import { ACTOR, CHANGE, MERGE_QUERY, type Operations, PAGE, PLACEMENT_PARAMETERS, SEARCH_QUERY } from './operation.ts';
import { NAME, oneOf, path, query, SEARCH_TEXT, TEXT } from './parameter.ts';

const provider = path('provider', 'the name of the provider', TEXT);

/** Clouds and hypervisors, and what they report. */
export const PROVIDER_OPERATIONS = {
  '/api/v1/provider-types': {
    get: {
      summary: 'List provider types with their settings',
      permission: 'operate',
      rateClass: 'read',
      responses: { 200: ProviderTypeHelpList },
      lines: ProviderTypeHelp,
      errors: [400, 503],
    },
  },
  '/api/v1/providers': {
    get: {
      summary: 'List providers, with the state of their syncs',
      permission: 'operate',
      rateClass: 'read',
      responses: { 200: ProviderList },
      lines: Provider,
      errors: [400, 503],
    },
    post: {
      summary: 'Add a provider, or replace its settings',
      permission: 'admin',
      rateClass: 'network',
      parameters: [MERGE_QUERY, ACTOR],
      body: ProviderRequest,
      responses: { 200: Provider, 201: Provider },
      errors: [400, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/providers/{provider}': {
    get: {
      summary: 'Get a provider, with the state of its syncs',
      permission: 'operate',
      rateClass: 'read',
      parameters: [provider],
      responses: { 200: Provider },
      errors: [400, 404, 503],
    },
    delete: {
      summary: 'Remove a provider and all resources that it has reported',
      permission: 'admin',
      rateClass: 'network',
      parameters: [provider, ACTOR],
      responses: { 204: null },
      errors: [400, 404, ...CHANGE],
    },
  },
  '/api/v1/providers/{provider}/test': {
    post: {
      summary: 'Test the settings and credentials of a provider',
      permission: 'operate',
      rateClass: 'network',
      parameters: [provider, ACTOR],
      responses: { 200: ProviderTest },
      errors: [400, 403, 404, 409, 503],
    },
  },
  '/api/v1/providers/{provider}/sync': {
    post: {
      summary: 'Start a sync, unless one is running',
      permission: 'operate',
      rateClass: 'network',
      parameters: [provider, ACTOR],
      responses: { 202: Sync },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/providers/{provider}/cancel': {
    post: {
      summary: 'Cancel the running sync, if there is one',
      permission: 'operate',
      rateClass: 'network',
      parameters: [provider, ACTOR],
      responses: { 200: Provider },
      errors: [400, 404, ...CHANGE],
    },
  },
  '/api/v1/providers/{provider}/syncs': {
    get: {
      summary: 'List the recent syncs of a provider, newest first',
      permission: 'operate',
      rateClass: 'read',
      parameters: [provider],
      responses: { 200: SyncList },
      lines: Sync,
      errors: [400, 404, 503],
    },
  },
  '/api/v1/providers/{provider}/listings': {
    get: {
      summary: 'List when each resource kind was last read completely, by account and region',
      permission: 'operate',
      rateClass: 'read',
      parameters: [provider],
      responses: { 200: ProviderListingList },
      lines: ProviderListing,
      errors: [400, 404, 503],
    },
  },
  '/api/v1/discovery/resources': {
    get: {
      summary: 'List discovered resources, sorted by provider, account, region, kind, and id',
      permission: 'read',
      rateClass: 'read',
      parameters: [
        query('provider', 'only resources of this provider', NAME),
        query('account', 'only resources in the account with this key', NAME),
        query('region', 'only resources in one of these regions, separated by commas', NAME),
        query('label', 'only resources with this tag: a key, or a key and value such as team=web', NAME),
        ...PLACEMENT_PARAMETERS,
        query('kind', 'only resources of this kind', oneOf(...RESOURCE_KINDS)),
        query('status', 'active (still reported) or stale (missing from a complete listing)', oneOf('active', 'stale')),
        query('network', 'only the network with this provider-side ID, and its contents', NAME),
        query(
          'q',
          'only resources with this text in the id, name, CIDR, address, MAC address, hostname, or a tag',
          SEARCH_TEXT,
        ),
        SEARCH_QUERY,
        ...PAGE,
      ],
      responses: { 200: DiscoveredResourceList },
      lines: DiscoveredResource,
      errors: [400, 503],
    },
  },
  '/api/v1/discovery/resources/{resource}': {
    get: {
      summary: 'Get a resource that a provider has reported',
      permission: 'read',
      rateClass: 'read',
      parameters: [path('resource', 'the key of the resource', TEXT)],
      responses: { 200: DiscoveredResource },
      errors: [400, 404, 503],
    },
  },
  '/api/v1/discovery/observations': {
    post: {
      summary: 'Push resources from a provider that the server cannot reach',
      permission: 'operate',
      rateClass: 'bulk',
      parameters: [ACTOR],
      body: ObservationRequest,
      bodyLimit: BULK_BODY_LIMIT,
      responses: { 200: Sync },
      errors: [400, 409, 413, 415, ...CHANGE],
    },
  },
} as const satisfies Operations;
