import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from '../../../support/site.ts';

type Found = { networks: { cidr: string }[]; allocations: { vm_id: string }[] };

describe('a search', () => {
  it('a search finds Latin and Cyrillic text regardless of case, and addresses and MACs in their common notations', async () => {
    const { add, give, get } = await startSite();
    const four = '10.27.0.0/24';
    const six = 'fd00:a::/48';
    await add(four);
    await add(six);
    await give({ network: four, vm_id: 'latin', ip: '10.27.0.23', description: 'Öberg', mac: '52:54:00:0a:bc:01' });
    await give({ network: four, vm_id: 'wide', ip: '10.27.0.99', description: 'Сервер Lund', labels: { team: 'web' } });
    await give({ network: 'default', vm_id: '0a1b2c3d4e5f' });
    await give({ network: six, vm_id: 'prefix', prefix: 'fd00:a:0:12::/64' });
    const expected: [texts: string[], networks: string[], vms: string[]][] = [
      [['öberg', 'ÖBERG', 'öb'], [], ['latin']],
      [['сервер', 'lund', 'team=web'], [], ['wide']],
      [['0a1b2c3d4e5f'], [], ['0a1b2c3d4e5f']],
      [
        ['52 54 00 0a bc 01', '525400-0abc01', '5254-000a-bc01', '52.54.00.0A.BC.01', '52:54:0:a:bc:1', '0a-bc-01'],
        [],
        ['latin'],
      ],
      [['10.27.0.23/24', '10.27.0.23/32', '10.27.0.23 255.255.255.0', ' 10.27.0.23 '], [four], ['latin']],
      [['10.27.0.0/255.255.255.0', '10.27/16'], [four], []],
      [['10.27.0', '10.27.0.', '10.27', '10.2'], [four], ['latin', 'wide']],
      [['FD00:000A:0:12::/64', 'fd00:a:0:1', 'fd00:a:'], [six], ['prefix']],
      [['10.28.', '10.27.1', 'öbert'], [], []],
    ];
    const wrong: string[] = [];
    for (const [texts, networks, vms] of expected) {
      for (const text of texts) {
        const { body } = await get<Found>(`/search?q=${encodeURIComponent(text)}`);
        const found = [body.networks.map(({ cidr }) => cidr), body.allocations.map(({ vm_id }) => vm_id)];
        if (JSON.stringify(found) !== JSON.stringify([networks, vms])) wrong.push(`${text}: ${JSON.stringify(found)}`);
      }
    }
    assert.deepEqual(wrong, []);
    for (const text of ['10.27.0.23/24', 'FD00:000A::/48']) {
      assert.equal((await get<object[]>(`/networks?search=${encodeURIComponent(text)}`)).body.length, 1, text);
    }
  });
});
