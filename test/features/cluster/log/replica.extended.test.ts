import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { numberAfterPrefix, SEGMENT } from '../../../../src/features/cluster/log/names.ts';
import type { Admitted } from '../../../../src/features/cluster/log/tail.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { sized } from '../../../support/size.ts';
import { RandomLog } from './random-log.ts';
import { Reader, type State } from './reader.ts';
import { stateOf } from './simulation/auditor.ts';
import { checkUnique } from './unit-log.ts';

const ROUNDS = sized(12, 60);

describe(`replica, seed ${SEED}`, () => {
  it("a node reaches the same state and checksum whether it loads the cluster's log from records, archives, or a snapshot", () => {
    let refused = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const log = new RandomLog(SEED + round);
      const random = new Random(SEED + round);
      const whole = new Reader();
      /** Of each segment that has ended: the state at its end, and what took effect in it. */
      const states: State[] = [];
      const archives = new Map<number, Admitted[]>();
      for (let step = 0; step < 60; step++) {
        log.grow();
        for (const document of log.documents.slice(whole.read)) {
          whole.see(document);
          checkUnique(whole.reducer.pool);
          const ended = whole.replica.segments.at(-2);
          if (!document.name.startsWith(SEGMENT) || !ended) continue;
          states.push(whole.state);
          archives.set(ended.number, [...ended.admitted()].flat());
        }
      }
      const last = {
        ...log.documents.at(-1)!,
        name: `${SEGMENT}${String(whole.replica.number + 1).padStart(10, '0')}`,
        value: Buffer.from('w 1'),
      };
      whole.see({ ...last, position: last.position + 1 });
      for (let other = 0; other < 4; other++) {
        const state = states[random.below(states.length + 1)];
        const reader = new Reader(state);
        const from = (state?.segment ?? 0) + 1;
        const archived = from + random.below(states.length + 2 - from);
        for (let number = from; number < archived; number++) {
          reader.replica.archived(archives.get(number)!, 'replay');
          reader.replica.endArchived(number, states[number - 1]!.digest);
        }
        const begins = log.documents.findIndex(
          ({ name }) => name.startsWith(SEGMENT) && numberAfterPrefix(SEGMENT, name) === archived,
        );
        for (const document of log.documents.slice(begins)) reader.see(document);
        reader.see({ ...last, position: last.position + 1 });
        assert.deepEqual(reader.endings.at(-1), whole.endings.at(-1), `${SEED + round}`);
        assert.deepEqual(stateOf(reader.reducer), stateOf(whole.reducer), `${SEED + round}`);
      }
      refused += log.documents.length - new Set(whole.admitted.map((each) => Math.floor(each / 1024))).size;
    }
    assert.ok(refused > ROUNDS, `only ${refused} records were refused as a whole`);
  });
});
