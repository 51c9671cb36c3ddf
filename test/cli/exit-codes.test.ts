import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ippool, type Service, startService } from './in-process.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-exit-'));
let server: Service;

before(async () => {
  const network = '10.80.0.0/30';
  await (await startService({ data: join(dir, 'data'), network })).stop();
  server = await startService({ memory: true, network });
  writeFileSync(join(dir, 'empty.csv'), '');
  writeFileSync(join(dir, 'taken.csv'), 'ip,vm_id\n192.0.2.1,vm-1\n');
});
after(async () => {
  await server.stop();
  rmSync(dir, { recursive: true });
});

describe('a fault has the same exit code and message from a service and from a data folder:', () => {
  const faults: readonly [line: string, exit: number][] = [
    ['allocate --vm a=b,c', 2],
    ['allocate --ip 10.80.0.999', 2],
    ['allocate -k 9', 2],
    ['allocate -n none', 1],
    ['allocate --ip 10.80.0.3', 1],
    ['release 10.80.0.2', 1],
    ['release --vm nobody', 1],
    ['network add 10.80.0.1/24', 2],
    ['network add 10.80.0.0/24', 1],
    ['network delete none', 1],
    ['reservation delete 10.80.0.2', 1],
    ['allocation show 10.80.0.2', 1],
    ['import empty.csv', 1],
    ['import taken.csv', 1],
    ['allocate --from empty.csv', 1],
  ];
  for (const [line, exit] of faults) {
    it(`"ippool ${line}" exits with ${exit} and prints the same, whether it runs against a service or on a data folder`, async () => {
      const places = [
        ['--server', server.url],
        ['--db', 'data'],
      ];
      const [remote, local] = await Promise.all(places.map((place) => ippool([...line.split(' '), ...place], { cwd: dir }))); // prettier-ignore
      assert.deepEqual(remote, local);
      assert.equal(remote?.code, exit, remote?.stderr);
    });
  }
});
