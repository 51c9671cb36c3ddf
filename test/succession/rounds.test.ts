import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SuccessionRounds } from '../../src/succession/rounds.ts';

const CANDIDATES = ['https://10.1.0.12:8080', 'https://[fd00::13]:8080'];
const USUAL = [1, 2, 5, 10, 20, 40, 60, 120];

function dueIn(rounds: SuccessionRounds, ticks: number): number[] {
  return Array.from({ length: ticks }, (_, index) => index + 1).filter(() => rounds.next());
}

describe('the rounds in which a service asks for a successor', () => {
  for (const address of ['10.1.0.12', 'fd00::13'])
    it(`a server checks less often whether a disaster recovery has replaced it once a known host at ${address} has contacted it`, () => {
      const rounds = new SuccessionRounds(() => CANDIDATES);
      dueIn(rounds, 1000);
      rounds.hear('10.1.0.1');
      assert.deepEqual(dueIn(rounds, 8), [2, 4, 6, 8]);
      rounds.hear(address);
      assert.deepEqual(dueIn(rounds, 120), USUAL);
      rounds.hear(address);
      assert.deepEqual(dueIn(rounds, 120), [60, 120]);
    });

  it('a server that knows of no other machines checks at growing intervals whether a disaster recovery has replaced it', () => {
    assert.deepEqual(dueIn(new SuccessionRounds(() => []), 120), USUAL);
  });
});
