import assert from 'node:assert/strict';
import { it } from 'node:test';
import { reconnectPauseMs } from '../../../../src/features/hypervisors/agent/follower.ts';

it('agents that have lost their connection wait for different times before they reconnect, spread evenly between 1.5 and 3 seconds', () => {
  const pauses = Array.from({ length: 1000 }, (_, n) => reconnectPauseMs(`hv${n}`, 9));
  assert.ok(Math.min(...pauses) >= 1500 && Math.max(...pauses) <= 3000);
  for (let from = 1500; from < 3000; from += 150) {
    assert.ok(pauses.filter((ms) => ms >= from && ms <= from + 150).length < 140);
  }
});
