// Makes one change undisturbed, and then again on a fresh site for each request and response that can be lost.
import assert from 'node:assert/strict';
import type { Client } from '../../../src/client/client.ts';
import { type Loss, LossyProxy } from './proxy.ts';
import { type State, stateOf } from './state.ts';

/** A fresh service, with everything that a change needs. */
export interface Site {
  readonly url: string;
  /** An admin's client, which bypasses the proxy. */
  readonly client: Client;
  stop(): Promise<void> | void;
}

/** A command, or a form that is filled in. */
export interface Attempt {
  /** Runs the command, or presses the button. Resolves with whether the user was told that it has succeeded. */
  send(): Promise<boolean>;
  /** What the user was told last, for the message of a failed test. */
  lastWords?(): string;
  /** Checks what the state does not show, such as that a secret works. It runs at the end. A change outside the state needs it. */
  readonly verify?: (() => Promise<void> | void) | undefined;
}

export interface Change<S extends Site = Site> {
  readonly name: string;
  /** Whether it runs at the quick size too. */
  readonly isQuick?: boolean;
  /** Set if it acts anew each time the user asks, as `allocate` without a VM does. Only its own retry is then tested. */
  readonly actsAnew?: boolean;
  /** Set to lose only single requests and responses, which saves a third of the runs. */
  readonly skipsOutages?: boolean;
  start(): Promise<S>;
  /** Does everything before the change is sent. @param url the proxy's */
  open(url: string, site: S): Promise<Attempt> | Attempt;
}

interface Run {
  readonly before: State;
  /** The state after each change that has reached the server. */
  readonly moments: readonly State[];
  readonly after: State;
  readonly changes: readonly string[];
}

export async function survivesLosses<S extends Site>(change: Change<S>): Promise<void> {
  const usual = await runOnce(change, undefined);
  assert.ok(usual.changes.length > 0, 'no change was sent');
  assertWhole(usual, usual, 'undisturbed');

  for (const loss of lossesOf(usual.changes.length, change)) {
    const what = `${loss.isOutage ? 'outage at' : 'lost'} ${loss.part} of ${usual.changes[loss.nth - 1]}`;
    const disturbed = await runOnce(change, loss);
    assert.deepEqual(differences(disturbed.after, usual.after), [], what);
    assertWhole(disturbed, usual, what);
  }
}

/** Loses the first response, alone and with an outage, and then the second request. */
function lossesOf(count: number, { actsAnew, skipsOutages }: Pick<Change, 'actsAnew' | 'skipsOutages'>): Loss[] {
  const hasOutages = !actsAnew && !skipsOutages;
  const losses: Loss[] = [{ part: 'response', nth: 1, isOutage: false }];
  if (hasOutages) losses.push({ part: 'response', nth: 1, isOutage: true });
  if (count > 1) losses.push({ part: 'request', nth: 2, isOutage: hasOutages });
  return losses;
}

async function runOnce<S extends Site>(change: Change<S>, loss: Loss | undefined): Promise<Run> {
  const site = await change.start();
  const looks: Promise<State>[] = [];
  const proxy = new LossyProxy(site.url, async () => {
    const look = stateOf(site.client);
    looks.push(look);
    await look.catch(() => undefined); // It fails the test below.
  });

  try {
    const attempt = await change.open(await proxy.start(), site);
    await Promise.all(looks.splice(0)); // Preparing a form may change the site too.
    const before = await stateOf(site.client);

    proxy.lose(loss);
    const isDone = await attempt.send();
    const changes = [...proxy.changes];
    assert.ok(
      loss ? changes.length >= loss.nth : isDone,
      loss ? 'nothing was lost' : `the undisturbed run has failed: ${attempt.lastWords?.() ?? ''}`,
    );

    // The repetition may be refused, as that of a deletion is. Only its effect counts.
    proxy.heal();
    if (!isDone) await attempt.send();

    await attempt.verify?.();
    const after = await stateOf(site.client);
    assert.ok(
      loss ?? attempt.verify ?? differences(after, before).length > 0,
      'the undisturbed run has changed nothing',
    );
    return { before, moments: await Promise.all(looks), after, changes };
  } finally {
    proxy.stop();
    await site.stop();
  }
}

/** At every moment, each VM and each network is as it was before the change, or as it is after the undisturbed one. */
function assertWhole({ before, moments }: Run, { after }: Run, what: string): void {
  for (const moment of moments) {
    const names = Object.keys({ ...before, ...moment }).filter((name) => /^(?:VM|network) /.test(name));
    const half = names.filter((name) => moment[name] !== before[name] && moment[name] !== after[name]);
    assert.deepEqual(half, [], `half changed (${what}): ${moment[half[0] ?? ''] ?? ''}`);
  }
}

function differences(actual: State, expected: State) {
  const names = Object.keys({ ...actual, ...expected }).filter((name) => actual[name] !== expected[name]);
  return names.slice(0, 3).map((name) => ({ name, actual: actual[name], expected: expected[name] }));
}
