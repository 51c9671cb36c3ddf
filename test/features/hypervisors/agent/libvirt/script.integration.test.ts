// config/libvirt/hook.sh with real curl against the socket server.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { listDhcpServers } from '../../../../../src/features/hypervisors/agent/hooks/dhcp-servers.ts';
import { hookSettings } from '../../../../../src/features/hypervisors/agent/hooks/hook-settings.ts';
import { type Handler, serveSocket } from '../../../../../src/features/hypervisors/agent/hooks/socket.ts';
import { missedStopsIn } from '../../../../../src/features/hypervisors/agent/libvirt/missed-stops.ts';
import { missingTools } from '../../../../support/programs/tools.ts';
import { until } from '../../../../support/until.ts';
import { domainXml, interfaceXml, macOf, portXml, uuidOf } from './xml.ts';

const HOOK = fileURLToPath(new URL('../../../../../config/libvirt/hook.sh', import.meta.url));
const on = (source: string, name = 'web') => domainXml(uuidOf(1), name, interfaceXml(macOf(1), source));
const BOUND = on("network='lan'");
const UNBOUND = on("network='lan2'");
const OPERATIONS = ['prepare', 'restore', 'migrate', 'release', 'port-created', 'show', 'forget'];
const OVERRIDE = `. If the VM starts anyway, it may get no address, or use one that another guest has. To accept that, run: ippool force ${uuidOf(1)}`;
const SILENT = { code: 0, stdout: '', stderr: '' };

