import assert from 'node:assert/strict';
import { PoolError } from '../../../../../src/base/errors.ts';
import type { Dice } from '../../../round-trip/dice.ts';
import type { TestApp } from '../../../../support/app.ts';
import type { CombinedModel } from './model.ts';

/** What the steps and the checks of one sequence share. */
export interface Sequence {
  readonly dice: Dice;
  readonly model: CombinedModel;
  /** The node that gets the next request. */
  app: TestApp;
  /** The requests so far with their outcomes, for the message of a failure. */
  readonly log: string[];
  /** The exports so far, as JSON. */
  readonly exports: string[];
}

/** Returns whether the service has accepted its request. */
export type Step = (sequence: Sequence) => Promise<boolean>;

/**
 * Sends a request, and compares its outcome with what the model expects.
 *
 * @param expected whether the service must accept it; undefined: it may also refuse
 * @returns undefined if it was refused
 */
export async function attempt<T>(
  { log }: Sequence,
  what: readonly unknown[],
  expected: boolean | undefined,
  request: () => Promise<T>,
): Promise<{ readonly result: T } | undefined> {
  const line = log.push(what.map((each) => (typeof each === 'string' ? each : JSON.stringify(each))).join(' ')) - 1;
  let result: T;
  try {
    result = await request();
  } catch (error) {
    if (!(error instanceof PoolError) || !isRefusal(error)) throw error;
    log[line] += ` -> ${error.code}: ${error.message}`;
    assert.notEqual(expected, true, 'the request must succeed');
    return undefined;
  }
  assert.notEqual(expected, false, 'the request must be refused');
  return { result };
}

/** As {@link attempt}, but sometimes after a dry run, which must change nothing and predict the outcome. */
export async function rehearsed<T>(
  sequence: Sequence,
  what: readonly unknown[],
  expected: boolean | undefined,
  request: (isDryRun: boolean) => Promise<T>,
): Promise<{ readonly result: T } | undefined> {
  if (sequence.dice.chance(0.6)) return attempt(sequence, what, expected, () => request(false));
  const { app } = sequence;
  await app.networks.sweep({ actor: 'ippool', requestId: 'sweep' }); // any request may release expired leases
  const { position } = app.feed;
  const dry = await attempt(sequence, ['dry run:', ...what], expected, () => request(true));
  assert.equal(app.feed.position, position, 'a dry run commits nothing');
  return attempt(sequence, what, dry !== undefined, () => request(false));
}

function isRefusal({ code }: PoolError): boolean {
  return /^(?:invalid_|network_|address_|reservation_|pool_exhausted|import_refused|mac_taken)/.test(code);
}
