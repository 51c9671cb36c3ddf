// The forms of the console that change something.
import assert from 'node:assert/strict';
import { Client } from '../../../src/client/client.ts';
import { driftPage } from '../../web/pages/drift.ts';
import type { Fields } from '../../web/pages/form.ts';
import { importPage } from '../../web/pages/import.ts';
import { networkPage } from '../../web/pages/network.ts';
import { plansPage } from '../../web/pages/plans.ts';
import { COMMAND_CASES } from './commands.ts';
import type { FormCase, FormPage } from './form-site.ts';
import { assertSyncCanceled, deliveries, strayDevice } from './preparations.ts';

type Fill = FormCase['fill'];

const MAC = '52:54:00:00:00:09';
const LAN = 'network add 10.1.0.0/24 --name lan --gateway 10.1.0.1';
const LAN6 = 'network add fd00:1::/64 --name lan6';
const DUAL = [LAN, LAN6, 'allocate web1 -n lan,lan6 --mac 52:54:00:00:00:01 --host hv1'];
const DEVICES = [
  LAN,
  'allocate -n lan --ip 10.1.0.7 --hostname printer --ttl 1h',
  'allocate -n lan --ip 10.1.0.8 --ttl 1h',
];
const LEASED_VM = [LAN, LAN6, 'allocate web1 -n lan,lan6 --ttl 1h', 'allocate -n lan --ip 10.1.0.7 --ttl 1h'];
const LEASED_IPS = ['10.1.0.2', '10.1.0.7', 'fd00:1::1'];
const TWO_LANS = [LAN, 'network add 10.2.0.0/24'];

/** The site of the command that begins with these words. */
function siteOf(words: string) {
  const { given, files, options, prepare } =
    COMMAND_CASES.find(({ line }) => line.startsWith(words)) ?? assert.fail(words);
  return { given, files, options, prepare };
}

/** Opens a form with a button of the page. */
const pressing =
  (button: string, fields: Fields = {}): Fill =>
  async ({ press, form }) => {
    await press(button);
    await form.fill(fields);
  };

/** Opens a form with a button in a row. */
const pressingIn =
  (row: string, button: string, fields: Fields = {}): Fill =>
  async ({ pressIn, form }) => {
    await pressIn(row, button);
    await form.fill(fields);
  };

/** Opens a form for several rows. */
const selecting =
  (rows: readonly string[], button: string, fields?: Fields): Fill =>
  async (page) => {
    for (const row of rows) await page.select(row);
    await pressing(button, fields)(page);
  };

/** Opens a form with the first such button among the drifts. */
const pressingInDrift =
  (button: string, fields: Fields = {}): Fill =>
  async ({ page, form }) => {
    await driftPage(page).rows.getByRole('button', { name: button, exact: true }).first().click();
    await form.fill(fields);
  };

/** Types a text into a cell of a table, and returns its field. */
const editingCell =
  (name: string, text: string): Fill =>
  async ({ page }) => {
    await page.getByRole('button', { name: `Edit the ${name}` }).click();
    const field = page.getByLabel(`New ${name}`);
    await field.fill(text);
    return field;
  };

/** Also checks the box with which a form asks for a confirmation. */
const confirming =
  (fill: Fill): Fill =>
  async (page) => {
    await fill(page);
    await page.form.dialog.getByRole('checkbox').check();
  };

const allocationAt =
  (ip: string): FormCase['prepare'] =>
  async ({ client }) =>
    (await client.search(ip)).allocations[0]?.id;

const chooseFile = async ({ page }: FormPage) => {
  const { choose, importButton } = importPage(page);
  await choose('lan.csv', 'IP Address,Netmask,Name\n10.7.0.1,/24,firewall\n10.7.0.5,/24,printer');
  return importButton.and(page.locator(':enabled'));
};

const showsValidSecret: FormCase['verify'] = async ({ url }, secrets) => {
  assert.equal(secrets.length, 1);
  await new Client({ server: url, token: secrets[0] }).networks.list();
};

