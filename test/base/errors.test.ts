import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PoolError } from '../../src/base/errors.ts';
import { EngineError } from '../../src/features/cluster/log/engine.ts';
import { FenceLost } from '../../src/features/cluster/log/fence.ts';

it('an instance of a PoolError subclass passes instanceof for PoolError, but not for a sibling subclass', () => {
  const errors = [new PoolError('internal', 'text'), new EngineError('unknown', 'text'), new FenceLost(undefined)];
  const of = (kind: abstract new (...args: never[]) => Error) => errors.map((error) => error instanceof kind);
  assert.deepEqual(of(PoolError), [true, true, true]);
  assert.deepEqual(of(EngineError), [false, true, false]);
  assert.deepEqual(of(FenceLost), [false, false, true]);
  assert.equal(new Error('text') instanceof PoolError, false);
});
