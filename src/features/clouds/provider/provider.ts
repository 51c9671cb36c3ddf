/*
 * The adapters for clouds and hypervisors. Each subfolder exports a `ProviderType`, listed in types.ts, which turns settings into a
 * `Provider`. A `Provider` lists its accounts, and then the networks, subnets, addresses, and VMs of each account and region, in
 * `ListingPage`s of provider-independent resources (features/observed/resource.ts). A provider that ippool can change also has a `ProviderWriter`
 * (writer.ts).
 *
 * The other files here are shared helpers: calls.ts limits and retries requests, json-request.ts sends them, steps.ts pages through
 * listings, and canonical.ts normalizes the results. Providers that run programs on this machine use linux/. Every failure is a
 * `ProviderError`. "The mark" is the UUID by which ippool recognizes a subnet that it has created; see features/clouds/drift/action.ts.
 */

import type {
  Location,
  ObservedAddress,
  ObservedNetwork,
  ObservedSubnet,
  ObservedVm,
  Resource,
} from '../../observed/resource.ts';
import type { ProviderWriter } from './writer.ts';

/**
 * A cloud or a hypervisor. One conformance suite runs against every implementation.
 *
 * A provider only translates. It sends its reads through {@link ProviderContext.call}, which retries temporary failures. Its methods throw
 * a `ProviderError` or the reason of an aborted signal. For changes, see {@link ProviderWriter}.
 */
export interface Provider {
  /** The name of its type, such as `aws`. */
  readonly name: string;
  readonly capabilities: readonly Capability[];
  /**
   * Tests the settings and the credentials. Resolves with a description, for operators, of the identity that ippool has at the provider.
   */
  validate(signal: AbortSignal): Promise<string>;
  accounts(signal: AbortSignal): AsyncIterable<ProviderAccount>;
  listNetworks(listing: ListingRequest): AsyncIterable<ListingPage<ObservedNetwork>>;
  listSubnets(listing: ListingRequest): AsyncIterable<ListingPage<ObservedSubnet>>;
  listAddresses(listing: ListingRequest): AsyncIterable<ListingPage<ObservedAddress>>;
  /** Present only if the provider has the capability `vms`. */
  listVms?(listing: ListingRequest): AsyncIterable<ListingPage<ObservedVm>>;
  /**
   * Waits for change notifications, in a real cloud for about 20 seconds at most, and resolves with the affected accounts. Notifications
   * are only hints that make the next sync start sooner, so they may be lost or duplicated. Present only if the provider has the capability
   * `events`.
   */
  waitForChanges?(signal: AbortSignal): Promise<readonly string[]>;
  /** Absent if the provider is read-only. */
  readonly writer?: ProviderWriter;
}

/**
 * The kinds of data that a provider can report. If a provider lacks a capability, the corresponding listing is empty, even though such
 * resources may exist.
 */
export type Capability = 'networks' | 'subnets' | 'addresses' | 'vms' | 'events';

export interface ProviderAccount {
  /** See {@link Location.account}. */
  readonly key: string;
  readonly name?: string;
  /** The regions to list, at least one; see {@link Location.region}. */
  readonly regions: readonly string[];
}

/** The request for all resources of one kind in one location. It does not depend on an earlier call of `accounts`. */
export interface ListingRequest extends Location {
  /** The checkpoint of a page after which to resume the listing, even in another process. An expired checkpoint fails with `gone`. */
  readonly checkpoint?: string | undefined;
  readonly signal: AbortSignal;
}

/** A part of a listing. It may be empty, and may repeat a resource of an earlier page. */
export interface ListingPage<R extends Resource = Resource> {
  readonly resources: readonly R[];
  /** Absent on the last page. It is stored, so it contains no secret. */
  readonly checkpoint?: string | undefined;
  /** Set if something could not be read, such as a host that is down. Resources that the listing lacks may then still exist. */
  readonly isPartial?: boolean;
  /**
   * Set on every page of a listing that is incomplete by design, such as a neighbor table. Unlike `isPartial`, it is not a sync problem.
   */
  readonly isSample?: boolean;
}

/** What a provider gets from the service. */
export interface ProviderContext {
  /** The name under which the provider was added. A provider without accounts uses the account `onprem:NAME`. */
  readonly name: string;
  /**
   * Sends one request to the provider's API, with a concurrency limit, a timeout, metrics, and tracing. A request that fails as `throttled`
   * or `transient` is retried with backoff.
   *
   * @param operation one of a few fixed names, such as `DescribeVpcs`, because it becomes a metric label
   */
  call<T>(operation: string, signal: AbortSignal, send: (signal: AbortSignal) => Promise<T>): Promise<T>;
  /** The content of a file in the folder of secrets, read anew each time. @throws ProviderError `denied` if there is none */
  readSecret(name: string): Promise<string>;
  /** The environment of the process, for the variables that the provider's own tools define, such as `OS_AUTH_URL`. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** What an operator sets, such as `regions`. Settings are stored and shown: they may name a secret, but never contain one. */
export type ProviderSettings = Readonly<Record<string, string>>;

/** A type of provider, such as AWS. Each subfolder exports one. */
export interface ProviderType {
  readonly name: string;
  /** The supported settings, each with a line of help. Any other setting is refused. */
  readonly settings: Readonly<Record<string, string>>;
  /** Creates a provider without doing I/O or loading an SDK. @throws PoolError `invalid_request`, which names the setting and the remedy */
  create(settings: ProviderSettings, context: ProviderContext): Provider;
}
