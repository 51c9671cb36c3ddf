import assert from 'node:assert/strict';
import { BlockList, isIPv4 } from 'node:net';
import { after, before, describe, it, type TestContext } from 'node:test';
import type { Page } from 'playwright-core';
import { Client, type NetworkAllocation } from '../../src/client/client.ts';
import { take } from '../../src/web/lists.ts';
import { openPage, startChromium } from '../support/programs/chromium.ts';
import { type Server, startServer } from '../support/server.ts';
import { eventually } from '../support/until.ts';
import { addHookSite } from './hook-site.ts';
import { openNewSite } from './new-site.ts';
import { palette } from './pages/palette.ts';
import { tablePage } from './pages/table.ts';

type Test = (allocation: NetworkAllocation) => boolean;

function inCidr(address: string, length: number): Test {
  const familyOf = (ip: string) => (isIPv4(ip) ? 'ipv4' : 'ipv6');
  const list = new BlockList();
  list.addSubnet(address, length, familyOf(address));
  return ({ ip }) => list.check(ip, familyOf(ip));
}

/** Each text, with what it must find among all allocations. */
const SEARCHES: Readonly<Record<string, Test>> = {
  web: ({ hostname }) => hostname.includes('web'),
  'DB-01': ({ hostname }) => hostname.includes('db-01'),
  '10.10.2.': ({ ip }) => ip.startsWith('10.10.2.'),
  '10.2': ({ ip, description }) => ip.startsWith('10.2') || description.includes('10.2'),
  'fd00:1:': ({ ip }) => ip.startsWith('fd00:1:'),
  '10.10.2.0/23': inCidr('10.10.2.0', 23),
  '10.10.1.1': ({ ip }) => ip === '10.10.1.1',
  '52-54-00-00-01-2C': ({ mac }) => mac === '52:54:00:00:01:2c',
  'rack-3': ({ tags }) => tags.includes('rack-3'),
  'team=blue': ({ labels }) => labels?.team === 'blue',
  mirror: ({ description }) => description.includes('mirror'),
};

