import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { scriptOf } from '../docs/guide-script.ts';
import { openTerminal } from '../docs/terminal.ts';
import { automationVariables, missingAutomation } from '../support/programs/automation.ts';

function terminalWithTools(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'ippool-tofu-'));
  t.after(() => rmSync(home, { recursive: true }));
  return openTerminal(t, { variables: automationVariables(home) });
}

const configuration = (inputs: string) => `
  terraform {
    required_providers {
      restapi = { source = "Mastercard/restapi" }
    }
  }
  provider "restapi" { uri = "http://127.0.0.1:8080" }
  module "vm" {
    source = "./config/terraform"
    ${inputs}
  }
  output "nics" { value = module.vm.nics }`;

describe('config/terraform', { skip: missingAutomation() }, () => {
  it('works as written in its guide', async (t) => {
    await (await terminalWithTools(t)).follow(scriptOf('docs/guides/terraform.md'));
  });

  it('survives a refused change, a release from outside, and a new ID', async (t) => {
    const terminal = await terminalWithTools(t);
    // The commands block this process, which then misses that the server has closed an idle connection.
    const send = (url, init) => fetch(url, { ...init, headers: { ...init.headers, Connection: 'close' } });
    const client = new Client({ server: terminal.url, fetch: send });
    await client.networks.add({ cidr: 'fd00:1::/64', name: 'v6' });
    const tofu = (words: string, expected = 0) => {
      const { status, output } = terminal.run(`tofu ${words}`);
      assert.equal(status, expected, output);
      return output.replaceAll(/\s+/g, ' ');
    };
    const declare = (id: string, nic: string) =>
      terminal.write('main.tf', configuration(`vm_id = "${id}"\nnics = [{ name = "eth0", ${nic} }]`));
    const addressesOf = async (id: string) => (await client.vms.get(id)).nics[0].addresses;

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
});
