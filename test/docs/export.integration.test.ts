// Runs the export guide, whose recipes feed the real Ansible and promtool.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { startSite } from '../cli/exchange/site.ts';
import { automationVariables, currentNetboxVariables, missingAutomation } from '../support/programs/automation.ts';
import { missingPrometheus, prometheusProgram } from '../support/programs/prometheus.ts';
import { missingTools } from '../support/programs/tools.ts';
import { until } from '../support/until.ts';
import { scriptOf } from './guide-script.ts';
import { pageText } from '../support/page.ts';
import { openTerminal } from './terminal.ts';

const PAGE = scriptOf('docs/guides/export.md');
const TEMPLATE = '{{ 6 * 7 }}{% if true %}!{% endif %}';
const UUID = '6f1c2a90-3b7d-4e15-9c48-d2a07be5f301';
const LABELS = {
  ansible_host: '127.0.0.9',
  ansible_connection: 'ssh',
  instance: 'other',
  job: 'other',
  '1st.team/x': TEMPLATE,
  quoted: '"\\ $(id) \'',
};
/** The ID of each VM, and its name in the inventory. */
const HOSTS = {
  'vm-1': 'ippool-id-vm-1',
  '101': 'ippool-id-101',
  '{{playbook_dir}}': 'ippool-id-%7B%7Bplaybook_dir%7D%7D',
  'web:2222': 'ippool-id-web%3A2222',
  'root@web': 'ippool-id-root%40web',
  localhost: 'ippool-id-localhost',
  '127.0.0.1': 'ippool-id-127.0.0.1',
  all: 'ippool-id-all',
};

async function start(t: TestContext, variablesOf = automationVariables) {
  const home = mkdtempSync(join(tmpdir(), 'ippool-inventory-'));
  t.after(() => rmSync(home, { recursive: true }));
  const { PATH = '', ...others } = variablesOf(home);
  const variables = { ...others, PATH: `${PATH}:${dirname(prometheusProgram('promtool'))}` };
  const terminal = await openTerminal(t, { variables });
  const output = (line: string) => {
    const { status, output: text } = terminal.run(line);
    assert.equal(status, 0, text);
    return text;
  };
  /** Runs the page's steps that mention one of these files, for the network `lab`. */
  const follow = (files: RegExp) =>
    terminal.follow(
      PAGE.flatMap((step): typeof PAGE => {
        if ('name' in step) return [step];
        const text = step.text.replace('--network default', '--network lab');
        return files.test(text) ? [{ ...step, text, output: [] }] : [];
      }),
    );
  return { terminal, output, follow, client: new Client({ server: terminal.url }) };
}

/** Adds VMs with hostile texts, and allocations that belong in no inventory. Returns the address of each VM. */
async function fill(client: Client, cidr: string): Promise<Record<string, string>> {
  const { id: network } = await client.networks.add({ cidr, name: 'lab', strategy: 'lowest' });
  await client.allocations.create({ network, hostname: 'printer' });
  await client.allocations.create({
    network,
    ip: cidr.replace(/0?\/.*/, '2'),
    vm_id: 'vm-1',
    nic: 'vip',
    floating: true,
  });
  await client.allocations.create({ network: 'default', vm_id: 'elsewhere' });
  const addresses: Record<string, string> = {};
  for (const vm_id of Object.keys(HOSTS)) {
    addresses[vm_id] = (await client.allocations.create({ network, vm_id, hostname: TEMPLATE, labels: LABELS })).ip;
  }
  await client.allocations.create({ network, vm_id: 'vm-1', nic: 'eth1' });
  // The recipes rely on this rule: a key with two underscores would have a meaning for both programs.
  for (const key of ['__address__', '__ansible_vault', '{{x}}']) {
    await assert.rejects(client.allocations.create({ network, vm_id: 'x', labels: { [key]: 'x' } }), /labels/);
  }
  return addresses;
}

