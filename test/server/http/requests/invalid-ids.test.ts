import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from '../../../support/site.ts';

function assertFault({ status, body }: { status: number; body: unknown }, start: string): void {
  assert.deepEqual([status, (body as { error: string }).error.split('; it must be ')[0]], [400, start]);
}

describe('the error for an invalid ID', () => {
  const faults: [value: unknown, fault: string][] = [
    ['Windows 11', '"Windows 11" contains a space'],
    ['qemu/100', '"qemu/100" contains "/"'],
    ['web\r', '"web\\r" contains a carriage return'],
    ['a\u202eb', '"a\\u{202e}b" contains "\\u{202e}"'],
    ['büro', '"büro" contains "ü"'],
    ['-web', '"-web" starts with "-"'],
    ['web.', '"web." ends with "."'],
    ['stats', '"stats" is not allowed'],
    ['a'.repeat(129), `"${'a'.repeat(64)}…" is too long (129 characters)`],
    ['', 'it is empty'],
    [100, '100 is a number, so write it as the string "100"'],
    [['a'], 'a list is not a string'],
  ];

  it('the error for an invalid VM ID in a request body or URL quotes the ID and says what is wrong with it', async () => {
    const { post, get } = await startSite();
    for (const [vm_id, fault] of faults) {
      assertFault(await post('/ip/allocate', { vm_id }), `vm_id is invalid: ${fault}`);
      const requests = ['a', vm_id].map((id) => ({ network: 'default', vm_id: id }));
      assertFault(await post('/allocations/bulk', { requests }), `requests[1].vm_id is invalid: ${fault}`);
    }
    assertFault(await get('/ip/qemu%2F100'), 'vm_id is invalid: "qemu/100" contains "/"');
  });

  it('the error for an invalid NIC, host, pool, network, or VRF name quotes the name and says which character is not allowed', async () => {
    const { post, get } = await startSite();
    for (const field of ['nic', 'host', 'hostname', 'pool']) {
      const response = await post('/allocations', { network: 'default', vm_id: 'a', [field]: 'b\r' });
      assertFault(response, `${field} is invalid: "b\\r" contains a carriage return`);
    }
    assertFault(
      await post('/networks', { cidr: '10.1.0.0/24', name: 'my lab' }),
      'name is invalid: "my lab" contains a space',
    );
    assertFault(await get('/networks?vrf=a/b'), 'vrf is invalid: "a/b" contains "/"');
  });
});
