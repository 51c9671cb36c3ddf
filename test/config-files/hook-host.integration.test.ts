import assert from 'node:assert/strict';
import {
  appendFileSync,
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { startService } from '../cli/in-process.ts';
import { withServer } from '../compatibility/surface/checkout.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram, missingTools } from '../support/programs/tools.ts';
import { hookHostIn } from './hook-host.ts';
import { HOOK } from './hook-run.ts';

const SILENT = { code: 0, stdout: '', stderr: '' };
const skip = missingTools({ curl: 'curl' });

/** The host hv1, with its own token. */
async function makeHost(t: TestContext, url: string) {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-hook-host-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const first = await new Client({ server: url }).tokens.create({ name: 'admin', role: 'admin' });
  const admin = new Client({ server: url, token: first.secret });
  const { secret } = await admin.tokens.create({ name: 'hv1', role: 'allocator', own: true });

  const settings = { IPPOOL_URL: url, IPPOOL_TOKEN: secret, IPPOOL_HYPERVISOR: 'hv1', IPPOOL_GRACE_SECONDS: '0' };
  return { ...hookHostIn(folder, settings), admin };
}

async function start(t: TestContext, ...vms: string[]) {
  const service = await startService({ memory: true });
  t.after(() => service.stop());
  const host = await makeHost(t, service.url);
  for (const vm_id of vms) await host.admin.ip.allocate({ vm_id, host: 'hv1' });

  const owners = async (filter = {}) => (await host.admin.allocations.page(filter)).rows.map(({ vm_id }) => vm_id);
  return { ...host, owners };
}

describe('hook-host.sh end-leaks', { skip }, () => {
  it('releases and prints only the VM that is gone, whatever separates the IDs', async (t) => {
    const { endLeaks, owners } = await start(t, 'a', 'b', 'c', 'gone');
    const listing = ' a\tb\r\n\n"odd\\* c';
    assert.deepEqual(await endLeaks(listing), SILENT);
    assert.deepEqual(await endLeaks(listing), { ...SILENT, stdout: 'Released 172.16.0.5 of gone\n' });
    assert.deepEqual(await owners(), ['a', 'b', 'c']);
  });

  for (const listing of ['a\n', '\n']) {
    it(`releases most of a host only with --most, if the listing is ${JSON.stringify(listing)}`, async (t) => {
      const { endLeaks, owners } = await start(t, 'a', 'b', 'c');
      await endLeaks(listing);
      const { code, stderr } = await endLeaks(listing);
      assert.match(stderr, /^ippool: warning: Most VMs of hv1 .* end-leaks --most on hv1\n$/);
      assert.deepEqual([code, await owners()], [0, ['a', 'b', 'c']]);

      await endLeaks(listing, '--most');
      assert.deepEqual(await owners(), listing.match(/\w/g) ?? []);
    });
  }

  it('sends no list if the listing fails, even after some output', async (t) => {
    const { configure, endLeaks, owners } = await start(t, 'a', 'b');
    configure({ IPPOOL_LIST_COMMAND: 'cat vms; false; true' });
    const { code, stderr } = await endLeaks('a\n');
    assert.match(stderr, /no address is released, because this command has failed/);
    assert.deepEqual([code, await owners({ missing: true })], [1, []]);
  });

  it('says why a list or a setting is refused', async (t) => {
    const { configure, endLeaks, owners } = await start(t, 'a');
    for (const [settings, reason] of [
      [{}, /^ippool: No listed VM has an address.* its vm_id and ip\n$/],
      [{ IPPOOL_TOKEN: '' }, /^ippool: .*token/],
      [{ IPPOOL_GRACE_SECONDS: '10m' }, /IPPOOL_GRACE_SECONDS is 10m/],
    ] as const) {
      configure(settings);
      const { code, stderr } = await endLeaks('a-name\n');
      assert.notEqual(code, 0);
      assert.match(stderr, reason);
    }
    assert.deepEqual(await owners({ missing: true }), []);
  });
});

describe('the settings of hook-host.sh', { skip }, () => {
  for (const command of ['offer', 'end-leaks', 'install libvirt', 'install leak-timer']) {
    it(`${command} names Windows line ends as the cause, and works after the advised command`, async (t) => {
      const { folder, settingsFile, run } = await start(t, 'a');
      mkdirSync(join(folder, 'etc/cron.d'));
      writeFileSync(join(folder, 'vms'), 'a\n');
      writeFileSync(settingsFile, `${readFileSync(settingsFile, 'utf8')}\n`.replaceAll('\n', '\r\n'));

      const { code, stderr } = await run(`config/hook-host.sh ${command}`);
      const [, advice] = /^ippool: \S+ has Windows line ends: run (.*)$/m.exec(stderr) ?? assert.fail(stderr);
      assert.equal(code, 1);

      await run(advice);
      assert.equal((await run('config/hook-host.sh end-leaks')).code, 0);
    });
  }

  it('accepts a Windows line end after a comment', async (t) => {
    const { settingsFile, endLeaks } = await start(t, 'a');
    appendFileSync(settingsFile, '# pasted\r\nexport IPPOOL_VM_NETWORK=default # the LAN\r\n');
    assert.deepEqual(await endLeaks('a\n'), SILENT);
  });
});

describe('hook-host.sh update', { skip }, () => {
  /** Gives libvirt an outdated copy of the hook, and a wrapper that the user has edited. */
  function installOutdated({ folder, settingsFile }) {
    const hooks = join(folder, 'etc/libvirt/hooks');
    const before = ['# outdated\n', `. ${settingsFile}\nlogger "$1"\nexec ${hooks}/vm-hook.sh "$@"\n`];
    const paths = [join(hooks, 'vm-hook.sh'), join(hooks, 'qemu')];
    for (const [index, path] of paths.entries()) writeFileSync(path, before[index]);
    return { before, read: () => paths.map((path) => readFileSync(path, 'utf8')) };
  }

  it('replaces the copy of the hook once, and leaves an edited wrapper alone', async (t) => {
    const host = await start(t);
    assert.deepEqual(await host.run('config/hook-host.sh update'), SILENT);

    const { before, read } = installOutdated(host);
    assert.match((await host.run('config/hook-host.sh update --dry-run')).stdout, /^Replace \S+vm-hook\.sh\n$/);
    assert.deepEqual(read(), before);

    await host.run('config/hook-host.sh update');
    assert.deepEqual(read(), [readFileSync(HOOK, 'utf8'), before[1]]);
    assert.deepEqual(await host.run('config/hook-host.sh update'), SILENT);
  });

  it('keeps the copy while the settings have only the former name of a variable, which the new hook would refuse', async (t) => {
    const host = await start(t);
    const { before, read } = installOutdated(host);
    writeFileSync(host.settingsFile, 'export IPPOOL_NETWORK=lan\n', { flag: 'a' });

    const { code, stderr } = await host.run('config/hook-host.sh update');
    assert.match(stderr, /sets IPPOOL_NETWORK, .* rename it to IPPOOL_VM_NETWORK/);
    assert.deepEqual([code, read()], [1, before]);

    writeFileSync(host.settingsFile, 'export IPPOOL_VM_NETWORK=lan\n', { flag: 'a' });
    assert.equal((await host.run('config/hook-host.sh update')).code, 0);
  });

  it('finds a former name in a file that the settings include', async (t) => {
    const host = await start(t);
    const { before, read } = installOutdated(host);
    const included = join(host.folder, 'site.env');
    writeFileSync(included, 'export IPPOOL_HOST=hv1 IPPOOL_HYPERVISOR=\n');
    appendFileSync(host.settingsFile, `. ${included}\n`);

    const { code, stderr } = await host.run('config/hook-host.sh update');
    assert.match(stderr, /sets IPPOOL_HOST, .* rename it to IPPOOL_HYPERVISOR/);
    assert.deepEqual([code, read()], [1, before]);
  });

  it("keeps the copy while the service lacks the hook's routes", async (t) => {
    const host = await start(t);
    host.configure({ IPPOOL_URL: `${host.admin.server}/api/v1` });
    const { before, read } = installOutdated(host);

    const { code, stderr } = await host.run('config/hook-host.sh update');
    assert.match(stderr, /does not know this version's hook: .* upgrade the service/);
    assert.deepEqual([code, read()], [1, before]);
  });
});

describe('hook-host.sh beside the libvirt wrapper', { skip: skip || missingProgram(previousRelease) }, () => {
  function installWrapper({ folder, settingsFile }, hook = HOOK) {
    copyFileSync(hook, join(folder, 'etc/libvirt/hooks/vm-hook.sh'));
    writeFileSync(join(folder, 'etc/libvirt/hooks/qemu'), `. ${settingsFile}\n`);
  }

  it("end-leaks sends no list of libvirt's, which would lack a VM that is imported or saved", async (t) => {
    const host = await start(t, 'a', 'b', 'imported');
    host.configure({ IPPOOL_LIST_COMMAND: '', PATH: `${host.folder}:${process.env.PATH}` });
    writeFileSync(join(host.folder, 'virsh'), '#!/bin/sh\necho a b\n', { mode: 0o755 });
    installWrapper(host);

    for (let round = 0; round < 2; round++) assert.deepEqual(await host.endLeaks(''), SILENT);
    assert.deepEqual(await host.owners(), ['a', 'b', 'imported']);
  });

  it('update keeps the copy while the service is of the previous release', (t) =>
    withServer(previousRelease(), ['--memory'], async ({ url }) => {
      const host = await makeHost(t, url);
      installWrapper(host, previousRelease('config/vm-hook.sh'));

      const { code, stderr } = await host.run('config/hook-host.sh update');
      assert.equal(code, 1);
      assert.match(stderr, /upgrade the service/);
    }));
});

describe('hook-host.sh install offer-timer', { skip }, () => {
  /** Returns the script that cron runs. */
  async function install({ folder, run }): Promise<string> {
    mkdirSync(join(folder, 'etc/cron.d'));
    const { code, stderr } = await run('config/hook-host.sh install offer-timer');
    assert.equal(code, 0, stderr);
    return /'(.+)' offer/.exec(readFileSync(join(folder, 'etc/cron.d/ippool-offer'), 'utf8'))[1];
  }

  it("lets cron run the folder's script, if no other user can change that", async (t) => {
    const host = await start(t);
    await host.run('chmod -R go-w config');
    assert.equal(await install(host), join(host.folder, 'config/hook-host.sh'));
  });

  for (const path of ['.', 'config/vm-hook.sh']) {
    it(`lets cron run copies, which "update" refreshes, if other users can write to ${path}`, async (t) => {
      const host = await start(t);
      chmodSync(join(host.folder, path), 0o777);
      const copies = join(host.folder, 'usr/local/lib/ippool-hook');
      assert.equal(await install(host), join(copies, 'hook-host.sh'));
      assert.deepEqual(await host.run('config/hook-host.sh update'), SILENT);

      appendFileSync(join(host.folder, 'config/vm-hook.sh'), '# newer\n');
      const isUpdated = () => readFileSync(join(copies, 'vm-hook.sh'), 'utf8').endsWith('# newer\n');
      assert.match((await host.run('config/hook-host.sh update --dry-run')).stdout, /^Replace \S+vm-hook\.sh\n$/);
      assert.equal(isUpdated(), false);
      await host.run('config/hook-host.sh update');
      assert.equal(isUpdated(), true);
    });
  }
});

describe('hook-host.sh install', { skip }, () => {
  for (const part of ['libvirt', 'offer-timer', 'leak-timer']) {
    it(`installs no ${part} while the settings have only the former name of a variable`, async (t) => {
      const { folder, settingsFile, run } = await start(t);
      mkdirSync(join(folder, 'etc/cron.d'));
      writeFileSync(settingsFile, readFileSync(settingsFile, 'utf8').replace('IPPOOL_HYPERVISOR', 'IPPOOL_HOST'));
      // libvirt's settings must belong to root, whoever runs this test.
      await run(`sed -i 's/owner=$(stat .*/owner=root/' config/hook-host.sh`);

      const { code, stderr } = await run(`config/hook-host.sh install ${part}`);
      assert.match(stderr, /sets IPPOOL_HOST, .* rename it to IPPOOL_HYPERVISOR/);
      assert.deepEqual([code, (await run('find etc/cron.d etc/libvirt -type f')).stdout], [1, '']);
    });
  }
});

describe('hook-host.sh', { skip }, () => {
  it('prints its usage for any other command', async (t) => {
    const { run } = await start(t);
    for (const words of ['', 'install', 'install cron', 'end-leaks --force', 'offer now', 'settings a b']) {
      const { code, stderr } = await run(`config/hook-host.sh ${words}`);
      assert.deepEqual([code, stderr.startsWith('ippool: usage: ')], [2, true], words);
    }
  });
});