describe('the export guide', { skip: missingAutomation() || missingPrometheus() || missingTools({ jq: 'jq' }) }, () => {
  it('the commands in the export guide work as written', async (t) => {
    await (await start(t)).terminal.follow(PAGE);
  });

  for (const [release, variablesOf] of [
    ["Debian's", automationVariables],
    ['the current', currentNetboxVariables],
  ] as const) {
    it(`the export guide's inventory lets no VM name or label inject a template or a connection variable into ${release} Ansible`, async (t) => {
      const { client, follow, output } = await start(t, variablesOf);
      const addresses = await fill(client, '10.7.0.0/24');
      await follow(/vms\.json|inventory\.json/);
      const { _meta } = JSON.parse(output('ansible-inventory --inventory inventory.json --list')) as {
        _meta: { hostvars: Record<string, Record<string, unknown>> };
      };
      assert.deepEqual(Object.keys(_meta.hostvars).sort(), Object.values(HOSTS).sort());
      for (const [id, name] of Object.entries(HOSTS)) {
        const variables = _meta.hostvars[name] ?? {};
        assert.deepEqual(Object.keys(variables).sort(), ['ansible_host', 'ippool_id', 'ippool_labels', 'ippool_name']);
        assert.equal(variables.ansible_host, addresses[id]);
      }
      // Only a task shows whether Ansible evaluates a text.
      const task = `--connection local --module-name debug --args '{"msg":{"name":"{{ ippool_name }}","labels":"{{ ippool_labels }}"}}'`;
      const printed = output(`ansible --inventory inventory.json ippool-id-vm-1 ${task}`);
      const { msg } = JSON.parse(printed.slice(printed.indexOf('=> ') + 3)) as { msg: unknown };
      assert.deepEqual(msg, { name: TEMPLATE, labels: LABELS });
    });

    it(`${release} Ansible finds a VM by its name, at its NIC's first address, and no name takes the place of an ID or of localhost`, async (t) => {
      const { client, follow, output } = await start(t, variablesOf);
      const { id: network } = await client.networks.add({ cidr: '10.7.0.0/24', name: 'lab' });
      await client.allocations.create({ network, vm_id: UUID, nic: 'eth0', ip: '10.7.0.100', hostname: 'web1' });
      await client.allocations.create({ network, vm_id: UUID, nic: 'eth0#1', ip: '10.7.0.20' });
      await client.allocations.create({ network: 'default', vm_id: 'vm-1', hostname: 'db-1.example.test' });
      await client.allocations.create({ network, vm_id: 'vm-1', ip: '10.7.0.30' });
      for (const [at, hostname] of ['vm-1', 'ippool-id-vm-1', 'localhost', 'all', 'ungrouped', '_meta'].entries()) {
        await client.allocations.create({ network, vm_id: `impostor${at}`, hostname });
      }
      await follow(/vms\.json|inventory\.json/);
      const task = `--connection local --module-name debug --args 'msg="{{ inventory_hostname }} {{ ansible_host }}"'`;
      const reached = (pattern: string) => {
        const printed = output(
          `ANSIBLE_TRANSFORM_INVALID_GROUP_CHARS=ignore ansible -i inventory.json ${pattern} ${task}`,
        );
        assert.doesNotMatch(printed, /WARNING/);
        return Array.from(printed.matchAll(/"msg": "(.*)"/g), ([, text]) => text).sort();
      };
      assert.deepEqual(reached('ippool_name_web1,ippool_name_db-1.example.test'), [
        `ippool-id-${UUID} 10.7.0.100`,
        'ippool-id-vm-1 10.7.0.30',
      ]);
      assert.deepEqual(
        reached('ippool-id-vm-1,localhost').map((text) => text?.split(' ')[0]),
        ['ippool-id-vm-1', 'localhost'],
      );
    });

    it(`in ${release} Ansible, no name or ID of a VM gets the plays or the password of the user's own group`, async (t) => {
      const { client, follow, output } = await start(t, variablesOf);
      const { id: network } = await client.networks.add({ cidr: '10.7.0.0/24', name: 'lab' });
      await client.allocations.create({ network, vm_id: 'vm-1', hostname: 'dbservers' });
      await client.allocations.create({ network, vm_id: 'db1', hostname: 'servers' });
      await client.allocations.create({ network, vm_id: 'backups' });
      await client.allocations.create({ network, vm_id: '1' });
      await follow(/vms\.json|inventory\.json/);
      output(
        `printf '%s\\n' [dbservers] 'db1 ansible_host=192.0.2.1' [ippool_servers] 'ippool-1 ansible_host=192.0.2.2' [backups:children] dbservers [dbservers:vars] password=secret > own.ini`,
      );

      const task = `--connection local --module-name debug --args 'msg="{{ ansible_host }} {{ password | default(0) }}"'`;
      const reached = (pattern: string) => {
        const printed = output(`ansible -i own.ini -i inventory.json ${pattern} ${task}`);
        return Array.from(printed.matchAll(/"msg": "(.*)"/g), ([, text]) => text).sort();
      };
      assert.deepEqual(reached('dbservers,backups'), ['192.0.2.1 secret']);
      assert.deepEqual(reached('ippool_servers'), ['192.0.2.2 0']);
      const vms = [2, 3, 4, 5].map((last) => `10.7.0.${last} 0`);
      assert.deepEqual(reached('all'), [...vms, '192.0.2.1 secret', '192.0.2.2 0']);
    });
  }

  for (const cidr of ['10.7.0.0/24', 'fd00:7::/64']) {
    it(`the export guide gives Prometheus one target for each VM in ${cidr}, and a VM's labels cannot redirect or rename its target`, async (t) => {
      const { client, follow, output } = await start(t);
      const addresses = await fill(client, cidr);
      await follow(/vms\.json(?![^]*inventory)|prometheus\.yaml/);
      let targets: { labels: Record<string, string> }[] = [];
      // promtool prints what it has discovered when its time is up.
      await until('promtool has read the targets', () => {
        const printed = output('promtool check service-discovery prometheus.yaml vms --timeout 1s 2>/dev/null');
        targets = (JSON.parse(printed) as typeof targets | null) ?? [];
        return targets.length > 0;
      });
      const found = targets.map(({ labels: { instance, __address__, job, name, label_1st_team_x, label_quoted } }) => [
        instance,
        [__address__, job, name, label_1st_team_x, label_quoted],
      ]);
      const expected = Object.entries(addresses).map(([id, ip]) => [
        id,
        [`${ip.includes(':') ? `[${ip}]` : ip}:9100`, 'vms', TEMPLATE, TEMPLATE, LABELS.quoted],
      ]);
      assert.deepEqual(found.sort(), expected.sort());
    });
  }
});

describe('the example of a JSON export', () => {
  it('ippool import accepts the JSON example in the export guide', async (t) => {
    const [, example = ''] = /```json\n(.*?)```/s.exec(pageText('docs/guides/export.md')) ?? assert.fail('no example');
    const site = await startSite(t);
    await site.import(example);
    assert.deepEqual(await site.held('vm_id'), ['10.1.0.2 vm-1']);
  });
});
