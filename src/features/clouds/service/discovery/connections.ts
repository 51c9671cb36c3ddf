import { type ProviderSpec, PUSH } from '../../../observed/events.ts';
import { PoolError } from '../../../../base/errors.ts';
import { CallLimiter, type CallLimits, type CallOutcome } from '../../provider/calls.ts';
import type { Provider, ProviderContext, ProviderType } from '../../provider/provider.ts';
import { readSecretFile } from '../../provider/secrets.ts';
import { PROVIDER_TYPES, type ProviderTypes } from '../../provider/types.ts';

/** How this process reaches providers. */
export interface ProviderAccess {
  /** The available provider types. Defaults to all built-in types. */
  readonly types?: ProviderTypes | undefined;
  /** The folder that contains secret files, if one is configured. */
  readonly secrets?: string | undefined;
  readonly environment?: ProviderContext['environment'] | undefined;
  readonly limits?: Partial<CallLimits> | undefined;
  /** Called when an attempt to call a provider begins. The function that it returns is called when the attempt ends. */
  readonly observe?: ((provider: string, operation: string) => (outcome: CallOutcome) => void) | undefined;
}

/** The facts about a provider type that are known without creating a provider. */
export type TypeFacts = Pick<ProviderType, 'name' | 'settings'>;

const PUSHED: TypeFacts = { name: PUSH, settings: {} };
/** Matches a URL that contains a password. */
const USER_INFO = /:\/\/[^/?#]*:[^/?#]*@/;

/** Creates one provider for each spec and caches it, so that its tokens and its call limits last as long as the spec. */
export class ProviderConnections {
  readonly #access: ProviderAccess;
  readonly #types: ProviderTypes;
  readonly #now: () => number;
  readonly #random: () => number;
  readonly #providers = new WeakMap<ProviderSpec, Provider>();

  constructor(access: ProviderAccess, now: () => number, random: () => number) {
    this.#access = access;
    this.#types = access.types ?? PROVIDER_TYPES;
    this.#now = now;
    this.#random = random;
  }

  /** Returns the provider types, sorted by name. */
  async types(): Promise<TypeFacts[]> {
    const loaded = await Promise.all(Object.values(this.#types).map((load) => load()));
    return [...loaded, PUSHED].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Validates the type and the settings without calling the provider. @throws PoolError `invalid_request` */
  async check(spec: ProviderSpec): Promise<void> {
    if (spec.provider_type === PUSH) checkSettings(PUSHED, spec);
    else await this.of(spec);
  }

  /** @throws PoolError `invalid_request` for an invalid type or invalid settings; `provider_conflict` for a push provider */
  async of(spec: ProviderSpec): Promise<Provider> {
    requirePolled(spec);
    const type = await this.#load(spec.provider_type);
    let provider = this.#providers.get(spec);
    if (!provider) {
      checkSettings(type, spec);
      this.#providers.set(spec, (provider = type.create(spec.settings, this.#contextOf(spec.provider))));
    }
    return provider;
  }

  /** Sends a request that must not be retried, with a timeout, metrics, and tracing. @throws the errors of `CallLimiter.call` */
  callOnce<T>(
    spec: ProviderSpec,
    operation: string,
    signal: AbortSignal,
    send: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    return this.#callsOf(spec.provider, { attempts: 1 }).call(operation, signal, send);
  }

  #load(name: string): Promise<ProviderType> {
    const load = Object.hasOwn(this.#types, name) ? this.#types[name] : undefined;
    if (load) return load();
    const names = [...Object.keys(this.#types), PUSH].sort().join(', ');
    throw new PoolError('invalid_request', `type is invalid: ${name} is not one of ${names}`, { field: 'type' });
  }

  #callsOf(name: string, stricter?: Partial<CallLimits>): CallLimiter {
    const { limits, observe } = this.#access;
    return new CallLimiter({
      ...limits,
      ...stricter,
      random: this.#random,
      observe: observe && ((operation) => observe(name, operation)),
    });
  }

  #contextOf(name: string): ProviderContext {
    const { secrets, environment = {} } = this.#access;
    const calls = this.#callsOf(name);
    return {
      name,
      environment,
      now: this.#now,
      call: (operation, signal, send) => calls.call(operation, signal, send),
      readSecret: (file) => readSecretFile(secrets, file),
    };
  }
}

/** @throws PoolError `provider_conflict` for a push provider, which ippool never calls */
export function requirePolled({ provider, provider_type }: ProviderSpec): void {
  if (provider_type !== PUSH) return;
  const text = `ippool does not poll the push provider ${provider}: send its resources to POST /api/v1/discovery/observations`;
  throw new PoolError('provider_conflict', text, { provider, provider_type });
}

function checkSettings(type: TypeFacts, { settings }: ProviderSpec): void {
  for (const [name, value] of Object.entries(settings)) {
    const field = `settings.${name}`;
    if (!Object.hasOwn(type.settings, name)) {
      const known = Object.keys(type.settings).join(', ') || 'none';
      throw new PoolError(
        'invalid_request',
        `${field} is unknown: the settings of the type ${type.name} are ${known}`,
        { field },
      );
    }
    if (USER_INFO.test(value)) {
      const text = `${field} contains a password, but settings are stored and displayed in plain text: put it in a file in the --secrets folder`;
      throw new PoolError('invalid_request', text, { field });
    }
  }
}