describe('the libvirt hook script', { skip: missingTools({ curl: 'curl' }) }, () => {
  let folder: string;
  let socket: string;
  let state: string;
  let received: string[];
  let server: { close(): Promise<void> } | undefined;

  function run(
    args: string[],
    input = '',
    PATH = process.env.PATH,
  ): Promise<{ code: unknown; stdout: string; stderr: string }> {
    const env = { PATH, IPPOOL_HOOK_SETTINGS: join(folder, 'hook.conf') };
    return new Promise((resolve) => {
      const child = execFile(HOOK, args, { env, cwd: folder }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, stdout, stderr }),
      );
      child.stdin!.on('error', () => undefined).end(input);
    });
  }
  const call = (operation: string, xml: string, path?: string) => run(['web', operation, 'begin', '-'], xml, path);

  async function serve(answer: Handler, names = OPERATIONS): Promise<void> {
    const handler: Handler = (body, ...rest) => (received.push(body), answer(body, ...rest));
    server = await serveSocket(socket, Object.fromEntries(names.map((name) => [`POST /libvirt/${name}`, handler])));
  }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ippool-hook-'));
    socket = join(folder, "it's.sock");
    state = join(folder, "the agent's state");
    mkdirSync(state);
    received = [];
    server = undefined;
    const bindings = [{ libvirt_network: 'lan' }, { libvirt_network: "a&b's $(touch x) *" }, { bridge: 'br0' }];
    writeFileSync(
      join(folder, 'hook.conf'),
      `${hookSettings({ socket, bindings, state_dir: state })}IPPOOL_HOOK_WAIT=0\n`,
    );
  });
  afterEach(async () => {
    await server?.close();
    rmSync(folder, { recursive: true });
  });

  it("the libvirt hook passes a large domain XML with shell metacharacters to the agent unchanged, and prints the agent's answer", async () => {
    await serve(() => "VM_NIC0_MTU='200'\n");
    const xml = on("network='lan'", `$(touch x) \`y\` \\\nEND\n é${' '.repeat(200_000)}`);
    assert.deepEqual(await call('prepare', xml), { code: 0, stdout: "VM_NIC0_MTU='200'\n", stderr: '' });
    assert.deepEqual(received, [xml]);
  });

  it('the libvirt hook still starts domains if a security policy forbids it to run cat', async () => {
    writeFileSync(join(folder, 'cat'), '', { mode: 0o644 });
    const curl = process.env
      .PATH!.split(':')
      .map((each) => join(each, 'curl'))
      .find(existsSync)!;
    symlinkSync(curl, join(folder, 'curl'));
    assert.deepEqual(await call('prepare', UNBOUND, folder), SILENT);
    assert.equal((await call('prepare', BOUND, folder)).code, 1);
    await run(['force', uuidOf(1)]);
    assert.equal((await call('prepare', BOUND, folder)).code, 0);
    await serve(() => '');
    const xml = on("network='lan'", 'a\\\n\n  é %s');
    for (const end of ['', '\n']) assert.deepEqual(await call('prepare', xml + end, folder), SILENT);
    assert.deepEqual(received, [xml, xml]);
  });

  it('the libvirt hook lets a network start while resolvectl hangs, fails, or is missing', async () => {
    writeFileSync(join(folder, 'resolved-lan.conf'), 'ippool0 10.20.0.1 vm.internal\n');
    const start = (path: string) => run(['lan', 'started', 'begin', '-'], '', path);
    assert.deepEqual(await start(folder), SILENT);
    // It hangs until the test lets it fail, or removes the folder.
    const stuck = `touch called; while [ -e ${folder}/hang ]; do sleep 0.1; done; echo refused >&2; exit 1`;
    mkdirSync(join(folder, 'bin'));
    writeFileSync(join(folder, 'bin/resolvectl'), `#!/bin/sh\n${stuck}\n`, { mode: 0o755 });
    writeFileSync(join(folder, 'hang'), '');
    const path = `${folder}/bin:${process.env.PATH}`;
    assert.deepEqual(await start(path), SILENT);
    await until(() => existsSync(join(folder, 'called')));
    rmSync(join(folder, 'hang'));
    assert.deepEqual(await run(['register', 'lan'], '', path), { code: 1, stdout: '', stderr: 'refused\n' });
  });

  it('the libvirt hook points to AppArmor if it is not allowed to run curl', async () => {
    writeFileSync(join(folder, 'curl'), '#!/bin/sh\nexit 126\n', { mode: 0o755 });
    assert.match((await call('prepare', BOUND, folder)).stderr, /may not run curl.*AppArmor/);
  });

  it('the libvirt hook prints nothing for migrate and restore if the agent returns nothing, because libvirt reads the output as domain XML', async () => {
    await serve(() => '');
    for (const operation of ['migrate', 'restore']) assert.deepEqual(await call(operation, BOUND), SILENT);
    assert.deepEqual(received, [BOUND, BOUND]);
  });

  it('during a migration, the libvirt hook sends its own version to the agent, and prints the domain XML that the agent returns', async () => {
    await serve((xml, { isOutdated }) => `${xml}<!-- ${isOutdated ? 1 : 2} -->`);
    for (const xml of [BOUND, UNBOUND]) {
      assert.deepEqual(await call('migrate', xml), { ...SILENT, stdout: `${xml}<!-- 2 -->` });
    }
  });

  it("if the agent rejects a VM start, the libvirt hook fails with the agent's message, even if hook.conf does not list the VM's network", async () => {
    await serve(() => {
      throw new Error('lan is full: 100%s');
    });
    for (const operation of ['prepare', 'restore']) {
      for (const xml of [BOUND, UNBOUND]) {
        assert.deepEqual(await call(operation, xml), {
          code: 1,
          stdout: '',
          stderr: `ippool: lan is full: 100%s${OVERRIDE}\n`,
        });
      }
    }
  });

  it('the libvirt hook refuses to start managed domains while the agent is down', async () => {
    for (const [operation, xml] of [
      ['prepare', BOUND],
      ['prepare', on("bridge='br0'")],
      ['prepare', on("network='a&amp;b&apos;s $(touch x) *'")],
      ['migrate', BOUND],
      ['restore', BOUND],
      ['port-created', portXml(uuidOf(1), 'web', macOf(1), 'lan', 'virbr1')],
      ['port-created', portXml(uuidOf(1), 'web', macOf(1), 'forwarded', 'br0')],
    ] as const) {
      const { code, stdout, stderr } = await call(operation, xml);
      assert.deepEqual([code, stdout], [1, ''], xml);
      assert.match(stderr, /^ippool: The agent is not running.* If it is running, libvirt may be confined/);
      assert.equal(stderr.split('that socket')[1], operation === 'migrate' ? '\n' : `${OVERRIDE}\n`);
    }
  });

  it('while the agent is down, the libvirt hook succeeds silently for unmanaged VMs, and for events such as stopped, release, and reconnect', async () => {
    for (const [operation, xml] of [
      ['prepare', UNBOUND],
      ['prepare', on("bridge='br01'", 'lan')],
      ['migrate', UNBOUND],
      ['restore', UNBOUND],
      ['port-created', portXml(uuidOf(1), 'lan', macOf(1), 'default', 'virbr0')],
      ...['reconnect', 'start', 'started', 'stopped', 'release', 'port-deleted'].map((each) => [each, BOUND]),
    ]) {
      assert.deepEqual(await call(operation!, xml!), SILENT, `${operation} ${xml}`);
    }
  });

  it("the libvirt hook records a VM's stop in a file only if the agent missed the stop or could not save it", async () => {
    const missed = missedStopsIn(state);
    const release = async (number: number) =>
      assert.deepEqual(await call('release', domainXml(uuidOf(number), 'web')), SILENT);
    await release(1);
    await serve((xml) => (xml.includes(uuidOf(2)) ? Promise.reject(new Error('The disk is full')) : ''));
    await release(2);
    await release(3);
    assert.deepEqual(missed.list(), [uuidOf(1), uuidOf(2)]);
  });

  it('the libvirt hook tells the agent that a start has failed if libvirt releases the domain before it calls started', async () => {
    const failures: unknown[] = [];
    await serve((_, { isFailedStart }) => (failures.push(isFailedStart), ''), ['release']);
    for (const calls of [['prepare'], [], ['prepare', 'started']]) {
      for (const operation of [...calls, 'release']) await call(operation, BOUND);
    }
    assert.deepEqual(failures, [true, false, false]);
    assert.deepEqual(
      readdirSync(folder).filter((name) => name.includes('starting')),
      [],
    );
  });

  it('the libvirt hook records the stop of a guest that libvirtd has found running after it crashed during the start', async () => {
    for (const operation of ['prepare', 'reconnect', 'release']) await call(operation, BOUND);
    assert.deepEqual(missedStopsIn(state).list(), [uuidOf(1)]);
  });

  it('the libvirt hook does not record a failed start as a stop while the agent is down, unless the start was forced', async () => {
    for (const operation of ['prepare', 'release']) await call(operation, BOUND);
    assert.deepEqual(missedStopsIn(state).list(), []);
    await run(['force', uuidOf(1)]);
    for (const operation of ['prepare', 'release']) await call(operation, BOUND);
    assert.deepEqual(missedStopsIn(state).list(), [uuidOf(1)]);
  });

  it("the libvirt hook does not record a VM's stop if the XML has no valid UUID, or the state folder is missing", async () => {
    for (const xml of ['', '<domain/>', domainXml('../web', 'web')]) {
      assert.deepEqual(await call('release', xml), SILENT);
    }
    assert.equal(existsSync(join(state, 'stopped')), false);
    rmSync(state, { recursive: true });
    assert.deepEqual(await call('release', BOUND), SILENT);
    assert.equal(existsSync(state), false);
  });

  it('the libvirt hook lets an unmanaged domain start while the agent hangs', async () => {
    let resume = (text: string): unknown => text;
    await serve(() => new Promise((resolve) => (resume = resolve)));
    assert.deepEqual(await call('prepare', UNBOUND), SILENT);
    resume('');
  });

  it('the libvirt hook waits for an agent that is starting', async () => {
    // The first pause of the hook tells the test to start the agent.
    appendFileSync(join(folder, 'hook.conf'), 'IPPOOL_HOOK_WAIT=600\nsleep() { : > waiting; command sleep 0.1; }\n');
    const result = call('prepare', BOUND);
    await until(() => statSync(join(folder, 'waiting'), { throwIfNoEntry: false }));
    await serve(() => 'ready');
    assert.equal((await result).stdout, 'ready');
  });

  describe('after force', () => {
    const force = () => run(['force', uuidOf(1).toUpperCase()]);
    const codeOf = async (operation: string, xml = BOUND) => (await call(operation, xml)).code;

    it('after ippool force, the libvirt hook allows one start while the agent is down, and records that start for the agent', async () => {
      assert.match((await force()).stdout, /Warning: .* static or saved guest may still use its old address/);
      assert.equal(await codeOf('prepare', BOUND.replace(uuidOf(1), uuidOf(2))), 1);
      assert.equal(await codeOf('migrate'), 1);
      for (const [operation, xml] of [
        ['restore', BOUND],
        ['prepare', BOUND],
        ['port-created', portXml(uuidOf(1), 'web', macOf(1), 'lan', 'virbr1')],
        ['started', BOUND],
      ] as const) {
        const { code, stdout } = await call(operation, xml);
        assert.deepEqual([code, stdout], [0, ''], operation);
      }
      assert.deepEqual(readdirSync(join(state, 'forced')), [uuidOf(1)]);
      assert.equal(existsSync(join(folder, 'hook.conf.force')), false);
      assert.equal(await codeOf('prepare'), 1);
    });

    it('a failed start uses up the single start that ippool force permits, but a stop event before that start does not', async () => {
      await force();
      await call('release', BOUND);
      assert.equal(await codeOf('prepare'), 0);
      await call('release', BOUND);
      assert.equal(await codeOf('prepare'), 1);
    });

    it("a forced start clears the libvirt hook's record that the VM had stopped, so that the agent does not treat the guest as stopped", async () => {
      await call('release', BOUND);
      await force();
      await call('prepare', BOUND);
      assert.deepEqual(missedStopsIn(state).list(), []);
    });

    for (const [trouble, arrange] of [
      ['is down', () => undefined],
      // curl exits with 28 at its time limit.
      ['hangs', () => appendFileSync(join(folder, 'hook.conf'), 'curl() { return 28; }\n')],
      ['refuses', () => serve(() => Promise.reject(new Error('The disk is full')))],
    ] as const) {
      it(`if the agent ${trouble}, the hook removes a force-started VM's temporary addresses from dnsmasq, and leaves all other entries`, async () => {
        await arrange();
        const dhcp = join(folder, 'my dnsmasq/dhcp');
        mkdirSync(dhcp, { recursive: true });
        for (const line of [
          `${macOf(1)},id:*,10.0.0.2`,
          `${macOf(1)},id:*,10.0.0.3,2m`,
          `${macOf(2)},id:*,10.0.0.4,2m`,
        ]) {
          writeFileSync(join(dhcp, `ippool-${line.split(',')[2]}`), `${line}\n`);
        }
        listDhcpServers({ state_dir: state, bindings: [{ dnsmasq: join(dhcp, '..') }] }, { warn: assert.fail });
        await force();
        assert.equal(await codeOf('prepare'), 0);
        assert.deepEqual(readdirSync(dhcp), ['ippool-10.0.0.2', 'ippool-10.0.0.4']);
      });
    }

    it('the libvirt hook tells the agent that a start is forced, even if the agent was down when ippool force ran', async () => {
      await force();
      await serve((_xml, { isForced }) => String(isForced));
      assert.equal((await call('prepare', BOUND)).stdout, 'true');
      await call('started', BOUND);
      assert.equal((await call('prepare', BOUND)).stdout, 'false');
    });

    it('after ippool force, the libvirt hook allows a VM start even if the agent refuses it', async () => {
      await serve((body) => (body === BOUND ? Promise.reject(new Error('No service')) : 'ok'), ['force', 'prepare']);
      assert.equal((await force()).stdout, 'ok');
      assert.equal(await codeOf('prepare'), 0);
    });

    it('after ippool force, the libvirt hook allows one VM start even if hook.conf has a syntax error', async () => {
      await force();
      appendFileSync(join(folder, 'hook.conf'), "IPPOOL_HOOK_WAIT='1\n");
      assert.equal(await codeOf('prepare'), 0);
      await call('started', BOUND);
      assert.match((await call('prepare', BOUND)).stderr, /has a syntax error.*ippool force/);
    });

    it('the libvirt hook sends a force command with the X-Forced header, which tells the agent that the hook keeps count of forced starts', async () => {
      await serve((_name, { isForced }) => String(isForced), ['force']);
      assert.equal((await force()).stdout, 'true');
      await call('started', BOUND);
    });

    it('the libvirt hook refuses a VM start if the permission from ippool force is more than five minutes old', async () => {
      await force();
      const past = new Date(Date.now() - 301_000);
      utimesSync(join(folder, 'hook.conf.force', uuidOf(1)), past, past);
      assert.equal(await codeOf('prepare'), 1);
    });
  });

  it('the libvirt hook lets a VM start, and prints nothing, if hook.conf does not exist', async () => {
    rmSync(join(folder, 'hook.conf'));
    assert.deepEqual(await call('prepare', BOUND), SILENT);
  });

  it('when an operator runs the libvirt hook script with "show" or "forget", the script passes the command to the agent', async () => {
    await serve(() => 'text\n');
    assert.deepEqual(await run(['show', 'my vm']), { code: 0, stdout: 'text\n', stderr: '' });
    assert.deepEqual(await run(['forget', uuidOf(1)]), { code: 0, stdout: 'text\n', stderr: '' });
    assert.deepEqual(received, ['my vm\n', `${uuidOf(1)}\n`]);
    for (const args of [[], ['show'], ['forget'], ['start', 'web']]) assert.equal((await run(args)).code, 2);
  });

  it("only its owner can open the agent's socket for the libvirt hook, and a second agent cannot take the socket over", async () => {
    await serve(() => '');
    assert.equal(statSync(socket).mode & 0o777, 0o600);
    await assert.rejects(serveSocket(socket, {}), { code: 'data_locked' });
    assert.equal((await call('prepare', BOUND)).code, 0);
    await assert.rejects(serveSocket(join(folder, 'hook.conf'), {}), { code: 'usage' });
  });
});