/** The forms that once sent several requests, or acted twice. */
const QUICK: readonly FormCase[] = [
  {
    name: "changes the MAC, the name, and an address of a hook's VM with two NICs",
    given: [...DUAL, 'network add 10.2.0.0/24 --name wan', 'allocate web1 -n wan --mac 52:54:00:00:00:02 --host hv1'],
    hash: '#/vms/web1',
    fill: async (page) => {
      await pressing('Edit', { 'Host name': 'shop' })(page);
      await page.form.field('MAC').first().fill(MAC);
      await page.form.field('Address').first().fill('10.1.0.50');
    },
    verify: async ({ client }) => {
      const { nics } = await client.vms.get('web1');
      assert.deepEqual(
        nics.map(({ mac, addresses }) => `${mac} ${addresses.length}`),
        [`${MAC} 2`, '52:54:00:00:00:02 1'],
      );
      assert.equal(nics[0]?.addresses[0]?.ip, '10.1.0.50');
    },
  },
  {
    name: 'adds a VM',
    given: [LAN],
    hash: '#/vms',
    fill: async (page) => {
      await pressing('Add a VM', { ID: 'web1', MAC })(page);
      await page.form.field('Network').selectOption({ index: 1 });
    },
  },
  { name: 'deletes a VM', given: DUAL, hash: '#/vms/web1', fill: pressing('Delete') },
  {
    name: 'changes the MAC of one address of a dual-stack NIC',
    given: DUAL,
    prepare: allocationAt('10.1.0.2'),
    hash: '#/allocations/$ID',
    fill: pressing('Edit', { MAC, Tags: 'web' }),
    verify: async ({ client }) =>
      assert.deepEqual(
        (await client.vms.get('web1')).nics.map(({ mac }) => mac),
        [MAC],
      ),
  },
  {
    name: 'records a device',
    given: [LAN],
    hash: '#/networks/lan',
    fill: pressing('Allocate an address', { Name: 'printer' }),
  },
  {
    name: 'grows a network and makes its router the gateway',
    given: [LAN, 'allocate fw -n lan --ip 10.1.0.254'],
    hash: '#/networks/lan',
    fill: async (page) => {
      await pressing('Edit', { CIDR: '10.1.0.0/23', 'Gateway address': '10.1.0.254' })(page);
      await page.form.send('Save');
      await page.form.dialog.getByLabel('fw is the router').check();
    },
  },
  {
    name: "makes an imported router its network's gateway",
    hash: '#/import',
    fill: async (page) => {
      await (await chooseFile(page)).click();
      await page.press('Make 10.7.0.1 the gateway');
    },
  },
  {
    name: "replaces the admin's own secret",
    hash: '#/access',
    fill: pressingIn('root', 'Replace'),
    verify: showsValidSecret,
  },
];

const VMS: readonly FormCase[] = [
  {
    name: 'adds a NIC to a declared VM',
    given: [...TWO_LANS, 'vm set web1 --network lan'],
    hash: '#/vms/web1',
    fill: async (page) => {
      await pressing('Edit')(page);
      await page.press('Add a NIC');
      await page.form.field('Network').last().selectOption({ label: '10.2.0.0/24' });
      await page.form.field('MAC').last().fill(MAC);
    },
  },
  {
    name: 'moves a VM',
    given: DUAL,
    hash: '#/vms/web1',
    fill: confirming(pressing('Move', { 'New hypervisor': 'hv2' })),
  },
  { name: 'restores a VM', ...siteOf('vm restore'), hash: '#/vms', fill: pressing('Restore a VM', { ID: 'web1' }) },
  {
    name: 'allocates for several VMs',
    given: DUAL,
    hash: '#/allocations',
    fill: pressing('Allocate', { Network: 'lan', VM: 'a web1 b', Lease: '2' }),
  },
  ...(
    [
      ['gives a device another address', pressing('Change address', { 'New address': '10.1.0.70' }), true],
      ['gives an address to a VM', pressing('Give to a VM', { VM: 'web2' }), false],
    ] as const
  ).map(([name, fill, refusesRepetition]) => ({
    name,
    given: DEVICES,
    prepare: allocationAt('10.1.0.7'),
    hash: '#/allocations/$ID',
    fill,
    refusesRepetition,
  })),
  ...(
    [
      ['releases', 'Release', {}],
      ['tags', 'Tag', { Tag: 'rack-7' }],
      ['labels', 'Labels', { 'Labels to set': 'team=web' }],
    ] as const
  ).map(([verb, button, fields]) => ({
    name: `${verb} both addresses of a VM, and a device`,
    isQuick: verb === 'releases',
    given: LEASED_VM,
    hash: '#/allocations',
    fill: selecting(LEASED_IPS, button, fields),
  })),
  {
    name: 'renews both addresses of a VM, and a device',
    given: LEASED_VM,
    hash: '#/allocations',
    fill: selecting(LEASED_IPS, 'Renew', { Hours: '5' }),
    verify: async ({ app, client }) => {
      const { rows } = await client.allocations.page({}, { limit: 10 });
      const hours = rows.map(({ expires_at }) => (Date.parse(expires_at ?? '') - app.clock.now) / 3_600_000);
      assert.deepEqual(hours, [5, 5, 5]);
    },
  },
  ...(
    [
      ['name', 'shop'],
      ['MAC', MAC],
    ] as const
  ).map(([noun, text]) => ({
    name: `changes a ${noun} in its cell`,
    given: DUAL,
    hash: '#/networks/lan',
    fill: editingCell(`${noun} of 10.1.0.2`, text),
  })),
  {
    name: 'records a device that a provider has seen',
    prepare: strayDevice,
    hash: '#/networks/10.1.0.0%2F24',
    fill: ({ page }) => Promise.resolve(page.getByRole('button', { name: 'Record 10.1.0.9' })),
  },
  { name: 'imports a file', hash: '#/import', fill: chooseFile, recover: ({ press }) => press('Check again') },
];

