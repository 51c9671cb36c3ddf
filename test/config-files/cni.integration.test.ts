import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import * as fc from 'fast-check';
import { Client } from '../../src/client/client.ts';
import { scriptOf } from '../docs/guide-script.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { cnitool, condaPlugins, debianPlugins } from '../support/programs/cni.ts';
import { quoted } from '../support/programs/machine.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram, missingTools, pathOf } from '../support/programs/tools.ts';
import { type Server, startServer } from '../support/server.ts';

const PLUGINS = fileURLToPath(new URL('../../config/cni', import.meta.url));
const GUIDE = JSON.parse(scriptOf('docs/guides/cni.md').find(({ name }) => name === 'vms.conf').content);

const TOOLS = { curl: 'curl', awk: 'mawk', busybox: 'busybox-static' };

const POD = 'IgnoreUnknown=1;K8S_POD_NAMESPACE=shop;K8S_POD_NAME=virt-launcher-web-abcde';
/** Multus adds the MAC only for ADD. */
const POD_WITH_MAC = `${POD};MAC=52:54:00:00:00:01`;

function callPlugin(plugin: string, command: string, config: object | string, variables = {}) {
  const { status, stdout, stderr } = spawnSync(plugin, {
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

describe('config/cni/ippool', { skip: missingTools(TOOLS) }, () => {
  let folder: string;
  let server: Server;
  let client: Client;
  /** Reaches the server from any network namespace. */
  let ipam: object;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ippool cni-'));
    const socket = join(folder, 'socket');
    const token_file = join(folder, 'token');
    const admin = 'a'.repeat(32);
    writeFileSync(join(folder, 'admin'), admin);
    server = await startServer({ args: ['--memory', '--socket', socket, '--admin-token-file', join(folder, 'admin')] });
    client = new Client({ server: `unix:${socket}`, token: admin });
    await client.networks.add({ cidr: '10.7.0.0/24', name: 'vms', gateway: 'first', sticky_seconds: 3600 });
    writeFileSync(token_file, (await client.tokens.create({ name: 'hv1', role: 'allocator' })).secret);
    ipam = { ...GUIDE.ipam, server: undefined, socket, token_file, dataDir: join(folder, 'saved') };
  });
  after(async () => {
    await server.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });

  const configWith = (settings: object = {}) => ({ ...GUIDE, ipam: { ...ipam, ...settings } });
  const allocated = async () =>
    (await client.allocations.page({ network: 'vms' }, { limit: 100 })).rows.map(({ ip }) => ip);

  const call = (command: string, config: object | string = configWith(), variables = {}) =>
    callPlugin(join(PLUGINS, 'ippool'), command, config, variables);

  it('the CNI plugin implements all CNI commands', async () => {
    assert.deepEqual(call('VERSION', { cniVersion: '0.4.0' }), {
      cniVersion: '0.4.0',
      supportedVersions: ['0.3.0', '0.3.1', '0.4.0', '1.0.0', '1.1.0'],
    });
    for (const cniVersion of call('VERSION', '').supportedVersions) {
      assert.equal(call('ADD', { ...configWith(), cniVersion }).cniVersion, cniVersion);
    }
    assert.equal(call('CHECK') ?? call('STATUS'), undefined);
    const valid = Array.from({ length: 1000 }, (_, n) => ({
      containerID: String(n).padStart(64, '0'),
      ifname: 'eth0',
    }));
    assert.equal(call('GC', { ...configWith(), 'cni.dev/valid-attachments': valid }), undefined);
    assert.deepEqual(await allocated(), []);
    assert.equal(call('DEL'), undefined);
  });

  it("the CNI plugin's GC command keeps the addresses of attached interfaces whose names contain non-ASCII characters or shell metacharacters", async () => {
    const valid = ['nätā', '$a`b\\"'].map((ifname) => ({ containerID: 'c1', ifname }));
    for (const { ifname } of valid) assert.ok(call('ADD', configWith(), { CNI_IFNAME: ifname }).ips);
    call('GC', { ...configWith(), 'cni.dev/valid-attachments': valid });
    assert.equal((await allocated()).length, 2);
    call('GC', { ...configWith(), 'cni.dev/valid-attachments': null });
    assert.deepEqual(await allocated(), []);
  });

  it('the CNI plugin reads its settings only from the ipam section', () => {
    const decoy = {
      ipam: { socket: join(folder, 'none') },
      socket: join(folder, 'none'),
      note: '"}{\\',
      cniVersion: '9',
    };
    const text = JSON.stringify({ args: decoy, ...configWith(), runtimeConfig: decoy }).replaceAll('/', '\\/');
    assert.equal(call('STATUS', text), undefined);
  });

  for (const shell of ['sh', 'bash --posix', 'busybox sh']) {
    /** Debian's BusyBox also runs its own awk. */
    const pluginInShell = () => {
      const plugin = join(mkdtempSync(join(folder, 'shell-')), 'ippool');
      writeFileSync(plugin, `#!/bin/sh\nexec ${shell} ${quoted(join(PLUGINS, 'ippool'))}\n`, { mode: 0o755 });
      return plugin;
    };

    it(`the CNI plugin decodes a socket path with Go's JSON escapes, such as for & and <, in ${shell}`, () => {
      const socket = join(mkdtempSync(join(folder, 'link-')), 'R&D <"ä"> \\u0026\\');
      symlinkSync(join(folder, 'socket'), socket);
      const escape = (sign: string) => `\\u00${sign.charCodeAt(0).toString(16)}`;
      const text = JSON.stringify(configWith({ socket })).replace(/[&<>]/g, escape);
      assert.equal(callPlugin(pluginInShell(), 'STATUS', text), undefined);
    });

    it(`the CNI plugin finds its settings in a configuration that also contains random other JSON, in ${shell}`, async () => {
      const plugin = pluginInShell();
      const words = ['ipam', 'socket', 'cniVersion', ...'"\\/{}[]:,* \n\u0101'];
      const text = fc.string({ unit: fc.constantFrom(...words), maxLength: 4 });
      const { json } = fc.letrec((tie) => ({
        json: fc.oneof({ maxDepth: 3 }, text, fc.integer(), fc.array(tie('json')), fc.dictionary(text, tie('json'))),
      }));
      await fc.assert(
        fc.property(json, json, fc.constantFrom(0, 2), (first, last, indent) => {
          const config = { first, ...configWith(), last };
          assert.equal(callPlugin(plugin, 'STATUS', JSON.stringify(config, undefined, indent)), undefined);
        }),
        { numRuns: 10 },
      );
    });
  }

  it('the CNI plugin needs no external programs other than awk, curl, grep, mkdir, and rm', () => {
    const PATH = mkdtempSync(join(folder, 'bin-'));
    for (const program of ['awk', 'curl', 'grep', 'mkdir', 'rm']) symlinkSync(pathOf(program)!, join(PATH, program));
    assert.ok(call('ADD', JSON.stringify(configWith()), { PATH }).ips);
    assert.equal(call('DEL', JSON.stringify(configWith()), { PATH }), undefined);
  });

  it('the CNI plugin reports each failure as JSON, and allocates nothing', async () => {
    const away = configWith({ socket: join(folder, 'no "socket"') });
    const failures = [
      [call('LIST'), 4],
      [call('ADD', 'nonsense'), 6],
      [call('ADD', JSON.stringify(configWith()).slice(0, -1)), 6],
      [call('ADD', '{"cniVersion":"1.0.0","ipam":{"socket":"cut'), 7],
      [call('ADD', configWith({ socket: undefined })), 7],
      [call('ADD', configWith({ token_file: folder })), 7],
      [call('ADD', configWith({ token_file: undefined })), 7],
      [call('ADD', configWith({ network: 'typo' })), 7],
      [call('ADD', configWith(), { CNI_ARGS: 'a\nb' }), 4],
      [call('ADD', configWith(), { CNI_CONTAINERID: '' }), 4],
      [call('ADD', configWith({ server: 'http://localhost/elsewhere' })), 11],
      [call('ADD', away), 11],
      [call('DEL', away), 11],
      [call('DEL', { cniVersion: '1.0.0', ipam: { dataDir: folder, socket: join(folder, '"last"') } }), 11],
      [call('STATUS', away), 50],
    ];
    for (const [{ cniVersion, code, msg }, expected] of failures) {
      assert.equal(code, expected, msg);
      assert.match(`${cniVersion} ${msg}`, /^1\.\d\.0 ippool: /);
    }
    assert.deepEqual(await allocated(), []);
  });

  it('the CNI plugin says to check the URL and the version of a server that lacks its routes', async (t) => {
    const other = await startServer({ args: ['--memory'] });
    t.after(() => other.kill('SIGKILL'));
    const { code, msg } = call('ADD', configWith({ server: `${other.url}/api/v1`, socket: undefined }));
    assert.equal(code, 11);
    assert.match(msg, /check its URL, and upgrade it to ippool 2\.0\.0/);
  });

  it('the CNI plugin reads a token file that a Windows editor has saved', async () => {
    const token_file = join(folder, 'windows');
    const { secret } = await client.tokens.create({ name: 'windows', role: 'viewer' });
    for (const encoding of ['utf8', 'utf16le'] as const) {
      writeFileSync(token_file, `\uFEFF${secret}\r\n`, encoding);
      assert.equal(call('STATUS', configWith({ token_file })), undefined, encoding);
    }
  });

  it('with a read-only token, the CNI plugin succeeds for STATUS, and reports "forbidden" for ADD, DEL, and GC', async () => {
    const token_file = join(folder, 'viewer');
    writeFileSync(token_file, `${(await client.tokens.create({ name: 'noc', role: 'viewer' })).secret}\n`);
    assert.equal(call('STATUS', configWith({ token_file })), undefined);
    for (const command of ['ADD', 'DEL', 'GC']) {
      assert.equal(call(command, configWith({ token_file })).details, 'forbidden');
    }
  });

  const skip =
    missingTools({ ip: 'iproute2', unshare: 'util-linux' }) ||
    missingProgram(debianPlugins) ||
    (process.getuid?.() !== 0 && 'namespaces need root');

  /** Runs lines of shell on a host that has namespaces of its own. `cni COMMAND ID` calls a plugin for the namespace with that name. */
  async function onHost(type: string, lines: string, config = configWith()): Promise<string[]> {
    writeFileSync(join(folder, 'config'), JSON.stringify({ ...config, type }));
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
    it(
      `the ${type} plugin configures a container's interface with an address from ippool's CNI plugin, and the same address after DEL and ADD`,
      { skip },
      async () => {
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
      },
    );
  }

  for (const [source, plugins] of Object.entries({ Debian: debianPlugins, 'conda-forge': condaPlugins })) {
    for (const type of ['bridge', 'ptp']) {
      const options = { skip: skip || missingProgram(cnitool) };

      it(
        `the CNI plugin configures a KubeVirt pod even if a route is listed twice, using ${source}'s build of the ${type} plugin`,
        options,
        async () => {
          const network = `${source}-${type}`;
          const routes = [
            { to: '10.9.0.0/16', via: '10.8.0.1' },
            { to: 'fd00:9::/64', via: 'fd00:8::1' },
          ];
          await client.networks.add({ cidr: '10.8.0.0/24', name: network, vrf: network, gateway: 'first', routes });
          const config = configWith({
            network,
            routes: ['10.9.0.0/16', '10.8.0.0/24', '::/0'].map((dst) => ({ dst })),
          });
          const lines = await onHost(
            type,
            `mount -t tmpfs none /var/lib
          cp config vms.conf
          export NETCONFPATH="$PWD" CNI_PATH="$CNI_PATH:${plugins()}" CNI_IFNAME=net_
          ip netns add pod
          CNI_ARGS='${POD_WITH_MAC}' ${cnitool()} add vms /run/netns/pod >result
          ip -n pod route show 10.9.0.0/16
          for command in check del del; do CNI_ARGS='${POD}' ${cnitool()} $command vms /run/netns/pod; done`,
            config,
          );
          assert.match(lines.join('\n'), /^10\.9\.0\.0\/16 via 10\.8\.0\.1 dev net_$/);
          assert.deepEqual((await client.allocations.page({ network }, { limit: 1 })).rows, []);
        },
      );
    }
  }

  it('the CNI plugin gives 20 parallel ADDs 20 addresses', { skip }, async () => {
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

describe(
  'the CNI plugin of the previous release',
  { skip: missingTools({ curl: 'curl', awk: 'mawk' }) || missingProgram(previousRelease) },
  () => {
    it("the previous release's CNI plugin works with the upgraded server, which still knows the pods attached before", async (t) => {
      const folder = mkdtempSync(join(tmpdir(), 'ippool-cni-'));
      const args = ['--data', join(folder, 'data')];
      let server = await startServer({ args, command: [process.execPath, previousRelease('dist/main.js')] });
      t.after(async () => {
        await server.kill('SIGKILL');
        rmSync(folder, { recursive: true });
      });
      const call = (command: string, id: string, args = '', more = {}) => {
        const ipam = { ...GUIDE.ipam, server: server.url, network: 'default', dataDir: join(folder, 'responses') };
        const config = { ...GUIDE, ipam, ...more };
        return callPlugin(previousRelease('config/cni/ippool'), command, config, {
          CNI_CONTAINERID: id,
          CNI_ARGS: args,
        });
      };
      const made = Object.entries({
        plain: '',
        guest: POD_WITH_MAC,
        'stale-plain': '',
        'stale-guest': `${POD};MAC=52:54:00:00:00:02`,
      }).map(([id, args]) => ({ id, prevResult: call('ADD', id, args) }));
      await server.kill('SIGTERM');

      server = await startServer({ args, port: Number(new URL(server.url).port) });
      const count = async () =>
        (await new Client({ server: server.url }).allocations.page({}, { limit: 10 })).rows.length;
      for (const { id, prevResult } of made) assert.equal(call('CHECK', id, POD, { prevResult }), undefined);
      const valid = ['plain', 'guest'].map((containerID) => ({ containerID, ifname: 'eth0' }));
      assert.equal(call('GC', '', '', { 'cni.dev/valid-attachments': valid }), undefined);
      assert.equal(call('CHECK', 'stale-guest').details, 'allocation_not_found');
      assert.deepEqual(call('ADD', 'guest', POD_WITH_MAC), made[1].prevResult);
      assert.equal(call('STATUS', ''), undefined);
      assert.equal(await count(), 2);
      assert.equal(call('DEL', 'plain') ?? call('DEL', 'guest', POD), undefined);
      assert.equal(await count(), 0);
    });
  },
);
