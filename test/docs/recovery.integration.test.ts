// Follows docs/operate/recovery.md on three hosts, with the manual's own commands, settings, timer, and script.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ippool, type Service, startService } from '../cli/in-process.ts';
import { freePort, HOOK, ipIn, runHook } from '../config-files/hook-run.ts';
import { pageText, unwrappedText } from '../support/page.ts';
import { missingTools } from '../support/programs/tools.ts';
import { MAIN } from '../support/server.ts';
import { INSTALL_OFFER_TIMER, QUICK_LEAK_SCRIPT, SETTINGS_FILE, WRITE_SETTINGS } from './pasted-blocks.ts';

const PAGE = 'docs/operate/recovery.md';
const HOSTS = ['hv1', 'hv2', 'hv3'];
const WAIT_FOR = /^ippool serve --wait-for (\S+)$/m.exec(pageText(PAGE))[1];

/** The first command of the page that contains a text, in a block or in a sentence. */
function commandWith(text: string): string {
  const commands = unwrappedText(PAGE).match(/(?<=^ *)(?:ippool|xargs) .*|(?<=`)ippool [^`]*/gm);
  return commands.find((command) => command.includes(text)) ?? assert.fail(`no command has ${text}`);
}

/** A site whose network `web` and whose tokens were made as the page says. Its server is stopped. */
async function makeSite(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-recovery-'));
  const data = join(folder, 'data');
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const admin = { IPPOOL_SERVER: url, IPPOOL_TOKEN: '' };
  let service: Service | undefined;
  const stop = async () => {
    await service?.stop();
    service = undefined;
  };
  t.after(() => stop().then(() => rmSync(folder, { recursive: true })));

  const secretOf = (host: string) => host.repeat(12);
  const install = (name: string, text: string) => writeFileSync(join(folder, name), text, { mode: 0o755 });
  for (const host of HOSTS) writeFileSync(join(folder, `${host}.secret`), secretOf(host));
  install('ippool', `#!/bin/sh\nexec '${process.execPath}' '${MAIN}' "$@"\n`);
  install('logger', '#!/bin/sh\ncat\n');
  install('virsh', '#!/bin/sh\ncat "$IPPOOL_HYPERVISOR.vms"\n');
  install('end-leaks', QUICK_LEAK_SCRIPT);
  install('runuser', '#!/bin/sh\nshift 3\nexec "$@"\n');
  symlinkSync(dirname(HOOK), join(folder, 'config'));

  const shell = (line: string, env: object) =>
    runHook({ folder, url, shell: 'sh', wrapper: '-c', env: { PATH: `${folder}:${process.env.PATH}`, ...env } }, [
      line,
    ]);
  const attempt = (line: string) =>
    ippool(line.replace('DATA', data).split(' ').slice(1), { cwd: folder, env: line.includes('DATA') ? {} : admin });
  const run = async (line: string) => {
    const { code, stdout, stderr } = await attempt(line);
    assert.equal(code, 0, `${line}: ${stderr}`);
    return stdout.trim();
  };
  const addWhatIsMissing = async () => {
    await run(commandWith('network add'));
    admin.IPPOOL_TOKEN = await run(`${commandWith('token create admin')} --quiet`);
    for (const host of HOSTS) await run(commandWith('--from-file').replaceAll('hv1', host));
  };

  /** Pastes a block as a host, whose files from /etc lie in the site's folder. */
  const paste = (host: string, block: string) => {
    const local = block
      .replace('user=root', 'user=$(id -u)')
      .replaceAll(SETTINGS_FILE, `./${host}.env`)
      .replaceAll('/etc/cron.d/ippool-offer', `${host}.cron`);
    return shell(local, { HOME: join(folder, host), IPPOOL_SECONDS: '100' });
  };
  const withSettings = (host: string, line: string) => paste(host, `. ${SETTINGS_FILE}; ${line}`);
  const hook = (host: string, line: string, seconds = '100') =>
    withSettings(host, `IPPOOL_SECONDS=${seconds} ${HOOK} ${line}`);

  /** Prepares the hosts, which needs a running server. */
  const prepare = async () => {
    for (const host of HOSTS) {
      const settings = WRITE_SETTINGS.replace(/http:\S+/, url)
        .replace('TOKEN=', `$&${secretOf(host)}`)
        .replace('NETWORK=default', 'NETWORK=web')
        .replace('$(uname -n)', host);
      assert.match((await paste(host, settings + INSTALL_OFFER_TIMER)).stdout, /timer is installed/);
    }
  };

  await addWhatIsMissing();
  return {
    folder,
    data,
    stop,
    attempt,
    run,
    addWhatIsMissing,
    prepare,
    paste,
    hook,
    asAdmin: (line: string) => shell(line, admin),
    serve: async (flags: object = { 'wait-for': WAIT_FOR }) => {
      service = await startService({ data, port: String(port), ...flags });
    },
    /** Runs every host's timer. Returns what they have logged. */
    tick: async () => {
      let log = '';
      for (const host of HOSTS) {
        const [, line] = /^(?:\* ){5}\S+ ([^%]*)$/.exec(readFileSync(join(folder, `${host}.cron`), 'utf8'));
        log += (await paste(host, line)).stdout;
      }
      return log;
    },
    /** @param vms the output of the hypervisor's listing, which fails without it */
    endLeaks: (host: string, vms?: string) => {
      rmSync(join(folder, `${host}.vms`), { force: true });
      if (vms !== undefined) writeFileSync(join(folder, `${host}.vms`), vms);
      return withSettings(host, 'end-leaks');
    },
    owners: async () => {
      const rows = JSON.parse(await run('ippool list --json'));
      return rows.map(({ vm_id, host, ip }) => `${vm_id} ${host} ${ip}`).sort();
    },
  };
}