const HYPERVISORS: readonly FormCase[] = [
  {
    name: 'adds a hypervisor',
    given: [LAN],
    hash: '#/hypervisors',
    fill: pressing('Add hypervisor', { Name: 'hv2', Networks: 'lan', 'Service URLs': 'https://ippool.example:8443' }),
    verify: (_site, secrets) => assert.equal(secrets.length, 1),
  },
  {
    name: 'declares a hypervisor dead',
    given: DUAL,
    prepare: async (site) => {
      await siteOf('host declare-dead').prepare?.(site);
      site.app.pass(3_600_000);
    },
    hash: '#/hypervisors',
    fill: confirming(pressingIn('hv1', 'Declare dead')),
  },
  {
    name: 'moves the VMs of a dead hypervisor',
    given: [...DUAL, 'allocate web2 -n lan --host hv1'],
    prepare: async (site) => {
      await siteOf('host declare-dead').prepare?.(site);
      await site.run('host declare-dead hv1 --force');
    },
    hash: '#/hypervisors',
    fill: pressingIn('hv1', 'Move VMs', { 'New hypervisor': 'hv2' }),
  },
  { name: 'removes a hypervisor', ...siteOf('host delete'), hash: '#/hypervisors', fill: pressingIn('hv2', 'Remove') },
  { name: 'ends the wait after a loss', ...siteOf('resume'), hash: '#/', fill: pressing('Resume') },
];

