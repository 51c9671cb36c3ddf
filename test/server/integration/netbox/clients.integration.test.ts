// Real pynetbox and Ansible, against a server in a network namespace. Each test continues from the one before.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { scriptOf } from '../../../docs/guide-script.ts';
import { followOn } from '../../../docs/terminal.ts';
import {
  automationExports,
  automationVariables,
  currentNetboxVariables,
  missingAutomation,
} from '../../../support/programs/automation.ts';
import { Machine, missingMachine } from '../../../support/programs/machine.ts';

const CONNECTION = { netbox_url: 'http://127.0.0.1:8080/netbox', netbox_token: "{{ lookup('env', 'IPPOOL_TOKEN') }}" };

const skip = missingMachine() || missingAutomation();
describe("Debian's clients of NetBox", { skip }, () => testClients(automationVariables));
describe('the current clients of NetBox', { skip }, () => testClients(currentNetboxVariables));

function testClients(variablesOf: typeof automationVariables): void {
  let machine: Machine;
  before(async () => {
    machine = await Machine.make();
    await machine.start('ippool serve --netbox --data data', 'ippool.log');
    await machine.until('curl --fail http://127.0.0.1:8080/readyz');
  });
  after(() => machine.stop());

  async function run(program: string, name: string, text: string): Promise<string> {
    writeFileSync(join(machine.folder, name), text);
    const { code, stdout, stderr } = await machine.run(`source .variables; ${program} ${name}`);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  }

  it('the example commands in the NetBox API guide run successfully as written', async () => {
    await followOn(machine, scriptOf('docs/guides/netbox-api.md'), automationExports(machine.folder, variablesOf));
  });

  it('pynetbox creates, pages, changes, and deletes objects through the NetBox API', async () => {
    const script = `
import json, os, pynetbox
nb = pynetbox.api("http://127.0.0.1:8080/netbox", token=os.environ["IPPOOL_TOKEN"])
ips = nb.ipam.ip_addresses
def error(call):
    try:
        call()
    except Exception as thrown:
        return type(thrown).__name__

seen = {"version": nb.version}
large = nb.ipam.prefixes.create(prefix="fd00:8::/64")
for _ in range(9):
    large.available_ips.create([{}] * 250)
seen["paged"] = len({ip.id for ip in ips.filter(parent="fd00:8::/64")})
seen["count"] = ips.count(family=6)
seen["last"] = next(ips.filter(family=6, ordering="-address", brief=1, exclude="config_context")).address

small = nb.ipam.prefixes.create(prefix="10.9.0.0/30", description="link")
seen["available"] = [ip.address for ip in small.available_ips.list()]
first, second = small.available_ips.create([{}, {"status": "reserved"}])
seen["full"] = error(small.available_ips.create)
seen["duplicate"] = error(lambda: ips.create(address="10.9.0.1/30"))
seen["filter"] = error(lambda: list(ips.filter(device="router")))
first.dns_name = "router"
first.save()
seen["changed"] = [ips.get(first.id).dns_name, str(ips.get(address="10.9.0.2").status)]
first.delete(), second.delete(), small.delete()
seen["deleted"] = [ips.get(first.id), nb.ipam.prefixes.get(small.id)]
print(json.dumps(seen))`;
    assert.deepEqual(JSON.parse(await run('python3', 'client.py', script)), {
      version: '4.4',
      paged: 2250,
      count: 2250,
      last: 'fd00:8::8ca/64',
      available: ['10.9.0.1/30', '10.9.0.2/30'],
      full: 'AllocationError',
      duplicate: 'RequestError',
      filter: 'RequestError',
      changed: ['router', 'Reserved'],
      deleted: [null, null],
    });
  });

  it("Ansible's NetBox modules report a change only if an IP differs from the requested state, also inside a VRF", async () => {
    await machine.run('source .variables; ippool network add 10.8.0.0/24 --vrf blue');
    const address = { address: '10.8.0.3/24', vrf: 'blue' };
    const steps = [
      ['present', { ...address, status: 'Reserved', role: 'VIP' }],
      ['present', { ...address, status: 'Reserved', role: 'VIP' }],
      ['present', { ...address, status: 'Active', description: 'load balancer' }],
      ['absent', address],
      ['absent', address],
    ];
    const connection = {
      netbox_url: 'http://127.0.0.1:8080/netbox',
      netbox_token: "{{ lookup('env', 'NETBOX_TOKEN') }}",
    };
    const tasks = steps.map(([state, data]) => ({ 'netbox.netbox.netbox_ip_address': { ...connection, state, data } }));
    const output = await run(
      'ansible-playbook',
      'steps.json',
      JSON.stringify([{ hosts: 'localhost', gather_facts: false, tasks }]),
    );
    assert.deepEqual(output.match(/^(?:ok|changed)(?=:)/gm), ['changed', 'ok', 'changed', 'changed', 'ok']);
    assert.match((await machine.run('source .variables; ippool list --network lab')).stdout, /10\.8\.0\.3 .* db/);
  });

  it("Ansible's netbox_prefix module adds, allocates, changes, and deletes prefixes, and shows ippool's reason for a failure", async () => {
    const steps = [
      { data: { prefix: '10.20.0.0/16', status: 'Container' } },
      { data: { prefix: '10.20.0.0/16', status: 'Container' } },
      { data: { parent: '10.20.0.0/16', prefix_length: 24, status: 'Reserved' }, first_available: true },
      { data: { prefix: '10.20.0.0/24', status: 'Active', description: 'web' } },
      { data: { parent: '10.20.0.0/24', prefix_length: 26 }, first_available: true },
      { data: { prefix: '10.20.0.0/16' }, state: 'absent' },
    ];
    const tasks = steps.map((step) => ({
      'netbox.netbox.netbox_prefix': { ...CONNECTION, ...step },
      ignore_errors: true,
    }));
    const playbook = JSON.stringify([{ hosts: 'localhost', gather_facts: false, tasks }]);
    const output = await run('ansible-playbook', 'prefixes.json', playbook);
    const outcomes = output.match(/^(?:ok|changed|fatal)(?=:)/gm);
    assert.deepEqual(outcomes, ['changed', 'ok', 'changed', 'changed', 'fatal', 'changed'], output);
    assert.match(output, /provides addresses, not prefixes/);
    assert.doesNotMatch(output, /Traceback/);
    const shown = await machine.run('source .variables; ippool network show 10.20.0.0/24 --json');
    const { status, description } = JSON.parse(shown.stdout);
    assert.deepEqual([status, description], ['active', 'web']);
  });
}
