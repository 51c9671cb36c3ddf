import { randomBytes } from 'node:crypto';
import type { TestContext } from 'node:test';
import type { PoolError } from '../../../../src/base/errors.ts';
import { thisProcess } from '../../../../src/base/process/process-identity.ts';
import type { Engine } from '../../../../src/features/cluster/log/engine.ts';
import type { LogStoreOptions } from '../../../../src/features/cluster/log/options.ts';
import { LogStore } from '../../../../src/features/cluster/log/store.ts';
import { RAISED_LIMITS } from '../../../support/limit.ts';
import { acceptingReducers } from '../../../support/reducers.ts';

/** A store on an engine, with raised time limits; it is closed with the test. */
export function logStore(t: TestContext, engine: Engine, options: Partial<LogStoreOptions> = {}): LogStore {
  const store = new LogStore({
    engine,
    node: 'n1',
    self: thisProcess(),
    reducers: acceptingReducers(),
    overtaken: () => undefined,
    fatal: (error: PoolError) => {
      throw error;
    },
    log: () => undefined,
    timeLimits: RAISED_LIMITS,
    retentionMs: () => 86_400_000,
    now: () => Date.now(),
    clock: () => performance.now(),
    word: () => randomBytes(8).toString('hex'),
    ...options,
  });
  t.after(() => store.close());
  return store;
}