const NETWORKS: readonly FormCase[] = [
  { name: 'adds a network', hash: '#/networks', fill: pressing('Add a network', { CIDR: '10.1.0.0/24' }) },
  { name: 'deletes a network', given: [LAN], hash: '#/networks/lan', fill: pressing('Delete') },
  {
    name: 'makes a draining network active',
    given: [LAN, 'network update lan --status deprecated'],
    hash: '#/networks/lan',
    fill: ({ page }) => Promise.resolve(page.locator('details.menu button', { hasText: 'Make active' })),
  },
  {
    name: 'reserves a range',
    given: [LAN],
    hash: '#/networks/lan',
    fill: pressing('Reserve a range', { Addresses: '10.1.0.10-10.1.0.20', Reason: 'printers' }),
  },
  {
    name: 'removes a reservation',
    ...siteOf('reservation delete'),
    hash: '#/networks/lan',
    fill: ({ page }) => page.getByRole('button', { name: 'Remove reservation 10.1.0.10' }).click(),
  },
  {
    name: 'excludes addresses',
    given: [LAN],
    hash: '#/networks/lan?tab=map',
    fill: async ({ page, form }) => {
      const { drag, choose } = networkPage(page);
      await drag(10, 12);
      await choose('Exclude');
      await form.dialog.waitFor();
    },
  },
  {
    name: 'carves a network',
    ...siteOf('network carve'),
    hash: '#/networks',
    fill: pressing('Carve from 10.0.0.0/16'),
  },
  {
    name: 'splits a network',
    given: DUAL,
    hash: '#/networks',
    fill: selecting(['10.1.0.0/24'], 'Split'),
    refusesRepetition: true,
  },
  ...(
    [
      ['edits', 'Edit', { Environment: 'production' }],
      ['drains', 'Drain', {}],
      ['deletes', 'Delete', {}],
    ] as const
  ).map(([verb, button, fields]) => ({
    name: `${verb} several networks`,
    given: TWO_LANS,
    hash: '#/networks',
    fill: selecting(['10.1.0.0/24', '10.2.0.0/24'], button, fields),
  })),
  {
    name: 'saves a plan',
    ...siteOf('network carve'),
    hash: '#/plans/new',
    fill: async ({ page, press }) => {
      await page.getByLabel('Container').fill('site');
      await plansPage(page).need(1, 'web', 50);
      await press('Preview');
      return page.getByRole('button', { name: 'Save the plan' });
    },
  },
  { name: 'applies a plan', ...siteOf('plan apply'), hash: '#/plans/$ID', fill: pressing('Apply') },
  { name: 'rebases a plan', ...siteOf('plan rebase'), hash: '#/plans/$ID', fill: pressing('Rebase') },
  { name: 'discards a plan', ...siteOf('plan discard'), hash: '#/plans/$ID', fill: pressing('Discard') },
  {
    name: 'dismisses a recommendation',
    ...siteOf('recommendation dismiss'),
    hash: '#/health/recommendations?kind=resize',
    fill: pressing('Dismiss', { Reason: 'soon' }),
    refusesRepetition: true,
  },
];

const SERVICE: readonly FormCase[] = [
  {
    name: 'creates a token',
    hash: '#/access',
    fill: pressing('Create a token', { Name: 'hv-7' }),
    verify: showsValidSecret,
  },
  {
    name: "replaces another token's secret",
    ...siteOf('token rotate anna'),
    hash: '#/access',
    fill: pressingIn('anna', 'Replace', { Hours: '1' }),
    verify: showsValidSecret,
  },
  { name: 'revokes a token', ...siteOf('token rotate anna'), hash: '#/access', fill: pressingIn('anna', 'Revoke') },
  { name: 'adds a tenant', hash: '#/access/tenants', fill: pressing('Add a tenant', { Name: 'acme', VRFs: 'blue' }) },
  {
    name: 'deletes a tenant',
    ...siteOf('tenant delete'),
    hash: '#/access/tenants',
    fill: pressingIn('acme', 'Delete'),
  },
  {
    name: 'adds a webhook',
    hash: '#/access/webhooks',
    fill: pressing('Add a webhook', { URL: 'https://hooks.example.com/a' }),
    verify: (_site, secrets) => assert.equal(secrets.length, 1),
  },
  {
    name: 'deletes a webhook',
    ...siteOf('webhook remove'),
    hash: '#/access/webhooks',
    fill: pressingIn('hooks', 'Delete'),
  },
  {
    name: 'tests a webhook',
    ...siteOf('webhook resend'),
    hash: '#/access/webhooks',
    fill: pressingIn('127.0.0.1', 'Test'),
    verify: () => assert.equal(new Set(deliveries).size, 1),
  },
  {
    name: "sends a webhook's failed events again",
    ...siteOf('webhook resend'),
    hash: '#/access/webhooks',
    fill: pressingIn('127.0.0.1', '1'),
    verify: () => assert.equal(deliveries.length, 1),
  },
  {
    name: 'runs a job',
    ...siteOf('job run'),
    hash: '#/reports/jobs',
    fill: async ({ pressIn, form }) => {
      await pressIn('expired allocations', 'Run now');
      await form.field('Dry run').uncheck();
    },
  },
];

