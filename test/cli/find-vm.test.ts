import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import type { Vm } from '../../src/client/client.ts';
import { ippool } from './in-process.ts';
import { served } from './served.ts';

const { server, run, output, json } = served();
const declare = (id: string, hostname: string) =>
  output('vm', 'set', id, '-n', 'default', '--mac', 'auto', '--hostname', hostname, '--host', 'hv1');
const owners = async (...args: string[]) => (await json<Vm[]>(...args)).map(({ vm_id }) => vm_id);

describe('a host name in place of the ID of a VM', () => {
  before(() => declare('id-1', 'mail'));

  it('works in every command that reads a VM', async () => {
    for (const command of ['vm show', 'vm config', 'list --vm', 'history --vm']) {
      const words = command.split(' ');
      const shown = await output(...words, 'MAIL');
      assert.match(shown, /10\.50\.0\.2\b/, command);
      assert.equal(shown, await output(...words, 'id-1'));
    }
  });

  it('lists nothing with -o name, whose output other commands act on', async () => {
    for (const command of ['list', 'history']) {
      const { code, stdout, stderr } = await run(command, '--vm', 'mail', '-o', 'name');
      assert.deepEqual([code, stdout], [0, ''], command);
      assert.match(stderr, /mail is the host name of VM id-1: use that ID/);
      assert.notEqual(await output(command, '--vm', 'id-1', '-o', 'name'), '');
    }
  });

  it('changes nothing, and the error names the ID', async () => {
    for (const command of ['vm delete', 'release --vm']) {
      const { code, stderr } = await run(...command.split(' '), 'mail');
      assert.equal(code, 1);
      assert.match(stderr, /mail is the host name of VM id-1: use that ID/);
      await output(...command.split(' '), 'mail', '--ignore-not-found');
    }
    assert.deepEqual(await owners('list', '--vm', 'id-1'), ['id-1']);
    assert.equal((await fetch(`${server.url}/api/v1/vms/mail`)).status, 404);
  });

  it('gives way to an ID, even after that VM is deleted', async () => {
    await declare('id-2', 'wiki');
    await declare('wiki', 'other');
    assert.equal((await json<Vm>('vm', 'show', 'wiki')).vm_id, 'wiki');
    await output('vm', 'delete', 'wiki');
    assert.deepEqual(await owners('list', '--vm', 'wiki'), []);
    assert.deepEqual(await owners('history', '--vm', 'wiki'), ['wiki']);
    assert.match((await run('vm', 'show', 'wiki')).stderr, /not found.*host name of VM id-2/);
  });

  it('finds the history of a deleted VM', async () => {
    await declare('id-6', 'gone');
    await output('vm', 'delete', 'id-6');
    assert.deepEqual(await owners('history', '--vm', 'gone'), ['id-6']);
  });

  it('is a new ID to a declaration, which warns of that', async () => {
    const args = ['vm', 'set', 'mail', '-n', 'default', '--dry-run', '--server', server.url];
    assert.match((await ippool(args, { columns: 80 })).stderr, /separate VM .* host name of VM id-1/);
  });

  it('names the candidates if it is ambiguous', async () => {
    await declare('id-3', 'twin');
    await run('vm', 'set', 'id-4', '-n', 'default', '--hostname', 'twin');
    const [shown, listed] = [await run('vm', 'show', 'twin'), await run('list', '--vm', 'twin', '-o', 'name')];
    assert.deepEqual([shown.code, listed.code, listed.stdout], [1, 0, '']);
    for (const { stderr } of [shown, listed]) assert.match(stderr, /several VMs \(id-3, id-4\)/);
  });
});

describe('ippool list -o wide', () => {
  it('shows the hypervisor on a terminal, and keeps the columns of a pipe', async () => {
    await declare('id-5', 'git');
    const { stdout } = await ippool(['list', '-o', 'wide', '--server', server.url], { columns: 80 });
    assert.match(stdout, /git +hv1 /);
    assert.doesNotMatch(await output('list', '-o', 'wide'), /hv1/);
  });
});
