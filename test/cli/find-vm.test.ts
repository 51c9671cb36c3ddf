import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import type { Vm } from '../../src/client/client.ts';
import { ippool } from './in-process.ts';
import { served } from './served.ts';

const { dir, server, run, output, json } = served();
const declare = (id: string, hostname: string) =>
  output('vm', 'set', id, '-n', 'default', '--mac', 'auto', '--hostname', hostname, '--host', 'hv1');
const owners = async (...args: string[]) => (await json<Vm[]>(...args)).map(({ vm_id }) => vm_id);

describe('a host name in place of the ID of a VM', () => {
  before(() => declare('id-1', 'mail'));

  it("vm show, vm config, list, and history accept a VM's host name in place of its ID", async () => {
    for (const command of ['vm show', 'vm config', 'list --vm', 'history --vm']) {
      const words = command.split(' ');
      const shown = await output(...words, 'MAIL');
      assert.match(shown, /10\.50\.0\.2\b/, command);
      assert.equal(shown, await output(...words, 'id-1'));
    }
  });

  it('with the script-oriented output "-o name", list and history print no rows if --vm is a host name instead of a VM ID', async () => {
    for (const command of ['list', 'history']) {
      const { code, stdout, stderr } = await run(command, '--vm', 'mail', '-o', 'name');
      assert.deepEqual([code, stdout], [0, ''], command);
      assert.match(stderr, /mail is the host name of VM id-1: use that ID/);
      assert.notEqual(await output(command, '--vm', 'id-1', '-o', 'name'), '');
    }
  });

  it("vm delete and release change nothing if given a VM's host name, and the error names the VM's ID", async () => {
    for (const command of ['vm delete', 'release --vm']) {
      const { code, stderr } = await run(...command.split(' '), 'mail');
      assert.equal(code, 1);
      assert.match(stderr, new RegExp(`mail is the host name of VM id-1.* run: ippool ${command}[ =]id-1\\b`));
      assert.equal((await run(...command.split(' '), 'mail', '--ignore-not-found')).code, 0);
    }
    assert.deepEqual(await owners('list', '--vm', 'id-1'), ['id-1']);
    assert.equal((await fetch(`${server.url}/api/v1/vms/mail`)).status, 404);
  });

  it('if a name is the ID of VM A and the host name of VM B, the CLI selects A, even after A is deleted', async () => {
    await declare('id-2', 'wiki');
    const ids = async (...args: string[]) =>
      [JSON.parse((await run(...args, '--json')).stdout)].flat().map(({ vm_id }) => vm_id);
    await run('vm', 'set', 'wiki', '-n', 'default', '--hostname', 'other');
    assert.deepEqual(await ids('vm', 'show', 'wiki'), ['wiki']);
    await run('vm', 'delete', 'wiki');
    assert.deepEqual(await ids('list', '--vm', 'wiki'), []);
    assert.deepEqual(await ids('history', '--vm', 'wiki'), ['wiki']);
    assert.match((await run('vm', 'show', 'wiki')).stderr, /not found.*host name of VM id-2/);
  });

  it('history finds a deleted VM by its host name', async () => {
    await declare('id-6', 'gone');
    await output('vm', 'delete', 'id-6');
    assert.deepEqual(await owners('history', '--vm', 'gone'), ['id-6']);
  });

  it("a command warns if the VM ID that it is given is another VM's host name, and prints the command for that other VM", async () => {
    await declare('id-7', 'shop');
    assert.equal((await run('why', 'shop')).stderr, '');
    for (const command of [
      'vm set VM --network=default --dry-run',
      'vm delete VM --ignore-not-found',
      'reservation add 10.50.0.12 --vm=VM',
      'allocate --vm=VM --ip=10.50.0.13',
      'allocation claim 10.50.0.13 --vm=VM',
      'why VM',
      'vm show VM',
      'release --vm=VM',
    ]) {
      const { code, stderr } = await run(...command.replace('VM', 'shop').split(' '));
      assert.equal(code, 0, stderr);
      assert.match(stderr, /^Warning: shop .* separate VM, .* host name of VM id-7\. .*\n$/, command);
      const handover = 'allocation claim 10.50.0.13 --vm=id-7';
      const again = /delete|release/.test(command) ? 'vm show id-7' : command.replace('VM', 'id-7');
      assert.ok(stderr.includes(`: ippool ${command.startsWith('alloc') ? handover : again}`), stderr);
    }
    assert.equal((await run('allocate', '--vm', 'own', '--hostname', 'own')).stderr, '');
  });

  for (const count of [1, 20]) {
    it(`allocate --from warns if a vm_id is another VM's host name, in a file with ${count} rows`, async () => {
      await output('network', 'add', `10.60.${count}.0/24`, '--name', `rows${count}`, '--gateway', 'first');
      const rows = ['vm_id', 'shop', ...Array.from({ length: count - 1 }, (_, n) => `row${n}`)];
      writeFileSync(join(dir, 'rows.csv'), rows.join('\n'));
      assert.match(
        (await run('allocate', '--from', 'rows.csv', '-n', `rows${count}`)).stderr,
        /^Warning: shop .* host name of VM id-7\. .*\n$/,
      );
    });
  }

  it('if several VMs have the given host name, vm show and list print the IDs of those VMs', async () => {
    await declare('id-3', 'twin');
    await run('vm', 'set', 'id-4', '-n', 'default', '--hostname', 'twin');
    const shown = await run('vm', 'show', 'twin');
    const listed = await run('list', '--vm', 'twin', '-o', 'name');
    assert.deepEqual([shown.code, listed.code, listed.stdout], [1, 0, '']);
    for (const { stderr } of [shown, listed]) assert.match(stderr, /several VMs \(id-3, id-4\)/);
  });
});

