import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { hostFixture } from '../compatibility/hosts/fixtures.ts';
import { scriptOf } from '../docs/guide-script.ts';
import { openTerminal } from '../docs/terminal.ts';
import { automationVariables, missingAutomation } from '../support/programs/automation.ts';

function terminalWithTools(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'ippool-tofu-'));
  t.after(() => rmSync(home, { recursive: true }));
  return openTerminal(t, { variables: automationVariables(home) });
}

async function startProject(t: TestContext) {
  const terminal = await terminalWithTools(t);
  // The commands block this process, which then misses that the server has closed an idle connection.
  const send = (url, init) => fetch(url, { ...init, headers: { ...init.headers, Connection: 'close' } });
  const client = new Client({ server: terminal.url, fetch: send });
  const tofu = (words: string, expected = 0) => {
    const { status, output } = terminal.run(`tofu ${words}`);
    assert.equal(status, expected, output);
    return output.replaceAll(/\s+/g, ' ');
  };
  const addressesOf = async (id: string) => (await client.vms.get(id)).nics.flatMap(({ addresses }) => addresses);
  return { terminal, client, tofu, addressesOf };
}

const configuration = (inputs: string, { name = 'vm' } = {}) => `
  terraform {
    required_providers {
      restapi = { source = "Mastercard/restapi" }
    }
  }
  provider "restapi" { uri = "http://127.0.0.1:8080" }
  module "${name}" {
    source = "./config/terraform"
    ${inputs}
  }
  output "nics" { value = module.${name}.nics }`;

/** Terraform passes the guest's `create_before_destroy` on to the resources of the module. */
const withGuest = (inputs: string, { name = 'vm' } = {}) => `
  ${configuration(`vm_id = "a"\n${inputs}`, { name })}
  resource "terraform_data" "guest" {
    triggers_replace = [module.${name}.ip]
    lifecycle { create_before_destroy = true }
  }`;