describe("the console's search, on a site with 1,477 VMs", () => {
  let server: Server;
  let browser: Awaited<ReturnType<typeof startChromium>>;
  let all: NetworkAllocation[];
  before(async () => {
    [server, browser] = await Promise.all([startServer({ args: ['--memory'] }), startChromium()]);
    const client = new Client({ server: server.url });
    await addHookSite(client);
    all = await take(client.allocations.list({}));
  });
  after(() => Promise.all([browser.close(), server.stop()]));

  const open = (hash: string) => openPage(browser, `${server.url}/${hash}`);
  const vmsOf = (found: NetworkAllocation[]) => [...new Set(found.flatMap(({ vm_id }) => vm_id ?? []))];

  /** Goes to a list by way of a page without one, so that no row of the previous list can pass for a result. */
  async function visitAfresh(page: Page, hash: string): Promise<void> {
    const { visit } = tablePage(page);
    await visit('#/access/roles');
    await page.locator('.roles').waitFor();
    await visit(hash);
  }

  /** Pages through the list, and returns a text of each row. It checks each page's count of rows on the way. */
  async function rowsOf(page: Page, read: string): Promise<string[]> {
    const rows: string[] = [];
    const more = page.locator('button.more', { hasText: 'More' });
    for (;;) {
      const count = await page.locator('.row-count, .list .empty:not(.pending)').innerText();
      const shown = await page.evaluate<string[]>(`[...document.querySelectorAll('.list tbody tr')].map(${read})`);
      const first = Number(/^Rows ([\d,]+)/.exec(count)?.[1]?.replace(',', '') ?? 1);
      rows.splice(first - 1, Infinity, ...shown);

      const hasMore = (await more.count()) > 0;
      assert.equal(count.endsWith('more follow'), hasMore, count);
      if (shown.length > 0) assert.match(count.replaceAll(',', ''), new RegExp(`(^| to )${rows.length}\\b`));
      if (!hasMore) return rows;

      await more.dispatchEvent('click');
      await page.locator('.row-count').filter({ hasNotText: count }).waitFor();
    }
  }

  const LISTS = {
    vms: {
      filter: ['host=hv-1', ({ host }) => host === 'hv-1'] as [string, Test],
      read: `(row) => row.querySelector('.lead').title`,
      expected: vmsOf,
      exported: 'vm_id',
    },
    allocations: {
      filter: ['within=10.10.0.0/22', inCidr('10.10.0.0', 22)] as [string, Test],
      read: `(row) => row.querySelector('.address').textContent`,
      expected: (found: NetworkAllocation[]) => found.map(({ ip }) => ip),
      exported: 'ip',
    },
  };

  for (const [name, { filter, read, expected, exported }] of Object.entries(LISTS)) {
    it(`the page ${name} shows and exports exactly the matches of each search, with and without a filter`, async () => {
      const { page, problems } = await open('#/api');
      const { csv } = tablePage(page);
      for (const [text, isFound] of Object.entries(SEARCHES)) {
        assert.ok(all.some(isFound), `the site has a match for ${text}`);
        for (const [query, isKept] of [['', () => true], filter] as const) {
          const wanted = expected(all.filter(isFound).filter(isKept)).sort();
          await visitAfresh(page, `#/${name}?text=${encodeURIComponent(text)}&${query}`);
          assert.deepEqual((await rowsOf(page, read)).sort(), wanted, `${text} ${query}`);

          const [head = [], ...lines] = (await csv())
            .trim()
            .split('\r\n')
            .map((line) => line.split(','));
          const column = lines.map((cells) => cells[head.indexOf(exported)]);
          assert.deepEqual(column.sort(), wanted, `the export of ${text} ${query}`);
        }
      }
      assert.deepEqual(problems, []);
    });
  }

  it("the list of networks, a network's addresses, and the utilization report read a search in the same way", async () => {
    const { page } = await open('#/api');
    const { rows, row } = tablePage(page);
    for (const text of ['10.10.2.', '10.10.2.0/24', '10.10.2.7']) {
      for (const hash of ['networks?view=table&', 'reports/utilization?']) {
        await visitAfresh(page, `#/${hash}text=${text}`);
        await row('prod').waitFor();
        assert.equal(await rows.count(), 1, `${hash}${text}`);
      }
    }

    for (const text of ['DB-01', '10.10.2.', 'rack-3']) {
      await visitAfresh(page, `#/networks/prod?state=allocated&text=${text}`);
      const wanted = all.filter(SEARCHES[text]!).filter(inCidr('10.10.0.0', 21));
      assert.deepEqual(await rowsOf(page, LISTS.allocations.read), LISTS.allocations.expected(wanted));
    }
  });

  it('Ctrl-K shows each VM with all its addresses, and leads to the matches that it has left out', async () => {
    const { page, problems } = await open('#/');
    const { search, option } = palette(page);
    await search('postgres');
    await option('All matching VMs').waitFor();
    const vms = await page.getByRole('option', { name: /^postgres-/ }).allInnerTexts();
    assert.equal(vms.length, 8);
    for (const text of vms) assert.match(text, /10\.20\.0\.\d+, fd00:1::/);

    await option('All matching VMs').click();
    await page.getByText('200 rows', { exact: true }).waitFor();

    await search('10.10.2.4/30');
    await eventually(async () => assert.equal(await page.getByRole('option', { name: /VM$/ }).count(), 4));
    assert.equal(await option('All matching').count(), 0);
    assert.deepEqual(problems, []);
  });

  it('a user sorts the VMs by address, copies the address of one, and returns to the same list', async () => {
    const { page, problems } = await open('#/vms?text=10.10.2.');
    const { press, rows } = tablePage(page);
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    const wanted = all.filter(SEARCHES['10.10.2.']!).map(({ ip }) => ip);
    const isSorted = async () =>
      assert.deepEqual(await page.locator('td.vm-addresses a').allInnerTexts(), wanted.slice(0, 200));
    for (let clicks = 0; clicks < 2; clicks++) {
      await press('Addresses');
      await eventually(isSorted);
    }

    await rows.first().locator('.lead').click();
    await press('Copy address');
    await page.getByText('Copied').waitFor();
    assert.equal(await page.evaluate('navigator.clipboard.readText()'), wanted[0]);

    await page.locator('a.parent').click();
    await eventually(isSorted);
    assert.equal(await page.getByRole('searchbox').inputValue(), '10.10.2.');
    assert.deepEqual(problems, []);
  });

  it('a site without agents or tokens sees nothing that only they would fill, but exports keep every column', async () => {
    const { page } = await open('#/vms');
    const { visit, rows, csv, shows } = tablePage(page);
    const headings = async () => {
      await rows.first().waitFor();
      return (await page.locator('th').allInnerTexts()).map((text) => text.replace(/[↑↓]/, '').trim());
    };
    assert.ok(!(await headings()).includes('State'));
    assert.match(await csv(), /^name,state,/);

    await visit('#/hypervisors');
    await shows('No agent');
    assert.deepEqual(await headings(), ['Hypervisor', 'VMs', 'Agent']);
    assert.match(await csv(), /^name,vms,status,agent_version,last_seen,in_step,/);

    await visit('#/vms/vm-1');
    await page.locator('.timeline li').waitFor();
    await page.locator('.why summary').click();
    assert.equal(await page.locator('.why-verdict').innerText(), "No problem in ippool's records.");
    assert.match(await page.locator('.why').innerText(), /DHCP\s+ippool runs no DHCP/);
    assert.doesNotMatch(await page.locator('main').innerText(), /anonymous|Unnamed NIC|Last seen|dnsmasq/);
  });
});

describe('Enter in Ctrl-K', () => {
  async function openWith(t: TestContext, names: readonly string[]) {
    const { client, page } = await openNewSite(t, '#/api');
    for (const name of names) await client.allocations.create({ network: 'default', vm_id: name, hostname: name });
    await page.getByRole('heading', { level: 1 }).waitFor();
    const opened = async () => {
      await page.waitForURL(/#\/(?:vms|networks)/);
      return new URL(page.url()).hash;
    };
    return { client, page, opened, ...palette(page) };
  }

  it('opens the match of the whole text, even if the results of its beginning are still shown', async (t) => {
    const { page, type, option, opened } = await openWith(t, ['s1', 's12']);
    await type('s1');
    await option('s12').waitFor();
    await page.route(/search=s12/, (route) => typed.then(() => route.continue()));
    const typed = page.keyboard.type('2\n');
    await typed;
    assert.equal(await opened(), '#/vms/s12');
  });

  it('opens the VM with exactly that name, however many networks and VMs contain the name', async (t) => {
    const others = Array.from({ length: 9 }, (_, nth) => `dns12-${nth}`);
    const { client, type, opened } = await openWith(t, [...others, 's12']);
    await client.networks.add({ name: 'hosts12', cidr: '10.12.0.0/24' });
    await type('S12\n');
    assert.equal(await opened(), '#/vms/s12');
  });
});
