import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { ippool } from '../cli/in-process.ts';
import { startDemo } from '../support/demo.ts';
import { openPage, startChromium } from '../support/programs/chromium.ts';
import type { Server } from '../support/server.ts';
import { eventually } from '../support/until.ts';
import { overviewPage } from './pages/overview.ts';

describe('ippool demo', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'ippool-demo-'));
  let demo: Server;
  before(async () => {
    const env = { IPPOOL_DATA: join(cwd, 'data'), IPPOOL_DNSMASQ: join(cwd, 'dhcp'), IPPOOL_NETWORK: '10.9.0.0/24' };
    demo = await startDemo({ cwd, env });
  });
  after(async () => {
    assert.equal((await demo.stop()).code, 0);
    rmSync(cwd, { recursive: true });
  });

  it('"ippool demo" ignores environment variables such as IPPOOL_DATA and IPPOOL_NETWORK, and writes no data files', async () => {
    await assert.rejects(new Client({ server: demo.url }).networks.get('default'), { code: 'network_not_found' });
    assert.deepEqual([readdirSync(cwd), demo.stderr()], [[], '']);
  });

  it('the sample commands that "ippool demo" suggests produce the expected output when they are run against the demo server', async () => {
    const expected = {
      'why reports': /broken +Host/,
      'why db2': /broken .*VM db6 on hv3/,
      'list --missing': /^.*\n.*load-test-7.*\n$/,
      'vm restore wiki': /restored/,
      'host list': /hv3 +online +in step.*\nhv4 +offline/,
      'network forecast build': /100 % full: +\d{4}-/,
    };
    for (const [command, pattern] of Object.entries(expected)) {
      assert.ok(demo.stdout().includes(`ippool ${command} `), command);
      assert.match((await ippool([...command.split(' '), '--server', demo.url])).stdout, pattern);
    }
    assert.equal((await ippool(['why', 'web1', '--server', demo.url])).code, 0);
  });

  it('ippool demo says that it is a demo, in the terminal and in the console', async (t) => {
    assert.match(demo.stdout(), /^This is a demo/);
    const browser = await startChromium();
    t.after(() => browser.close());
    const { page, problems } = await openPage(browser, `${demo.url}/#/vms`);
    await page.getByText('This is a demo').waitFor();
    await page.getByRole('link', { name: 'api1', exact: true }).waitFor();
    assert.deepEqual(problems, []);
  });

  it("the demo's overview page shows the same as ippool status", async (t) => {
    const conflict = /Address conflict: .* VM db6 on hv3 .* VM db2 on hv2/;
    const browser = await startChromium();
    t.after(() => browser.close());
    const { page } = await openPage(browser, demo.url);
    const { problem, latest, link } = overviewPage(page);
    const expected = [conflict, '1 hypervisor is offline: hv4', '1 VM is assigned to hv-2', '1 network is nearly full'];
    for (const text of expected) await problem(text).getByRole('link').waitFor();
    await page.getByText('Released 2 addresses of wiki').waitFor();
    // The provider that stores the sightings of agents is neither a change nor a cloud.
    assert.doesNotMatch((await latest.allInnerTexts()).join(), /ippool-agents/);
    assert.equal(await page.getByText('Clouds', { exact: true }).count(), 0);
    // The camera's drift is found in the background.
    await eventually(async () => {
      const { attention } = JSON.parse((await ippool(['status', '--json', '--server', demo.url])).stdout);
      assert.equal(await problem('').count(), attention.length);
    });
    await problem(/^10\.20\.4\.12 is used by door-camera/).waitFor();
    await link('View conflict').click();
    await page.getByText('1 row', { exact: true }).waitFor();
    assert.equal(await page.getByText(/^(?:Clouds|Account|Region)$/).count(), 0);
    await link('Allocations').click();
    await page
      .locator('tbody tr', { hasText: 'web1' })
      .locator('time', { hasText: /ago|just now/ })
      .first()
      .waitFor(); // when it was last seen
    const { stdout } = await ippool(['status', '--server', demo.url]);
    assert.match(stdout, conflict);
    assert.match(stdout, /at least 80% full: 1/);
  });

  it('ippool demo names the port flag if its port is in use', async () => {
    await assert.rejects(startDemo({ port: Number(new URL(demo.url).port) }), /exited with 69: .*--port/);
  });
});
