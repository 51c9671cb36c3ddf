import type { Metadata } from './metadata.ts';
import type { Lifecycle } from './network-status.ts';
import type { PoolSettings } from './pool-settings.ts';
import type { StrategyName } from '../space/strategy.ts';

/** An address that a network no longer announces to guests, such as its former gateway. Older guests may still send to it. */
export interface Retired {
  readonly ip: string;
  /** The time of the change; milliseconds since 1970. */
  readonly at: number;
}

export const COOLDOWN_POLICIES = ['refuse', 'oldest'] as const;
/** What to do when only cooling addresses are left: refuse the request, or allocate the address whose cool-down ends first. */
export type CooldownPolicy = (typeof COOLDOWN_POLICIES)[number];

/** The changeable settings of a network. Ranges use the text format of base/net/range.ts. */
export interface NetworkSettings extends Lifecycle {
  readonly excluded: readonly string[];
  readonly strategy: StrategyName;
  /** The ranges from which addresses are allocated. If absent, the whole network is used. */
  readonly ranges?: readonly string[];
  /** If set, each VM gets its own subnet with this prefix length; see base/net/subnets.ts. Otherwise all VMs share the network. */
  readonly subnet_length?: number;
  readonly name?: string;
  readonly description?: string;
  readonly tags?: readonly string[];
  /**
   * For how many seconds a released address cools down, and is kept from other owners. Defaults to 0. The failover of a floating address
   * ends a cool-down early, and so may `cooldown_policy`.
   */
  readonly cooldown_seconds?: number;
  /** For how many seconds a returning owner gets its previous address back, if it is still free. Defaults to 0. */
  readonly sticky_seconds?: number;
  /** Defaults to `refuse`. */
  readonly cooldown_policy?: CooldownPolicy;
  /**
   * When a network with the status `reserved` expires, in milliseconds since 1970. It is then deleted as soon as none of its addresses is
   * allocated or cooling. If absent, it never expires.
   */
  readonly expires_at?: number;
  /**
   * If set, a request for the MAC of another VM in this network is refused. If absent, a second VM with the same MAC only causes a warning.
   */
  readonly unique_mac?: true;
  /** The maximum number of allocated addresses; unlimited if absent. */
  readonly max_addresses?: number;
  /** The maximum number of delegated prefixes. If absent, it is 0 when `max_addresses` is set, and otherwise unlimited. */
  readonly max_prefixes?: number;
  /** Named ranges with their own purpose and settings. */
  readonly pools?: readonly PoolSettings[];
  /** Only for the network `default`: the last values of the `serve` flags that configure it; see server/wiring/start-settings.ts. */
  readonly flags?: Readonly<Record<string, string>>;
  /**
   * Former gateways, servers, and the like, which older guests may still rely on. While an allocation from before the change remains, such
   * an address is allocated only on request. Users do not set this field; see decide/retire.ts.
   */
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

/**
 * Whether DHCP may serve a network. DHCP identifies a guest by its MAC and gives all guests the same netmask and gateway, so the network
 * needs unique MACs and no per-VM subnets.
 */
export function isForDhcp({ settings }: { readonly settings: NetworkSettings }): boolean {
  return settings.unique_mac === true && settings.subnet_length === undefined;
}

/** Copies only the network settings from an event. */
export function networkSettingsOf(event: NetworkSettings): NetworkSettings {
  const settings: Record<string, unknown> = {};
  for (const name of SETTINGS) if (event[name] !== undefined) settings[name] = event[name];
  return { excluded: event.excluded, strategy: event.strategy, ...settings };
}