describe('config/terraform', { skip: missingAutomation() }, () => {
  it("the Terraform module works as written in its guide, and the guide's Ansible task counts a release as a change", async (t) => {
    const { terminal, client, addressesOf } = await startProject(t);
    await terminal.follow(scriptOf('docs/guides/terraform.md'));

    const before = await addressesOf('db-1');
    await client.vms.set('db-1', { nics: ['eth0', 'eth1'].map((name) => ({ name, networks: ['default'] })) });
    assert.match(terminal.run('ansible-playbook --inventory db-1, addresses.yaml').output, /changed=1/);
    assert.deepEqual(await addressesOf('db-1'), before);

    const { output } = terminal.run(
      "sed -i 's/.default], mac/[typo], mac/' addresses.yaml; ansible-playbook --inventory db-1, addresses.yaml",
    );
    assert.match(output, /network_not_found/);
    assert.doesNotMatch(output, /conditional/);
  });

  it('the Terraform module recovers from a refused change, an address released outside Terraform, and a changed VM ID', async (t) => {
    const { terminal, client, tofu, addressesOf } = await startProject(t);
    await client.networks.add({ cidr: 'fd00:1::/64', name: 'v6' });
    const declare = (id: string, nic: string) =>
      terminal.write('main.tf', configuration(`vm_id = "${id}"\nnics = [{ name = "eth0", ${nic} }]`));

    declare('a', 'networks = ["default", "v6"]');
    tofu('init');
    tofu('apply -auto-approve');
    const [v4, v6] = await addressesOf('a');

    declare('a', 'networks = ["default", "typo"]');
    assert.match(tofu('apply -auto-approve', 1), /network_not_found/);
    assert.deepEqual(await addressesOf('a'), [v4, v6]);
    declare('a', 'networks = ["default", "v6"]');
    tofu('apply -auto-approve');

    await client.allocations.release(v6.allocation_id);
    assert.match(tofu('plan', 1), /An address of a was released/);
    declare('a', `networks = ["default", "v6"], ips = ["${v6.ip}"]`);
    assert.ok(tofu('apply -auto-approve').includes(`"cidr" = "${v6.ip}/64"`));
    assert.deepEqual((await addressesOf('a'))[0], v4);

    declare('b', 'networks = ["default"]');
    tofu('apply -auto-approve');
    await assert.rejects(client.vms.get('a'), { status: 404 });

    await client.vms.delete('b');
    assert.match(tofu('destroy -auto-approve'), /Destroy complete/);
  });

  it("the Terraform module changes a VM's primary NIC and DNS names without replacing the VM, and outputs network settings", async (t) => {
    const { terminal, client, tofu } = await startProject(t);
    await client.networks.update('default', { point_to_point: true, domain: 'vm.test', ntp_servers: ['10.9.0.123'] });
    terminal.write('outputs.tf', 'output "settings" { value = module.vm.settings }');
    terminal.write('main.tf', withGuest(''));
    tofu('init');
    assert.match(tofu('apply -auto-approve'), /"172.16.0.2\/32".*"gateway_on_link" = true.*"10.9.0.123"/);

    const inputs = [
      'aliases = ["www"]',
      'ptr = "mail.example.org"',
      'nics = [{ name = "eth0", networks = ["default"], primary = true }]',
    ];
    terminal.write('main.tf', withGuest(inputs.join('\n')));
    assert.match(tofu('apply -auto-approve'), /0 added, 1 changed, 0 destroyed/);
    const { nics, aliases, ptr } = await client.vms.get('a');
    assert.deepEqual([nics[0]?.primary, aliases, ptr], [true, ['www'], 'mail.example.org']);
  });

  it('a VM keeps its address when Terraform replaces its resource by creating the new one before destroying the old one', async (t) => {
    const { terminal, client, tofu, addressesOf } = await startProject(t);
    terminal.write('main.tf', withGuest(''));
    tofu('init');
    tofu('apply -auto-approve');
    const addresses = await addressesOf('a');

    const replacements = [
      ['-replace', withGuest(''), '-replace=module.vm.restapi_object.vm'],
      ['a second -replace', withGuest(''), '-replace=module.vm.restapi_object.vm'],
      ['a renamed module', withGuest('', { name: 'web' }), ''],
      ['a VRF', withGuest('vrf = "default"', { name: 'web' }), ''],
      ['no VRF', withGuest('', { name: 'web' }), ''],
    ];
    for (const [what, text, flags] of replacements) {
      terminal.write('main.tf', text);
      tofu('get');
      assert.match(tofu(`apply -auto-approve ${flags}`), /restapi_object\.vm[^:]*: Destruction complete/, what);
      assert.deepEqual(await addressesOf('a'), addresses, what);
    }
    tofu('plan -detailed-exitcode');

    await client.networks.add({ cidr: '10.3.0.0/24', name: 'far', vrf: 'blue', gateway: 'first' });
    terminal.write(
      'main.tf',
      withGuest('vrf = "blue"\nnics = [{ name = "eth0", networks = ["far"] }]', { name: 'web' }),
    );
    tofu('plan -out=saved');
    tofu('apply saved');
    assert.deepEqual(
      (await addressesOf('a')).map(({ ip }) => ip),
      ['10.3.0.2'],
    );

    tofu('destroy -auto-approve');
    await assert.rejects(client.vms.get('a'), { status: 404 });
  });

  for (const [state, inputs] of Object.entries({ 'without-vrf.tfstate': '', 'with-vrf.tfstate': 'vrf = "default"' })) {
    it(`the Terraform module upgrades a state that 0.1.0 has written, without replacing the VM (${state})`, async (t) => {
      const { terminal, client, tofu, addressesOf } = await startProject(t);
      await client.vms.set('a', { nics: [{ name: 'eth0', networks: ['default'], mac: 'auto' }] });
      const addresses = await addressesOf('a');

      terminal.write('terraform.tfstate', readFileSync(hostFixture('0.1.0', state), 'utf8'));
      terminal.write('main.tf', withGuest(inputs));
      tofu('init');
      assert.match(tofu('apply -auto-approve'), /Plan: 0 to add, 1 to change, 0 to destroy/);
      tofu('plan -detailed-exitcode');
      assert.deepEqual(await addressesOf('a'), addresses);
      assert.equal(terminal.run('cp terraform.tfstate upgraded').status, 0);
      const [{ labels }] = await Array.fromAsync(client.allocations.list({ vm_id: 'a' }));

      tofu('apply -auto-approve -replace=module.vm.restapi_object.vm');
      assert.deepEqual(await addressesOf('a'), addresses);
      tofu('destroy -auto-approve');
      await assert.rejects(client.vms.get('a'), { status: 404 });

      // The upgraded resource also releases the addresses if it is destroyed without a replacement.
      await client.vms.set(
        'a',
        { nics: [{ name: 'eth0', networks: ['default'] }] },
        { instance: labels['ippool/instance'] },
      );
      assert.equal(terminal.run('cp upgraded terraform.tfstate').status, 0);
      tofu('destroy -auto-approve');
      await assert.rejects(client.vms.get('a'), { status: 404 });
    });
  }
});
