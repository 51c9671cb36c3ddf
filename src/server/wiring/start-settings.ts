import { clusterBackend } from '../../config/cluster-backend.ts';
import type { Config } from '../../config/config.ts';
import { defaultOf } from '../../config/setting-values.ts';
import { formatAddress } from '../../base/net/address.ts';
import { formatCidr } from '../../base/net/cidr.ts';
import type { ListChange } from '../../base/collections/list-change.ts';
import { formatRange, normalizeRanges, type Range } from '../../base/net/range.ts';
import { parseStoredRanges, subtractRanges } from '../../core/pool/decide/exclusions.ts';
import type { Network } from '../../core/pool/network/network.ts';

type Name = 'network' | 'gateway' | 'subnet-length' | 'exclude' | 'strategy' | 'sticky' | 'cooldown';
type Texts = Readonly<Partial<Record<Name, string>>>;

/**
 * The settings of `serve` for an existing network. The network records the settings of the last start. A setting that has not changed
 * since then yields to what an operator has set through the API, and a changed setting replaces it. The exceptions are the gateway and the
 * subnet length: if a changed one differs from the network's, `DefaultNetwork.accept` refuses the start. A changed `--exclude` adds
 * and removes only the addresses in which it differs from the recorded one.
 *
 * `--network` changes no existing network but the example. A cluster records it only when it creates the network: after a resize, the
 * nodes may get the new value one at a time, and must not lock each other out.
 */
export class StartSettings {
  readonly #current: Texts;
  readonly #before: Texts;
  readonly #stored: Texts;
  readonly #isClusterRestart: boolean;

  constructor(config: Config, network?: Network) {
    const { network: cidr, gateway, subnetLength, exclude, strategy, sticky, cooldown } = config;
    this.#isClusterRestart = network !== undefined && clusterBackend(config) !== undefined;

    this.#current = {
      ...(cidr && { network: formatCidr(cidr) }),
      ...(gateway && { gateway: formatAddress(gateway.family, gateway.value) }),
      ...(subnetLength !== undefined && { 'subnet-length': String(subnetLength) }),
      ...(exclude && { exclude: listOf(normalizeRanges(exclude).map(formatRange)) }),
      ...(strategy && { strategy }),
      ...(sticky !== undefined && { sticky: String(sticky) }),
      ...(cooldown !== undefined && { cooldown: String(cooldown) }),
    };

    this.#before = network?.settings.flags ?? {};
    this.#stored = network
      ? {
          network: network.cidrText,
          gateway: network.gatewayText ?? 'none',
          'subnet-length': String(network.settings.subnet_length ?? 'none'),
          exclude: listOf(network.settings.excluded),
          strategy: network.settings.strategy,
          sticky: String(network.settings.sticky_seconds ?? 0),
          cooldown: String(network.settings.cooldown_seconds ?? 0),
        }
      : {};
  }

  /** The settings to record, if any. A setting that this start omits keeps its recorded value. */
  get flags(): Readonly<Record<string, string>> | undefined {
    const { network: _, ...others } = this.#current;
    const flags = { ...this.#before, ...(this.#isClusterRestart ? others : this.#current) };
    return Object.keys(flags).length === 0 ? undefined : flags;
  }

  /** As {@link flags}, if the settings replace the example. Its addresses are forgotten. */
  get flagsOfReplacement(): Readonly<Record<string, string>> {
    const { gateway: _, exclude: __, ...kept } = this.#before;
    return { ...kept, ...this.#current };
  }

  /** Whether the stored data shows which `--network` this server was last started with. */
  get knowsLastNetwork(): boolean {
    const { network } = this.#before;
    return this.#isClusterRestart ? network === this.#stored.network : network !== undefined;
  }

  /** Whether a setting has the same value as at the last start that specified it. */
  isUnchanged(name: Name): boolean {
    return this.#current[name] === this.#before[name];
  }

  /** What `--exclude` has gained and lost since the last start that specified it. */
  get exclusionChanges(): ListChange<Range> | undefined {
    if (this.#current.exclude === undefined || this.isUnchanged('exclude')) return undefined;
    const current = exclusionsIn(this.#current);
    const before = exclusionsIn(this.#before);
    const stored = exclusionsIn(this.#stored);

    const dropped = subtractRanges(before, current);
    const alreadyGone = subtractRanges(dropped, stored);
    return { add: subtractRanges(current, before), remove: subtractRanges(dropped, alreadyGone) };
  }

  /** Whether the network has the default settings, and the addresses of the last start that specified them. */
  get hasDefaults(): boolean {
    const defaults = { exclude: 'none', strategy: defaultOf('strategy'), sticky: defaultOf('sticky'), cooldown: 0 };
    const expected = Object.entries({ ...this.#before, ...defaults });
    return expected.every(([name, value]) => this.#stored[name as Name] === String(value));
  }

  /** A sentence for each setting that differs from the network, for the log. */
  differences(): string[] {
    return this.#describeDiffering((name, stored) => {
      if (name === 'exclude') return this.#describeExclusions();
      if (name === 'network') {
        return `has no effect: ippool allocates from the stored network ${stored}. Update the flag, or omit it`;
      }
      return this.isUnchanged(name)
        ? `has no effect: it was changed to ${stored} through the API`
        : `replaces ${stored}`;
    });
  }

  /** As {@link differences}, if the settings replace the example. */
  replacements(): string[] {
    return this.#describeDiffering((_, stored) => `replaces ${stored} of the unused example network`);
  }

  /** As {@link differences}, if the settings do not apply to the network. */
  withoutEffect(reason: string): string[] {
    return this.#describeDiffering(() => `has no effect: ${reason}. Update the flag, or omit it`);
  }

  /** Exclusions that were added through the API are no difference, because the flag leaves them alone. */
  #describeExclusions(): string | undefined {
    const { add = [], remove = [] } = this.exclusionChanges ?? {};
    const lifted = subtractRanges(exclusionsIn(this.#current), [...exclusionsIn(this.#stored), ...add]);
    const parts = [
      ...(remove.length > 0 ? [`no longer excludes ${listOf(remove.map(formatRange))}`] : []),
      ...(lifted.length > 0
        ? [`has no effect: the exclusion of ${listOf(lifted.map(formatRange))} was lifted through the API`]
        : []),
    ];
    return parts.length === 0 ? undefined : parts.join(', and ');
  }

  #describeDiffering(describe: (name: Name, stored: string) => string | undefined): string[] {
    return (Object.keys(this.#current) as Name[]).flatMap((name) => {
      const current = this.#current[name];
      const stored = this.#stored[name];
      const text = stored === undefined || current === stored ? undefined : describe(name, stored);
      return text === undefined ? [] : `--${name} ${current} ${text}`;
    });
  }
}

function exclusionsIn({ exclude = 'none' }: Texts): Range[] {
  return exclude === 'none' ? [] : parseStoredRanges(exclude.split(','));
}

function listOf(ranges: readonly string[]): string {
  return ranges.length === 0 ? 'none' : ranges.join(',');
}
