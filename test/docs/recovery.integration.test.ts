// Follows docs/operate/recovery.md on three hosts, with the manual's own commands.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ippool, type Service, startService } from '../cli/in-process.ts';
import { hookHostIn } from '../config-files/hook-host.ts';
import { freePort, ipIn } from '../config-files/hook-run.ts';
import { unwrappedText } from '../support/page.ts';
import { missingTools } from '../support/programs/tools.ts';

const PAGE = 'docs/operate/recovery.md';
const HOSTS = ['hv1', 'hv2', 'hv3'];

/** The first command of the page that contains a text, in a block or in a sentence. */
function commandWith(text: string): string {
  const commands = unwrappedText(PAGE).match(/(?<=^ *)ippool .*|(?<=`)ippool [^`]*/gm);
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
  for (const host of HOSTS) writeFileSync(join(folder, `${host}.secret`), secretOf(host));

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

  const settingsOf = (host: string) => ({
    IPPOOL_URL: url,
    IPPOOL_TOKEN: secretOf(host),
    IPPOOL_VM_NETWORK: 'web',
    IPPOOL_HYPERVISOR: host,
    IPPOOL_SECONDS: '100',
    IPPOOL_GRACE_SECONDS: '0',
  });
  const hosts = Object.fromEntries(HOSTS.map((host) => [host, hookHostIn(join(folder, host), settingsOf(host))]));
  const hook = (host: string, line: string, seconds = '100') =>
    hosts[host].run(`. etc/ippool-hook.env; IPPOOL_SECONDS=${seconds} config/vm-hook.sh ${line}`);

  /** Runs what every host's timer runs. Returns what they have logged. */
  const tick = async () => {
    let log = '';
    for (const host of HOSTS) log += (await hosts[host].run('config/hook-host.sh offer')).stderr;
    return log;
  };

  await addWhatIsMissing();
  return {
    folder,
    data,
    stop,
    attempt,
    run,
    addWhatIsMissing,
    tick,
    hook,
    newMachine: (host: string, token: string) =>
      hookHostIn(join(folder, `new-${host}`), { ...settingsOf(host), IPPOOL_TOKEN: token }),
    serve: async () => {
      service = await startService({ data, port: String(port) });
    },
    endLeaks: (host: string, vms: string) => hosts[host].endLeaks(vms),
    owners: async () => {
      const rows = JSON.parse(await run('ippool list --json'));
      return rows.map(({ vm_id, host, ip }) => `${vm_id} ${host} ${ip}`).sort();
    },
  };
}

describe('the page on recovery', { skip: missingTools({ curl: 'curl', jq: 'jq' }) }, () => {
  it('three hosts recover without a backup after a migration, and the clean-up then releases only the VM that is gone', async (t) => {
    const { data, serve, stop, tick, hook, run, attempt, addWhatIsMissing, endLeaks, owners } = await makeSite(t);
    await serve();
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
    await serve();
    assert.match((await hook('hv3', 'start new', '4')).stderr, /heard from hv1, hv2\./);
    assert.match((await attempt('ippool status --check')).stdout, /offers_awaited: .*hv1, hv2/s);
    assert.equal(await tick(), '');
    assert.equal(await run('ippool status --check'), '');

    // The former host has brought the migrated VM back, and its list lacks that VM.
    const lists = { hv1: 'kept\n\n', hv2: 'moved\n\n', hv3: 'third\n\n' };
    for (const host of [...HOSTS, ...HOSTS]) assert.equal((await endLeaks(host, lists[host])).code, 0);
    assert.match((await hook('hv2', 'start moved')).stderr, /give this one another ID.*current host must hand it over/);
    await run(commandWith('vm move').replace('VM', 'moved').replace('HOST', 'hv2'));
    assert.equal((await hook('hv2', 'start moved')).code, 0);

    const rest = before.filter((row) => !row.startsWith('crashed'));
    assert.deepEqual(await owners(), rest);
    assert.equal(await tick(), '');
    assert.deepEqual(await owners(), rest);
  });

  it('a copy of the folder waits for the hosts once it has been backed up and restored', async (t) => {
    const { folder, data, serve, stop, tick, hook, run, attempt, owners } = await makeSite(t);
    await serve();
    await tick();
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

  it('resume ends the wait for a host that is gone, and then for the addresses of plain curl', async (t) => {
    const { serve, stop, hook, run, attempt } = await makeSite(t);
    await serve();
    for (const host of ['hv1', 'hv3']) await hook(host, `start of-${host}`);
    await run('ippool allocate --vm by-hand --network web');

    await stop();
    await run(commandWith('backup copy.gz'));
    await run('ippool restore copy.gz --data DATA --replace');
    await serve();
    assert.equal((await hook('hv1', 'start of-hv1')).code, 0);

    await run(commandWith('resume hv3').replace(/ +#.*/, ''));
    assert.match((await attempt('ippool allocate --vm new --network web')).stderr, /10\.1\.0\.0\/24.*ippool resume/s);
    await run(commandWith('end the whole wait').replace(/ +#.*/, ''));
    assert.equal((await hook('hv1', 'start new')).code, 0);
  });

  it("a new machine takes a host's name, keeps the addresses of its VMs, and brings them back after a loss", async (t) => {
    const { data, serve, stop, hook, run, addWhatIsMissing, newMachine, owners } = await makeSite(t);
    await serve();
    await hook('hv1', 'start web1');
    const before = await owners();

    const secret = await run(`${commandWith('token rotate')} --quiet`);
    assert.equal((await hook('hv1', 'start web1')).code, 1);
    const machine = newMachine('hv1', secret);
    assert.equal((await machine.run('config/hook-host.sh offer')).code, 0);

    await stop();
    rmSync(data, { recursive: true });
    await addWhatIsMissing();
    await serve();
    machine.configure({ IPPOOL_TOKEN: await run(`${commandWith('token rotate')} --quiet`) });
    await machine.run('config/hook-host.sh offer');
    assert.deepEqual(await owners(), before);
  });
});
