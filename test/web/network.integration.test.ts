import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { networkPage } from './pages/network.ts';
import { consoleSite } from './site.ts';

describe('the page of a network', () => {
  it('the page of a network that was opened by name shows its edits, including a new name', async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.219.0.0/24', name: 'by-name' });
    const { page } = await open('#/networks/by-name');
    await page.getByRole('heading', { name: 'by-name' }).waitFor();

    await client.networks.update(id, { name: 'renamed-since' });
    await page.getByRole('heading', { name: 'renamed-since' }).waitFor();
  });

  it("the console's network page reserves, excludes, and allocates the addresses selected in the map", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.11.0.0/26', name: 'mapped' });
    const { page, problems } = await open(`#/networks/${id}?tab=map`);
    const { form, shows, point, drag, says, choose, outline } = networkPage(page);
    await drag(4, 6);
    await says('10.11.0.4-10.11.0.6');
    assert.deepEqual(await outline(), { x: 4, y: 0, width: 3, height: 1 });
    assert.deepEqual((await page.locator('.map-numbers span').allTextContents()).slice(31, 33), ['31', '32']);
    await choose('Reserve');
    await shows('These 3 addresses will be allocated to nobody');
    await form.submit('Reserve', { Reason: 'routers' });
    await shows('59 free');
    await drag(32, 33);
    await choose('Exclude');
    await form.submit('Exclude');
    await drag(8, 9);
    await choose('Allocate');
    await form.submit('Allocate', { VM: 'vm-mapped' });
    await point(9);
    await says('in use: vm-mapped');
    await point(5);
    await says('reserved: routers');
    const [{ excluded }, [reservation], { marks }] = await Promise.all([
      client.networks.get(id),
      client.networks.reservations(id),
      client.networks.map(id),
    ]);
    assert.deepEqual([excluded, reservation?.range], [['10.11.0.32-10.11.0.33'], '10.11.0.4-10.11.0.6']);
    assert.equal(marks.slice(0, 12), 'x...xxx.99..');
    await assertAccessible(page);
    assert.deepEqual(problems, []);
  });

  it("the console's network page keeps the map in place when the pointer hovers over a long name", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.11.1.0/26', name: 'wordy' });
    const vm_id = 'vm-wordy'.repeat(12);
    const hostname = 'host-wordy'.repeat(6);
    await client.allocations.create({ network: id, vm_id, hostname, ip: '10.11.1.9' });
    const { page } = await open(`#/networks/${id}?tab=map`);
    const { map, point, says } = networkPage(page);
    await map.waitFor();
    const before = await map.boundingBox();
    await point(9);
    await says('in use: vm-wordy');
    assert.equal((await map.boundingBox())?.y, before?.y);
  });

  it('in a network with a subnet for each VM, a console user can select a subnet in the address map and allocate it to a VM', async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.158.0.0/24', subnet_length: 30 });
    const { page, problems } = await open(`#/networks/${id}?tab=map`);
    const { form, drag, says, choose } = networkPage(page);
    await drag(33, 33);
    await says('10.158.0.132/30');
    assert.deepEqual(await page.locator('.map-numbers span').nth(33).innerText(), '132');
    await choose('Allocate');
    await form.submit('Allocate', { VM: 'vm-subnet' });
    await says('in use: vm-subnet');
    assert.equal((await client.networks.map(id)).marks.indexOf('9'), 33);
    assert.deepEqual(problems, []);
  });

  it("the console's address map zooms from a /8 down to single addresses by mouse wheel and keyboard", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '11.0.0.0/8', name: 'large' });
    await client.allocations.create({ network: id, vm_id: 'vm-far', ip: '11.0.0.1', labels: { team: 'web' } });
    const { page, problems } = await open(`#/networks/${id}?tab=map`);
    const { heading, map, says, colorBy, axes } = networkPage(page);
    await says('11.0.0.0/20');
    assert.deepEqual(await axes.allTextContents(), ['11.0.0.0/10', '11.64.0.0/10', '11.192.0.0/10', '11.128.0.0/10']);
    await map.hover({ position: { x: 3, y: 3 } });
    await says('in use: vm-far');
    await page.mouse.wheel(0, -120);
    await heading('11.0.0.0/12').waitFor();
    await map.focus();
    for (const next of ['11.0.0.0/16', '11.0.0.0/20', '11.0.0.0/24']) {
      await page.keyboard.press('+');
      await heading(next).waitFor();
    }
    await page.mouse.move(0, 0);
    await page.keyboard.press('ArrowRight');
    await says(/^11\.0\.0\.1\s*in use: vm-far/);
    await page.keyboard.press('Shift+ArrowDown');
    await says('11.0.0.1-11.0.0.33');
    await colorBy('label team', 'web');
    await colorBy('Last change', /last (minute|hour)/);
    assert.match(page.url(), /at=11\.0\.0\.0%2F24&by=change/);
    await assertAccessible(page);
    assert.deepEqual(problems, []);
  });

  it("the console's network page lists the first 100 reservations, and all on request", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.12.1.0/24' });
    const ranges = Array.from({ length: 101 }, (_, index) => `10.12.1.${index + 2}`);
    await Promise.all(ranges.map((range) => client.networks.reserve(id, { range, reason: 'many' })));
    const { page } = await open(`#/networks/${id}?tab=map`);
    await page.locator('.reservations li').nth(99).waitFor();
    await page.getByRole('button', { name: 'Show all 101' }).click();
    await page.locator('.reservations li').nth(100).waitFor();
  });

  it("the console's network page shows utilization over time, and the details of each settings change", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.12.0.0/28', name: 'before' });
    const { page, problems } = await open(`#/networks/${id}?tab=usage`);
    const { form, press, shows, chart, tab } = networkPage(page);
    await chart.waitFor();
    await shows('There is no forecast yet');
    await client.networks.update(id, { name: 'after', excluded: ['10.12.0.9'] });
    await tab('Changes');
    await page.getByText('Changes of the settings').click();
    await shows('name: before → after');
    await shows('excluded: none → 10.12.0.9');
    await client.networks.reserve(id, { range: '10.12.0.4', reason: 'a printer' });
    await tab('Map');
    await press('Remove reservation 10.12.0.4');
    await form.says('Reason: a printer');
    assert.equal((await client.networks.reservations(id)).length, 1);
    await form.submit('Remove');
    await tab('Changes');
    await shows('Removed the reservation of 10.12.0.4');
    assert.deepEqual(await client.networks.reservations(id), []);
    await assertAccessible(page);
    assert.deepEqual(problems, []);
  });
});
