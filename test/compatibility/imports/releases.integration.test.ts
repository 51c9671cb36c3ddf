// Imports generated sheets with the current command line and with that of the previous release. Only the command line interprets a sheet,
// so both use one current server.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { type Run, ippool } from '../../cli/in-process.ts';
import { startSite } from '../../cli/exchange/site.ts';
import { Random, SEED } from '../../faults/random.ts';
import { previousRelease } from '../../support/programs/releases.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { sized } from '../../support/size.ts';
import { importSource } from '../surface/checkout.ts';
import { LAN, type Sheet, sheetOf } from './sheets.ts';

const SHEETS = Number(process.env.IPPOOL_ROUNDS ?? sized(60, 2000));

it(
  'ippool import reads random spreadsheets at least as well as the previous release, and never misreads one silently',
  { skip: missingProgram(previousRelease) },
  async (t) => {
    const site = await startSite(t);
    const importWith = async ({ text, held, added }: Sheet, run?: Run) => {
      await site.client.networks.add({ cidr: LAN, gateway: '10.0.1.1' });
      const { code, stdout, stderr } = await ippool(['import', site.write(text), '--server', site.client.server], {
        run,
      });
      const networks = (await site.added('name', 'vlan')).filter((network) => network !== LAN);
      const found = [await site.held('vm_id', 'hostname', 'mac', 'host'), networks];
      await site.clear();
      const isRight = code === 0 && isDeepStrictEqual(found, [held, added]);
      return { code, stderr, isRight, report: `${text}\n${stderr}${stdout}${found.flat().join('\n')}` };
    };
    const faults: string[] = [];
    const counts = { right: 0, warned: 0, refused: 0 };
    const random = new Random(SEED);
    const previous = await importSource<{ run: Run }>(previousRelease(), 'cli');
    for (let round = 0; round < SHEETS; round++) {
      const sheet = sheetOf(random);
      const { code, stderr, isRight, report } = await importWith(sheet);
      counts[isRight ? 'right' : code === 0 ? 'warned' : 'refused']++;
      // The list of unknown columns does not tell the user that something went wrong.
      if (!isRight && code === 0 && !stderr.includes('--map')) faults.push(`Misread silently:\n${report}`);
      // The first sheets also prove that the previous release runs. Later, it matters only if the current code fails.
      if (isRight && round >= 10) continue;
      const earlier = await importWith(sheet, previous.run);
      assert.ok(earlier.code === 0 || earlier.code === 1, earlier.report);
      if (earlier.isRight && !isRight) faults.push(`The previous release reads this correctly:\n${report}`);
    }
    t.diagnostic(JSON.stringify(counts));
    assert.equal(faults.length, 0, faults.slice(0, 12).join('\n\n'));
  },
);
