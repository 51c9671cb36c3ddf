// The files of a hypervisor and a cluster, as editors save them.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { clientOf } from '../../../../../src/features/hypervisors/agent/connect.ts';
import {
  hookSettings,
  installedHookSettings,
  matchesHookSettings,
} from '../../../../../src/features/hypervisors/agent/hooks/hook-settings.ts';
import { readAgentSettingsFile, readSettings } from '../../../../../src/features/hypervisors/agent/settings.ts';
import { readClusterFile } from '../../../../../src/config/cluster-file.ts';
import { readSecretFile } from '../../../../../src/features/clouds/provider/secrets.ts';
import { startService } from '../../../../cli/in-process.ts';
import { fixture, SAVED } from '../../../../importer/formats/samples.ts';
import { missingTools } from '../../../../support/programs/tools.ts';

const folder = mkdtempSync(join(tmpdir(), 'ippool-saved-'));
after(() => rmSync(folder, { recursive: true }));

function write(content: string | Buffer, name = 'file'): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

describe('hook.conf', { skip: missingTools({ curl: 'curl' }) }, () => {
  function run(script: string, args: string[], settings: Buffer, input = '', PATH = process.env.PATH) {
    const path = fileURLToPath(new URL(`../../../../../config/${script}`, import.meta.url));
    const env = { PATH, IPPOOL_HOOK_SETTINGS: write(settings) };
    return new Promise<[unknown, string]>((resolve) => {
      const child = execFile(path, args, { env, cwd: folder }, (error, _, stderr) =>
        resolve([error?.code ?? 0, stderr.replace(/\. If it is running, .*/, '')]),
      );
      child.stdin!.on('error', () => undefined).end(input);
    });
  }
  const prepare = (settings: Buffer, bridge: string, path?: string) =>
    run(
      'libvirt/hook.sh',
      ['web1', 'prepare', 'begin', '-'],
      settings,
      `<domain><source bridge='${bridge}'/></domain>`,
      path,
    );
  const notRunning = (socket: string) => [
    1,
    `ippool: The agent is not running: nothing answers at ${socket}. Start it with: systemctl start ippool-agent\n`,
  ];

  it('with CRLF line endings in hook.conf, the libvirt hook still keeps a managed VM from starting while the agent is down', async () => {
    assert.deepEqual(await prepare(fixture('13-hook-crlf.conf'), 'br0'), notRunning('./none.sock'));
  });

  const source = { socket: './none.sock', bindings: ['brücke', 'br1'].map((bridge) => ({ bridge, dnsmasq: '/a' })) };
  for (const [how, save] of Object.entries(SAVED)) {
    it(`the libvirt hook, the Proxmox hookscript, and doctor all read the same settings from a hook.conf saved as ${how}`, async () => {
      const settings = save(`${hookSettings(source)}IPPOOL_HOOK_WAIT=0\n`);
      assert.deepEqual(await prepare(settings, 'brücke'), notRunning(source.socket));
      assert.deepEqual(await prepare(settings, 'br2'), [0, '']);
      assert.deepEqual(await run('proxmox/hookscript.sh', ['100', 'pre-start'], settings), notRunning(source.socket));
      assert.equal(matchesHookSettings(installedHookSettings(write(settings)), source), true);
    });
  }

  it('a hook.conf in Windows-1252 stops no VM, and doctor reports it', async () => {
    const settings = Buffer.from(`${hookSettings(source)}IPPOOL_HOOK_WAIT=0\n`, 'latin1');
    assert.deepEqual(await prepare(settings, 'br2'), [0, '']);
    assert.deepEqual(await prepare(settings, 'brücke'), notRunning(source.socket));
    assert.equal(matchesHookSettings(installedHookSettings(write(settings)), source), false);
  });

  it('the libvirt hook refuses a VM start, and advises UTF-8, if hook.conf cannot be decoded', async () => {
    const utf32 = Buffer.from([...'IPPOOL_HOOK_BRIDGES=br0\r\n'].map((each) => `\0\0\0${each}`).join(''));
    for (const settings of [Buffer.from('\uFEFFab', 'utf16le').subarray(0, 5), utf32]) {
      const [code, stderr] = await prepare(settings, 'br0');
      assert.equal(code, 1);
      assert.match(stderr, /Cannot decode .*UTF-8/);
    }
  });

  /** A folder with only these programs. */
  function pathWith(programs: readonly string[]): string {
    const bin = mkdtempSync(join(folder, 'bin-'));
    for (const name of programs) {
      const places = process.env.PATH!.split(':').map((each) => join(each, name));
      symlinkSync(places.find(existsSync)!, join(bin, name));
    }
    return bin;
  }
  const plain = "IPPOOL_HOOK_SOCKET=./none.sock\nIPPOOL_HOOK_BRIDGES='br0\nbr1'\n\tIPPOOL_HOOK_WAIT=0";

  it('the hook scripts read an ASCII hook.conf even if curl is the only program in PATH', async () => {
    const settings = Buffer.from(plain);
    const path = pathWith(['curl']);
    assert.deepEqual(await prepare(settings, 'br1', path), notRunning('./none.sock'));
    assert.deepEqual(
      await run('proxmox/hookscript.sh', ['100', 'show'], settings, '', path),
      notRunning('./none.sock'),
    );
  });

  const programs = ['curl', 'grep', 'iconv', 'od', 'sed', 'tr'];
  for (const missing of programs) {
    it(`the libvirt hook refuses to start a VM while the agent is down, even if its settings file is in UTF-16 and ${missing} is not installed`, async () => {
      const settings = Buffer.from(`\uFEFF${plain.replaceAll('\n', '\r\n')}`, 'utf16le');
      const [code, stderr] = await prepare(settings, 'br0', pathWith(programs.filter((name) => name !== missing)));
      assert.equal(code, 1);
      assert.match(stderr, missing === 'grep' ? /agent is not running/ : new RegExp(`ippool: .*\\b${missing}\\b`));
    });
  }
});