describe('ippool list -o wide', () => {
  it('"ippool list -o wide" shows the hypervisor of each address in a terminal, but not when the output is piped', async () => {
    await declare('id-5', 'git');
    const { stdout } = await ippool(['list', '-o', 'wide', '--server', server.url], { columns: 80 });
    assert.match(stdout, /git +\S+ +hv1 /);
    assert.doesNotMatch(await output('list', '-o', 'wide'), /hv1/);
  });
});

describe('a host name on a terminal', () => {
  const onTerminal = (...args: string[]) => ippool([...args, '--server', server.url], { columns: 200 });

  it('is refused as the ID of a new VM, and shows the living VM rather than a deleted one with that ID', async () => {
    await declare('id-web3', 'web3');
    const ip = (await json<Vm>('vm', 'show', 'id-web3')).nics[0]!.addresses[0]!.ip;
    const { code, stderr } = await onTerminal('vm', 'set', 'web3', '--network', 'default');
    assert.equal(code, 2);
    assert.match(stderr, /web3 is the host name of VM id-web3\. .* run: ippool vm set id-web3 .*--dry-run/);
    assert.ok((await output(...stderr.trim().split('run: ippool ')[1]!.split(' '))).includes(ip));
    assert.deepEqual(await owners('list', '--vm', 'web3'), ['id-web3']);

    assert.equal((await run('vm', 'set', 'web3', '--network', 'default')).code, 0, 'a script may use any ID');
    assert.equal((await onTerminal('vm', 'set', 'web3', '--network', 'default')).code, 0, 'the VM exists now');
    await run('vm', 'delete', 'web3');
    for (const command of ['get', 'vm show', 'list --vm']) {
      const words = [...command.split(' '), 'web3'];
      const shown = await onTerminal(...words);
      assert.ok(shown.stdout.includes(ip), command);
      assert.doesNotMatch(shown.stderr, /was taken as the ID/, command);
      assert.ok(!(await run(...words)).stdout.includes(ip), command);
    }
  });
});
