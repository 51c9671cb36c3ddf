import type {
  Location,
  ObservedAddress,
  ObservedNetwork,
  ObservedSubnet,
  ObservedVm,
  Resource,
} from '../drift/resource.ts';
import type { Writer } from './writer.ts';

/**
 * A cloud or a hypervisor. One conformance suite runs against every implementation.
 *
 * A provider only translates. It sends each request through {@link ProviderContext.call}, repeats none by itself, and throws
 * nothing but a `ProviderError`, or the reason of an aborted signal.
 */
export interface Provider {
  /** The name of its type, such as `aws`. */
  readonly name: string;
  readonly capabilities: readonly Capability[];
  /** Tries the settings and the credentials. Resolves with who ippool is there, in words for an operator. */
  validate(signal: AbortSignal): Promise<string>;
  accounts(signal: AbortSignal): AsyncIterable<ProviderAccount>;
  listNetworks(listing: Listing): AsyncIterable<Page<ObservedNetwork>>;
  listSubnets(listing: Listing): AsyncIterable<Page<ObservedSubnet>>;
  listAddresses(listing: Listing): AsyncIterable<Page<ObservedAddress>>;
  /** With the capability `vms`. */
  listVms?(listing: Listing): AsyncIterable<Page<ObservedVm>>;
  /**
   * With the capability `events`: waits up to 20 seconds for notices of changes, and resolves with the accounts that they are
   * about. They are hints that shorten the wait for the next sync; one may be lost or come twice.
   */
  waitForChanges?(signal: AbortSignal): Promise<readonly string[]>;
  /** Absent: ippool can only read it. */
  readonly writer?: Writer;
}

/** What a provider can tell. The list of a kind that it does not declare is empty, and says nothing. */
export type Capability = 'networks' | 'subnets' | 'addresses' | 'vms' | 'events';

export interface ProviderAccount {
  /** See {@link Location.account}. */
  readonly key: string;
  readonly name?: string;
  /** Those to list, at least one; see {@link Location.region}. */
  readonly regions: readonly string[];
}

/** The request for all resources of one kind in one location. It does not depend on an earlier call of `accounts`. */
export interface Listing extends Location {
  /** That of a page: the listing continues behind it, also in another process. One that has expired is `gone`. */
  readonly checkpoint?: string | undefined;
  readonly signal: AbortSignal;
}

/** A part of a listing. It may be empty, and may repeat a resource of an earlier page. */
export interface Page<R extends Resource = Resource> {
  readonly resources: readonly R[];
  /** Absent on the last page. It is stored, so it contains no secret. */
  readonly checkpoint?: string | undefined;
  /** Something could not be read, such as a host that is down: what the listing lacks may still exist. */
  readonly isPartial?: boolean;
  /** The same by design, as with a neighbor table, so that it is no problem of the sync. Set on every page of its listing. */
  readonly isSample?: boolean;
}

/** What a provider gets from the service. */
export interface ProviderContext {
  /** The name under which it was added. One without accounts of its own has the account `onprem:` and this name. */
  readonly name: string;
  /**
   * Sends one request to the provider's API: within the limit of concurrent calls, with a timeout, measured and traced, and
   * again after a back-off if it is `throttled` or `transient`.
   *
   * @param operation one of a few fixed names, such as `DescribeVpcs`: it is a label of metrics
   */
  call<T>(operation: string, signal: AbortSignal, send: (signal: AbortSignal) => Promise<T>): Promise<T>;
  /** The content of a file in the folder of secrets, read anew each time. @throws ProviderError `denied` if there is none */
  readSecret(name: string): Promise<string>;
  /** Of the process, for the variables that the provider's own tools define, such as `OS_AUTH_URL`. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** What an operator sets, such as `regions`. Settings are stored and shown: they may name a secret, but never contain one. */
export type ProviderSettings = Readonly<Record<string, string>>;

/** A type of providers: each folder next to this file exports one. */
export interface ProviderType {
  readonly name: string;
  /** The settings that it knows, each with a line of help. Any other is refused. */
  readonly settings: Readonly<Record<string, string>>;
  /** Does no I/O, and loads no SDK. @throws PoolError `invalid_request`, which names the setting and the remedy */
  create(settings: ProviderSettings, context: ProviderContext): Provider;
}
