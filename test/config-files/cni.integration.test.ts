import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Client } from '../../src/client/client.ts';
import { scriptOf } from '../docs/guide-script.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { debianPlugins } from '../support/programs/cni.ts';
import { missingProgram, missingTools } from '../support/programs/tools.ts';
import { type Server, startServer } from '../support/server.ts';

const PLUGINS = fileURLToPath(new URL('../../config/cni', import.meta.url));
const GUIDE = JSON.parse(scriptOf('docs/guides/cni.md').find(({ name }) => name === 'vms.conf').content);

describe('config/cni/ippool', { skip: missingTools({ curl: 'curl', awk: 'mawk' }) }, () => {
  let folder: string;
  let server: Server;
  let client: Client;
  /** Reaches the server from any network namespace. */
  let ipam: object;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ippool cni-'));
    const [socket, token_file] = [join(folder, 'socket'), join(folder, 'token')];
    const admin = 'a'.repeat(32);
    writeFileSync(join(folder, 'admin'), admin);
    server = await startServer({ args: ['--memory', '--socket', socket, '--admin-token-file', join(folder, 'admin')] });
    client = new Client({ server: `unix:${socket}`, token: admin });
    await client.networks.add({ cidr: '10.7.0.0/24', name: 'vms', gateway: 'first', sticky_seconds: 3600 });
    writeFileSync(token_file, (await client.tokens.create({ name: 'hv1', role: 'allocator' })).secret);
    ipam = { ...GUIDE.ipam, server: undefined, socket, token_file };
  });
  after(async () => {
    await server.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });

  const configWith = (settings: object = {}) => ({ ...GUIDE, ipam: { ...ipam, ...settings } });
  const allocated = async () =>
    (await client.allocations.page({ network: 'vms' }, { limit: 100 })).rows.map(({ ip }) => ip);

  function call(command: string, config: object | string = configWith(), variables = {}) {
    const { status, stdout, stderr } = spawnSync(join(PLUGINS, 'ippool'), {
      input: typeof config === 'string' ? config : JSON.stringify(config, undefined, 2),
      env: { CNI_COMMAND: command, CNI_CONTAINERID: 'c1', CNI_IFNAME: 'eth0', ...variables },
      encoding: 'utf8',
      timeout: LIMIT_MS,
    });
    assert.equal(stderr, '');
    const result = stdout === '' ? undefined : JSON.parse(stdout);
    assert.equal(status, result?.code === undefined ? 0 : 1);
    return result;
  }

  it('has all commands', async () => {
    assert.deepEqual(call('VERSION', { cniVersion: '0.4.0' }), {
      cniVersion: '0.4.0',
      supportedVersions: ['0.3.0', '0.3.1', '0.4.0', '1.0.0', '1.1.0'],
    });
    for (const cniVersion of call('VERSION', '').supportedVersions)
      assert.equal(call('ADD', { ...configWith(), cniVersion }).cniVersion, cniVersion);
    assert.equal(call('CHECK') ?? call('STATUS'), undefined);
    const valid = Array.from({ length: 1000 }, (_, n) => ({
      containerID: String(n).padStart(64, '0'),
      ifname: 'eth0',
    }));
    assert.equal(call('GC', { ...configWith(), 'cni.dev/valid-attachments': valid }), undefined);
    assert.deepEqual(await allocated(), []);
    assert.equal(call('DEL'), undefined);
  });

  it('reads its settings from ipam only', () => {
    const decoy = {
      ipam: { socket: join(folder, 'none') },
      socket: join(folder, 'none'),
      note: '"}{\\',
      cniVersion: '9',
    };
    const text = JSON.stringify({ args: decoy, ...configWith(), runtimeConfig: decoy }).replaceAll('/', '\\/');
    assert.equal(call('STATUS', text), undefined);
  });

  it('reports each failure as JSON, and allocates nothing', async () => {
    const away = configWith({ socket: join(folder, 'no "socket"') });
    const failures = [
      [call('LIST'), 4],
      [call('ADD', 'nonsense'), 6],
      [call('ADD', JSON.stringify(configWith()).slice(0, -1)), 6],
      [call('ADD', configWith({ socket: undefined })), 7],
      [call('ADD', configWith({ token_file: folder })), 7],
      [call('ADD', configWith({ token_file: undefined })), 7],
      [call('ADD', configWith({ network: 'typo' })), 7],
      [call('ADD', configWith(), { CNI_ARGS: 'a\nb' }), 4],
      [call('ADD', configWith(), { CNI_CONTAINERID: '' }), 4],
      [call('ADD', configWith({ server: 'http://localhost/elsewhere' })), 11],
      [call('ADD', away), 11],
      [call('DEL', away), 11],
      [call('STATUS', away), 50],
    ];
    for (const [{ cniVersion, code, msg }, expected] of failures) {
      assert.equal(code, expected, msg);
      assert.match(`${cniVersion} ${msg}`, /^1\.\d\.0 ippool: /);
    }
    assert.deepEqual(await allocated(), []);
  });

  it('lets a viewer check, but not change', async () => {
    const token_file = join(folder, 'viewer');
    writeFileSync(token_file, `${(await client.tokens.create({ name: 'noc', role: 'viewer' })).secret}\n`);
    assert.equal(call('STATUS', configWith({ token_file })), undefined);
    for (const command of ['ADD', 'DEL', 'GC'])
      assert.equal(call(command, configWith({ token_file })).details, 'forbidden');
  });

  const skip =
    missingTools({ ip: 'iproute2', unshare: 'util-linux' }) ||
    missingProgram(debianPlugins) ||
    (process.getuid?.() !== 0 && 'namespaces need root');

  /** Runs lines of shell on a host that has namespaces of its own. `cni COMMAND ID` calls a plugin for the namespace with that name. */
  async function onHost(type: string, lines: string): Promise<string[]> {
    writeFileSync(join(folder, 'config'), JSON.stringify({ ...configWith(), type }));
    const script = `
      mount -t tmpfs none /run
      cni() { CNI_COMMAND=$1 CNI_CONTAINERID=$2 CNI_NETNS=/run/netns/$2 CNI_IFNAME=eth0 ${debianPlugins()}/${type} <"\${3:-config}"; }
      address() { ip -n "$1" -4 -brief address show eth0 | awk '{ print $3 }'; }
      ${lines}`;
    const options = { cwd: folder, env: { PATH: process.env.PATH, CNI_PATH: PLUGINS }, timeout: LIMIT_MS };
    const { stdout } = await promisify(execFile)('unshare', ['--net', '--mount', 'sh', '-ec', script], options);
    return stdout.trim().split('\n');
  }

  for (const type of ['bridge', 'ptp']) {
    it(`configures an interface under ${type}, and again after a restart`, { skip }, async () => {
      const [first, route, second] = await onHost(
        type,
        `ip netns add ${type}
        cni DEL ${type}; cni ADD ${type} >result; address ${type}; ip -n ${type} route show default
        { sed 's/}$/,"prevResult":/' config; cat result; echo '}'; } >checked; cni CHECK ${type} checked
        cni DEL ${type}; cni ADD ${type} >result; address ${type}; cni DEL ${type}`,
      );
      assert.match(first, /^10\.7\.0\.\d+\/24$/);
      assert.match(route, /^default via 10\.7\.0\.1 /);
      assert.equal(second, first);
      assert.deepEqual(await allocated(), []);
    });
  }

  it('gives 20 parallel ADDs 20 addresses', { skip }, async () => {
    const addresses = await onHost(
      'bridge',
      `ip link add br0 type bridge
      for n in $(seq 20); do ip netns add vm$n; done
      for n in $(seq 20); do cni ADD vm$n >result$n & done; wait
      for n in $(seq 20); do address vm$n; done`,
    );
    assert.equal(new Set(addresses).size, 20);
    assert.deepEqual(addresses.toSorted(), (await allocated()).map((ip) => `${ip}/24`).toSorted());
  });
});