const CLOUDS: readonly FormCase[] = [
  {
    name: 'adds a provider',
    hash: '#/discovery?add=1',
    fill: async ({ form }) => {
      await form.field('Type').selectOption('fake');
      await form.fill({ Name: 'lab' });
    },
  },
  { name: 'adds an account', hash: '#/discovery/accounts', fill: pressing('Add an account', { Key: 'aws:1' }) },
  {
    name: 'forgets an account',
    ...siteOf('account delete'),
    hash: '#/discovery/accounts',
    fill: pressingIn('aws:1', 'Forget'),
  },
  ...(
    [
      ['edits', 'provider sync', 'Edit', { Subnets: '2' }],
      ['syncs', 'provider sync', 'Sync', {}],
      ['freezes', 'provider freeze', 'Freeze', {}],
      ['unfreezes', 'provider unfreeze', 'Unfreeze', {}],
      ['removes', 'provider remove', 'Remove', {}],
    ] as const
  ).map(([verb, words, button, fields]) => ({
    name: `${verb} a provider`,
    ...siteOf(words),
    hash: '#/discovery',
    fill: pressingIn('lab', button, fields),
  })),
  {
    name: 'cancels a sync',
    ...siteOf('provider cancel'),
    hash: '#/discovery',
    fill: pressingIn('lab', 'Cancel sync'),
    verify: assertSyncCanceled,
  },
  ...(
    [
      ['imports a subnet', 'drift import', 'Import', {}],
      ['links a subnet', 'drift link', 'Link', {}],
      ['unlinks a subnet', 'drift unlink', 'Unlink from provider', {}],
      ['corrects a network', 'drift correct', 'Correct in ippool', {}],
      ['adopts an address', 'drift adopt', 'Adopt', {}],
      ['declines an address', 'drift decline', 'Stop allocating the address', {}],
      ['releases a declined address', 'drift release', 'Release', {}],
      ['proposes to create a subnet', 'drift create-subnet', 'Create there', {}],
      ['proposes to delete a subnet', 'drift delete-subnet', 'Delete there', {}],
      ['proposes to tag a subnet', 'drift tag-subnet', 'Tag there', {}],
      ['ignores a drift', 'drift ignore', 'Ignore', { Reason: 'soon' }],
    ] as const
  ).map(([name, words, button, fields]) => ({
    name,
    ...siteOf(words),
    hash: '#/drift',
    fill: pressingInDrift(button, fields),
  })),
  { name: 'remedies all drifts', ...siteOf('drift import'), hash: '#/drift', fill: pressing('Apply to all…') },
  {
    name: 'stops ignoring a drift',
    ...siteOf('drift unignore'),
    hash: '#/drift?status=ignored',
    fill: pressingInDrift('Stop ignoring'),
  },
  {
    name: "proposes a network's subnet",
    ...siteOf('drift create-subnet'),
    hash: '#/networks/10.1.2.0%2F24',
    fill: async ({ press, form }) => {
      await press('Create at a provider');
      await form.field('Provider').selectOption('lab');
      await form.send('Preview');
      await form.button('Propose').waitFor();
    },
  },
  {
    name: "detaches a network's subnet",
    ...siteOf('network decommission'),
    hash: '#/networks/app',
    fill: pressing('Detach the subnet'),
    verify: async ({ client }) => assert.equal((await client.networks.get('app')).realization, undefined),
  },
  {
    name: 'deletes a network with its subnet',
    ...siteOf('network decommission'),
    hash: '#/networks/app',
    fill: pressing('Delete'),
  },
  ...(
    [
      ['comments on', 'proposal comment', 'Comment', { Text: 'fine' }],
      ['withdraws', 'proposal withdraw', 'Withdraw', {}],
      ['rejects', 'proposal withdraw', 'Reject', {}],
      ['approves', 'proposal approve', 'Approve', {}],
      ['retries', 'proposal retry', 'Retry', {}],
    ] as const
  ).map(([verb, words, button, fields]) => ({
    name: `${verb} a proposal`,
    ...siteOf(words),
    hash: '#/proposals/$ID',
    fill: pressing(button, fields),
  })),
];

export const FORM_CASES: readonly FormCase[] = [
  ...QUICK.map((each) => ({ ...each, isQuick: true })),
  ...VMS,
  ...HYPERVISORS,
  ...NETWORKS,
  ...SERVICE,
  ...CLOUDS,
];
