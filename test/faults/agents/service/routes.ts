import type { DispatchFunc } from 'light-my-request';
import type { Fetch } from '../../../../src/client/client.ts';
import { fetchOf } from '../../../../src/server/wiring/in-process.ts';
import { type AppOptions, createApp } from '../../../../src/server/http/app.ts';

/** What the routes need of one run of the service. */
export type Backend = Required<Pick<AppOptions, 'useCases' | 'health' | 'identify' | 'log'>>;

/** The real HTTP application. Building it takes longer than a seed, so it is built once and forwards to the service that runs now. */
export class Routes {
  #backend: Backend | undefined;
  #fetch: Fetch | undefined;

  serve(backend: Backend): Fetch {
    this.#backend = backend;
    return (this.#fetch ??= fetchOf(createApp(this.#options()).callback() as DispatchFunc));
  }

  #options(): AppOptions {
    const current = () => this.#backend!;
    const names = Object.keys(current().useCases) as (keyof Backend['useCases'])[];
    const useCases = Object.fromEntries(names.map((name) => [name, forwardTo(() => current().useCases[name])]));
    const log = forwardTo(() => current().log);
    return {
      useCases: useCases as unknown as Backend['useCases'],
      health: forwardTo(() => current().health),
      identify: (...values) => current().identify!(...values),
      // Only the routes of webhooks use them.
      deliveries: undefined as never,
      log,
      version: '2.3.4',
      allowedHosts: undefined,
      logRequests: false,
    };
  }
}

function forwardTo<T extends object>(target: () => T): T {
  return new Proxy({} as T, {
    get(_, name) {
      const value: unknown = Reflect.get(target(), name);
      if (typeof value !== 'function') return value;
      return (...values: unknown[]) => Reflect.apply(Reflect.get(target(), name) as () => unknown, target(), values);
    },
  });
}
