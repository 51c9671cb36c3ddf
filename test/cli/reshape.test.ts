import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Network } from '../../src/client/client.ts';
import { served } from './served.ts';

const { json, output } = served();

it('the CLI can merge, resize, and move a network, each with an optional --dry-run, and can restore a deleted network', async (t) => {
  const place = async () => {
    const { vrf, cidr } = await json<Network>('network', 'show', 'reshaped');
    return `${vrf} ${cidr}`;
  };
  await output('network', 'add', '10.97.0.0/25', '--vrf', 'before', '--name', 'reshaped');
  await output('network', 'add', '10.97.0.128/25', '--vrf', 'before');
  t.after(() => output('network', 'delete', 'reshaped', '--purge'));
  for (const [verb, flag, value, expected] of [
    ['merge', '--length', '24', 'before 10.97.0.0/24'],
    ['resize', '--cidr', '10.97.0.0/23', 'before 10.97.0.0/23'],
    ['move', '--to', 'after', 'after 10.97.0.0/23'],
  ] as const) {
    const unchanged = await place();
    await output('network', verb, 'reshaped', flag, value, '--dry-run');
    assert.equal(await place(), unchanged, verb);
    await output('network', verb, 'reshaped', flag, value);
    assert.equal(await place(), expected);
  }
  await output('network', 'delete', 'reshaped');
  await output('network', 'restore', 'reshaped');
  assert.equal(await place(), 'after 10.97.0.0/23');
});
