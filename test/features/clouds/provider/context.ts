import { CallLimiter, type CallLimits, type CallOutcome } from '../../../../src/features/clouds/provider/calls.ts';
import { ProviderError } from '../../../../src/base/provider-error.ts';
import type { ProviderContext } from '../../../../src/features/clouds/provider/provider.ts';

export interface TestContextOptions {
  readonly name?: string;
  /** The folder of secrets: contents by the names of their files. */
  readonly secrets?: Readonly<Record<string, string>>;
  readonly environment?: ProviderContext['environment'];
  readonly now?: () => number;
  readonly limits?: Partial<CallLimits>;
}

export interface TestContext extends ProviderContext {
  /** Every attempt that has ended. */
  readonly attempts: { readonly operation: string; readonly outcome: CallOutcome }[];
}

/** What the service gives a provider, with its real calls, but with 4 attempts and waits of a few milliseconds. */
export function testContext(options: TestContextOptions = {}): TestContext {
  const { name = 'test', secrets = {}, environment = {}, now = Date.now, limits } = options;
  const attempts: TestContext['attempts'] = [];
  const calls = new CallLimiter({
    attempts: 4,
    backOffMs: 1,
    maxBackOffMs: 5,
    ...limits,
    random: Math.random,
    observe: (operation) => (outcome) => attempts.push({ operation, outcome }),
  });
  return {
    name,
    environment,
    now,
    attempts,
    call: (operation, signal, send) => calls.call(operation, signal, send),
    readSecret(file) {
      const secret = secrets[file];
      if (secret !== undefined) return Promise.resolve(secret);
      return Promise.reject(new ProviderError('denied', `The folder of secrets has no file ${file}`));
    },
  };
}
