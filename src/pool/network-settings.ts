import type { Metadata } from './metadata.ts';
import type { Lifecycle } from './network-status.ts';
import type { PoolSettings } from './pool-settings.ts';
import type { StrategyName } from './space/strategy.ts';

/** An address that a network no longer announces to guests, such as its former gateway. Older guests may still send to it. */
export interface Retired {
  readonly ip: string;
  /** The time of the change; milliseconds since 1970. */
  readonly at: number;
}

export const COOLDOWN_POLICIES = ['refuse', 'oldest'] as const;
/** When only cooling addresses are left: allocate none, or the one that has been cooling longest. */
export type CooldownPolicy = (typeof COOLDOWN_POLICIES)[number];

/** The settings of a network that can be changed. Ranges have the form of {@link ../net/range.ts}. */
export interface NetworkSettings extends Lifecycle {
  readonly excluded: readonly string[];
  readonly strategy: StrategyName;
  /** Addresses are allocated only from these ranges; absent: from the whole network. */
  readonly ranges?: readonly string[];
  /** Each VM gets a subnet with this prefix length; see net/subnets.ts. Absent: VMs share the network. */
  readonly subnet_length?: number;
  readonly name?: string;
  readonly description?: string;
  readonly tags?: readonly string[];
  /** How long only its previous owner can get a released address; seconds. Absent: 0. */
  readonly cooldown_seconds?: number;
  /** How long a returning owner gets its previous address, if that is free; seconds. Absent: 0. */
  readonly sticky_seconds?: number;
  /** Absent: refuse. */
  readonly cooldown_policy?: CooldownPolicy;
  /** When a reserved network is deleted; milliseconds since 1970. Absent: never. */
  readonly expires_at?: number;
  /** A MAC belongs to one VM. Absent: a second VM with it causes a warning only. */
  readonly unique_mac?: true;
  /** How many addresses are allocated at most; absent: any number. */
  readonly max_addresses?: number;
  /** How many prefixes are delegated at most; absent: any number, or none next to `max_addresses`. */
  readonly max_prefixes?: number;
  /** Ranges with a purpose and settings of their own; absent: none. */
  readonly pools?: readonly PoolSettings[];
  /** Of the network `default`: the settings of `serve` that it last had, by name; see compose/start-settings.ts. */
  readonly flags?: Readonly<Record<string, string>>;
  /** Addresses that are allocated only on request while older allocations remain. Users do not set it; see decide/retire.ts. */
  readonly retired?: readonly Retired[];
  readonly meta?: Metadata;
}

/** The settings of a container that can be changed. */
export type ContainerSettings = Pick<NetworkSettings, 'name' | 'description' | 'tags' | 'meta' | keyof Lifecycle>;

const SETTINGS = [
  'ranges',
  'subnet_length',
  'name',
  'description',
  'tags',
  'cooldown_seconds',
  'sticky_seconds',
  'cooldown_policy',
  'drain',
  'status',
  'expires_at',
  'unique_mac',
  'max_addresses',
  'max_prefixes',
  'pools',
  'flags',
  'retired',
  'meta',
] as const satisfies readonly (keyof NetworkSettings)[];

/** Whether DHCP may serve a network: it finds a guest by its MAC, and gives all guests one netmask and gateway. */
export function isForDhcp({ settings }: { readonly settings: NetworkSettings }): boolean {
  return settings.unique_mac === true && settings.subnet_length === undefined;
}

/** Only the settings of an event. */
export function settingsOf(event: NetworkSettings): NetworkSettings {
  const settings: Record<string, unknown> = {};
  for (const name of SETTINGS) if (event[name] !== undefined) settings[name] = event[name];
  return { excluded: event.excluded, strategy: event.strategy, ...settings };
}
