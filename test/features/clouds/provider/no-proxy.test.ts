import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isExempt } from '../../../../src/features/clouds/provider/no-proxy.ts';

it('NO_PROXY matches domains, addresses, CIDRs, and ports', () => {
  for (const [list, host, expected] of [
    ['', 'pve.example', false],
    ['*', 'pve.example', true],
    ['other, EXAMPLE', 'pve.example', true],
    ['.example', 'pve.example', true],
    ['*.example', 'pve.example', true],
    ['ample', 'pve.example', false],
    ['pve.example:8006', 'pve.example', true],
    ['pve.example:443', 'pve.example', false],
    ['10.0.0.0/8', '10.1.2.3', true],
    ['10.0.0.0/8', '11.1.2.3', false],
    ['2.3', '10.1.2.3', false],
    ['10.1.2.3:8006', '10.1.2.3', true],
    ['fd00::/8', 'fd00::1', true],
    ['fd00:0::1', 'fd00::1', true],
    ['[fd00::1]:8006', 'fd00::1', true],
  ] as const) {
    assert.equal(isExempt(list, host, 8006), expected, `${host} in "${list}"`);
  }
});