describe('agent.json', () => {
  const binding = { bridge: 'brücke', networks: ['lan'], dnsmasq: '/var/lib/a' };

  it('the agent reads its settings file in any common text encoding, and ignores comment keys and null values', () => {
    const text = JSON.stringify(
      { '// why': 'x', host: null, bindings: [{ ...binding, '//': 'y', vrf: null }] },
      null,
      2,
    );
    for (const save of Object.values(SAVED)) {
      assert.deepEqual(readAgentSettingsFile(write(save(text))), { bindings: [binding] });
    }
    assert.throws(() => readSettings(write(fixture('14-agent-bom.json'))), { code: 'usage', message: /: bindings / });
  });

  it('an invalid agent.json is refused with the cause and its position', () => {
    assert.throws(() => readSettings(write('{\n"bindings": [],\n}')), {
      message: /comma before \} \(line 3, column 1\)$/,
    });
    assert.throws(() => readSettings(folder), { code: 'usage', message: /it is a folder$/ });
    assert.throws(() => readSettings(join(folder, 'missing')), { message: /does not exist: create it/ });
  });

  it('the agent reads its token file in any common text encoding', async (t) => {
    const secret = 'made-up-'.repeat(5);
    const server = await startService({ memory: true, 'admin-token-file': write(secret, 'admin') });
    t.after(() => server.stop());
    for (const save of Object.values(SAVED)) {
      const settings = { server: server.url, token_file: write(save(`${secret}\n`), 'token'), bindings: [binding] };
      await assert.doesNotReject(clientOf(readSettings(write(JSON.stringify(settings)))).networks.list());
    }
  });
});

it("ippool reads cluster.json and the files with cloud providers' secrets correctly in any common text encoding", async () => {
  const cluster = { node_id: 1, cluster_id: 1, raft_addr: 'a:5001', data_dir: 'Küche', enable_single_node: true };
  for (const save of Object.values(SAVED)) {
    assert.equal(readClusterFile(write(save(JSON.stringify(cluster, null, 2)))).data_dir, 'Küche');
    write(save('user=Küche\n'), 'secret');
    assert.equal(await readSecretFile(folder, 'secret'), 'user=Küche\n');
  }
});
