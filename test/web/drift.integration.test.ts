import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Resource } from '../../src/client/client.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { driftPage } from './pages/drift.ts';
import { push } from './sample-discovery.ts';
import { discoverySite, MARKUP } from './site.ts';

function subnet(id: string, cidr: string): Resource {
  return { kind: 'subnet', id, name: id, network: 'br0', cidrs: [cidr] };
}

/** The page with the drift of a provider that has pushed some subnets. */
async function start(provider: string, subnets: readonly Resource[]) {
  const { client, open } = await discoverySite();
  const report = (all: readonly Resource[]) =>
    push(client, provider, [{ kind: 'network', id: 'br0', cidrs: [] }, ...all]);
  await report(subnets);
  const { page, problems } = await open(`#/drift?provider=${provider}`);
  return { client, page, problems, report, ...driftPage(page) };
}

describe('the page of drift', () => {
  it("the console's drift page imports a discovered subnet after a preview, shows when its CIDR changes, and updates the network", async () => {
    const { client, page, problems, report, card, pressIn, form } = await start('one', [
      subnet('grows', '192.168.30.0/24'),
    ]);
    await pressIn('192.168.30.0/24', 'Import');
    await form.says('Add network 192.168.30.0/24');
    await assert.rejects(client.networks.get('grows'), { code: 'network_not_found' });
    await assertAccessible(page);
    await form.submit('Apply');
    await card('192.168.30.0/24').waitFor({ state: 'detached' });

    await report([subnet('grows', '192.168.30.0/23')]);
    await card('192.168.30.0/23').waitFor();
    assert.deepEqual(await card('192.168.30.0/23').locator('mark').allInnerTexts(), [
      '192.168.30.0/24',
      '192.168.30.0/23',
    ]);
    await pressIn('192.168.30.0/23', 'Correct in ippool');
    await form.submit('Apply');
    assert.equal((await client.networks.get('grows')).cidr, '192.168.30.0/23');
    assert.deepEqual(problems, []);
  });

  it("the console's drift page lets the user ignore several differences from a provider until a date, and stop ignoring one", async () => {
    const cidrs = ['192.168.40.0/24', '192.168.41.0/24'] as const;
    const { client, page, problems, card, pressIn, select, selection, severity, form } = await start(
      'quiet',
      cidrs.map((cidr) => subnet(cidr, cidr)),
    );
    await severity('warning 2').waitFor();
    for (const cidr of cidrs) await select(cidr);
    await selection('Ignore').click();
    const year = new Date().getFullYear() + 1;
    await form.submit('Ignore', { Reason: MARKUP, Until: `${year}-06-15` });
    await severity('ignored 2').click();
    await card(cidrs[0]).getByText(MARKUP).waitFor();
    const { rows } = await client.drift.page({ provider: 'quiet', status: 'ignored' });
    assert.deepEqual(
      rows.map(({ ignored }) => ignored?.until),
      cidrs.map(() => new Date(year, 5, 15).toISOString()),
    );
    await assertAccessible(page);
    await pressIn(cidrs[0], 'Stop ignoring');
    await form.submit('Stop ignoring');
    await severity('warning 1').click();
    await card(cidrs[1]).waitFor({ state: 'detached' });
    await card(cidrs[0]).waitFor();
    assert.deepEqual(problems, []);
  });

  it("the console's drift page applies a fix to the selected differences, or to exactly those that match the filters", async () => {
    const subnets = [50, 51, 52, 53].map((n) => subnet(`bulk-${n}`, `192.168.${n}.0/24`));
    const { client, report, press, select, selection, severity, form } = await start('bulk', subnets);
    await push(client, 'apart', [subnet('apart', '192.168.59.0/24')]);
    for (const n of [50, 51]) await select(`192.168.${n}.0/24`);
    await selection('Import').click();
    await form.says('2 changes to the plan');
    await form.submit('Apply');
    await severity('warning 2').waitFor();
    await report([...subnets, subnet('bulk-54', '192.168.54.0/24')]);
    await press('Apply to all…');
    const remedy = form.dialog.getByRole('combobox');
    await remedy.selectOption('release');
    await form.says('nothing would change');
    assert.equal(await form.button('Apply').isDisabled(), true);
    await remedy.selectOption('import');
    await form.says('3 changes to the plan');
    await form.submit('Apply');
    const { rows } = await client.networks.page({ within: '192.168.48.0/20' });
    assert.deepEqual(
      rows.map(({ name }) => name),
      ['bulk-50', 'bulk-51', 'bulk-52', 'bulk-53', 'bulk-54'],
    );
  });

  it("the console's drift dialog stays open and says why if a fix is refused after its preview succeeded", async () => {
    const { client, report, pressIn, form } = await start('late', [subnet('goes', '192.168.70.0/24')]);
    await client.drift.remedy({ remedy: 'import', dry_run: false }, { provider: 'late' });
    await report([]);
    await pressIn('192.168.70.0/24', 'Correct in ippool');
    await form.says('1 change to the plan');
    await client.allocations.create({ network: 'goes', vm_id: 'just-in-time' });
    await form.send('Apply');
    await form.says(/0 applied, 1 refused.*allocation/);
    await form.says('1 would be refused');
  });
});