describe('the page on recovery', { skip: missingTools({ curl: 'curl', jq: 'jq' }) }, () => {
  it('three hosts recover without a backup after a migration, and the script then releases only the VM that is gone', async (t) => {
    const { data, serve, stop, prepare, tick, hook, run, attempt, addWhatIsMissing, endLeaks, owners } =
      await makeSite(t);
    await serve();
    await prepare();
    assert.equal(await tick(), '');
    for (const vm of ['kept', 'moved', 'crashed']) await hook('hv1', `start ${vm}`);
    await run('ippool vm move moved --to hv2 --force');
    await hook('hv2', 'start moved');
    await hook('hv3', 'start third');
    const before = await owners();
    assert.equal(before.length, 4);

    await stop();
    rmSync(data, { recursive: true });
    await addWhatIsMissing();
    await serve({ 'wait-for': WAIT_FOR, 'require-existing': true });
    assert.match((await hook('hv3', 'start new', '4')).stderr, /heard from hv1, hv2, hv3/);
    assert.match((await attempt('ippool status --check')).stdout, /offers_awaited: .*hv1, hv2, hv3/s);
    assert.equal(await tick(), '');
    assert.equal(await run('ippool status --check'), '');

    // The former host has brought the migrated VM back, and its list lacks that VM.
    const lists = { hv1: 'kept\n\n', hv2: 'moved\n\n', hv3: 'third\n\n' };
    for (const host of [...HOSTS, ...HOSTS]) assert.equal((await endLeaks(host, lists[host])).code, 0);
    assert.match((await hook('hv2', 'start moved')).stderr, /current host must hand it over/);
    await run(commandWith('vm move').replace('VM', 'moved').replace('HOST', 'hv2'));
    assert.equal((await hook('hv2', 'start moved')).code, 0);

    const rest = before.filter((row) => !row.startsWith('crashed'));
    assert.deepEqual(await owners(), rest);
    for (let round = 0; round < 2; round++) assert.notEqual((await endLeaks('hv1')).code, 0);
    assert.equal(await tick(), '');
    assert.deepEqual(await owners(), rest);
  });

  it('the leak script sends no empty list, and prints why the server refuses a list', async (t) => {
    const { serve, prepare, hook, endLeaks, owners } = await makeSite(t);
    await serve();
    await prepare();
    await hook('hv1', 'start kept');
    const before = await owners();

    for (const vms of ['', '\n', ' \n\n']) {
      const { code, stderr } = await endLeaks('hv1', vms);
      assert.deepEqual([code, stderr], [0, 'No VM is listed, so no address is released\n']);
    }
    const { code, stderr } = await endLeaks('hv1', 'a-name\n');
    assert.equal(code, 1);
    assert.match(stderr, /No listed VM has an address/);
    assert.deepEqual(await owners(), before);
  });

  it("the timer's commands replace their own line, but not a cron file that also runs the leak script", async (t) => {
    const { folder, serve, prepare, paste } = await makeSite(t);
    await serve();
    await prepare();
    assert.match((await paste('hv1', INSTALL_OFFER_TIMER)).stdout, /timer is installed/);

    const file = join(folder, 'hv1.cron');
    const former = 'IPPOOL_HYPERVISOR=hv1\n* * * * * root vm-hook.sh offer\n* * * * * root end-leaks\n';
    writeFileSync(file, former);
    const { code, stderr } = await paste('hv1', INSTALL_OFFER_TIMER);
    assert.deepEqual([code, readFileSync(file, 'utf8')], [1, former]);
    assert.match(stderr, /^First move/);
  });

  it('a copy of the folder waits for the hosts once it has been backed up and restored', async (t) => {
    const { folder, data, serve, stop, prepare, tick, hook, run, attempt, owners } = await makeSite(t);
    await serve();
    await prepare();
    mkdirSync(join(folder, 'copy'));
    cpSync(data, join(folder, 'copy'), { recursive: true });
    const ip = ipIn((await hook('hv2', 'start later')).stdout);

    await stop();
    rmSync(data, { recursive: true });
    cpSync(join(folder, 'copy'), data, { recursive: true });
    await run(commandWith('backup copy.gz'));
    await run('ippool restore copy.gz --data DATA --replace');
    await serve();
    assert.match((await attempt('ippool allocate --vm new --network web')).stderr, /heard from hv1, hv2, hv3/);
    await tick();
    assert.deepEqual(await owners(), [`later hv2 ${ip}`]);
  });

  it('drained networks take the offers and refuse new VMs, and only the formerly active ones become active again', async (t) => {
    const { data, serve, stop, prepare, tick, hook, run, asAdmin, addWhatIsMissing, owners } = await makeSite(t);
    await serve({});
    await prepare();
    const ip = ipIn((await hook('hv2', 'start lost')).stdout);

    await stop();
    rmSync(data, { recursive: true });
    await addWhatIsMissing();
    await run('ippool network add 10.2.0.0/24 --name next --status planned --db DATA');
    const drain = `${commandWith('> active.txt')} && ${commandWith('--drain')}`.replaceAll(
      / [<>] /g,
      ` --db ${data}$&`,
    );
    assert.equal((await asAdmin(drain)).code, 0);

    await serve({});
    assert.match((await hook('hv1', 'start new')).stderr, /allocates no new addresses/);
    assert.equal(await tick(), '');
    assert.deepEqual(await owners(), [`lost hv2 ${ip}`]);

    assert.equal((await asAdmin(commandWith('--no-drain'))).code, 0);
    assert.equal((await hook('hv1', 'start new')).code, 0);
    assert.equal(JSON.parse(await run('ippool network show next --json')).status, 'planned');
  });
});
