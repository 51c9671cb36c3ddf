import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ippool as inProcess } from './in-process.ts';
import { MAIN, type Server, startServer } from '../support/server.ts';
import { missingTools } from '../support/programs/tools.ts';

// What only a terminal shows: colors, and tables of its width. script(1) provides one.

describe('ippool at a terminal', { skip: missingTools({ script: 'bsdutils' }) }, () => {
  let server: Server;
  before(async () => {
    server = await startServer({ args: ['--memory', '--network', '10.70.0.0/24'] });
  });
  after(() => server.kill('SIGKILL'));

  /** The output of a line of sh at a terminal. @param until when this is printed, Enter is pressed, which the terminal prints too */
  async function terminal(
    line: string,
    env: Readonly<Record<string, string>>,
    until?: RegExp,
    answer = '',
  ): Promise<string> {
    const child = spawn('script', ['-qfec', line, '/dev/null'], {
      env: { PATH: process.env.PATH ?? '', TERM: 'xterm', SHELL: '/bin/sh', ...env },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    let text = '';
    for await (const chunk of child.stdout.setEncoding('utf8')) {
      text += chunk as string;
      if (until?.test(text) && child.stdin.writable) child.stdin.end(`${answer}\n`);
    }
    return text;
  }
  const ippool = `"${process.execPath}" "${MAIN}"`;
  const stats = (columns: number, env = {}) =>
    terminal(`stty cols ${columns} && ${ippool} stats --server ${server.url}`, env);

  it('a terminal gets a bold table header and colored states', async () => {
    const [head = '', row = ''] = (await stats(80)).split('\n');
    assert.match(head, /^\u001B\[1mName/);
    assert.match(row, /\u001B\[32m *0\.0%/);
  });

  it('a terminal gets no escape sequences if NO_COLOR is set', async () => {
    assert.match(await stats(80, { NO_COLOR: '1' }), /^Name [^\u001B]* 0\.0%[^\u001B]*$/);
  });

  it('in a terminal, "ippool import" offers to create a network for an imported address that belongs to no existing network', async (t) => {
    const folder = mkdtempSync(`${tmpdir()}/ippool-terminal-`);
    t.after(() => rmSync(folder, { recursive: true }));
    writeFileSync(`${folder}/vms.csv`, 'VM,IP\nweb,10.72.0.5');
    const line = `${ippool} import ${folder}/vms.csv --server ${server.url}`;
    const question = /Add 10\.72\.0\.0\/24\? \[y\/N\]/;
    assert.match(await terminal(line, {}, question), /Nothing was imported/);
    assert.match(await terminal(line, {}, question, 'y'), /Imported 1 network and 1 allocation/);
  });

  describe('with a name in place of an ID', () => {
    const piped = async (line: string) => (await inProcess([...line.split(' '), '--server', server.url])).stdout;
    const typed = (line: string, answer?: string) =>
      terminal(`${ippool} ${line} --server ${server.url}; echo "exit $?"`, {}, /\[y\/N\]/, answer);
    before(async () => {
      await piped('network add 10.73.0.0/24 --name acme --gateway first');
      await piped('tenant set acme --network acme');
    });

    for (const [at, command] of ['vm delete', 'release', 'release --vm'].entries()) {
      it(`given a VM's host name in a terminal, "ippool ${command}" shows the VM's addresses and asks for confirmation before releasing them`, async () => {
        const first = `10.73.0.1${at}`;
        const second = `10.73.0.2${at}`;
        const nics = `--nic eth0,network=acme,ip=${first} --nic eth1,network=acme,ip=${second}`;
        await piped(`vm set id-${at} ${nics} --hostname web${at}`);
        const facts = `ID: +id-${at}\\s+Tenant: +acme\\s+Addresses: +${first}, ${second}\\s`;
        assert.match(await typed(`${command} web${at}`), new RegExp(`${facts}.*Nothing was released.*exit 1`, 's'));
        assert.match(await piped(`vm show id-${at}`), new RegExp(`${first}.*${second}`, 's'));
        const text = await typed(`${command} web${at}`, 'y');
        assert.match(text, /successfully\.\s+exit 0/);
        assert.doesNotMatch(text, /Warning/);
        assert.equal(await piped(`list --vm id-${at} -o name`), '');
      });
    }

    it('given a name in a terminal, "ippool vm set --replace --only" asks before it releases the address of an omitted NIC', async () => {
      await piped(
        'vm set id-db --hostname db --nic eth0,network=acme,ip=10.73.0.80 --nic eth1,network=acme,ip=10.73.0.81',
      );
      const line = 'vm set db --network acme --ip 10.73.0.82 --replace --only';
      assert.match(await typed(line), /would release 10\.73\.0\.81.*y\/N.*Nothing was changed.*exit 2/s);
      assert.match(await typed(line, 'y'), /Released:.*10\.73\.0\.81.*exit 0/s);
      await piped('vm delete id-db');
    });

    it('"ippool release" with the host name of a floating address releases only that address, and not the VM\'s fixed address', async () => {
      await piped('allocate --vm lb1 -n acme --ip 10.73.0.70');
      await piped('allocate --vm lb1 -n acme --ip 10.73.0.71 --nic vip --floating --hostname www');
      assert.match(await typed('release www', 'y'), /VM: +lb1\s.*Addresses: +10\.73\.0\.71\s.*exit 0/s);
      assert.match(await piped('release --vm lb1'), /^IP 10\.73\.0\.70 released successfully\.\n$/);
    });

    it('"vm delete" and "release" ask for no confirmation if given a VM ID, a host name that two VMs share, or --ignore-not-found', async () => {
      for (const [id, name] of Object.entries({ a: 'mail', b: 'twin', c: 'twin', d: 'old', old: 'other' })) {
        await piped(`vm set ${id} -n acme --hostname ${name}`);
      }
      const exits = {
        'vm delete old': 0,
        'vm delete old ': 1,
        'release twin': 1,
        'vm delete mail --ignore-not-found': 0,
      };
      for (const [line, exit] of Object.entries(exits)) {
        assert.match(await typed(line, 'y'), new RegExp(`^(?!.*y/N).*exit ${exit}`, 's'), line);
      }
      assert.equal(await piped('vm list -n acme -o name'), 'a\nb\nc\nd\n');
    });
  });

  it('import shows its progress in a terminal', async () => {
    const file = '{"networks":[{"cidr":"10.71.0.0/24"}]}';
    const text = await terminal(`echo '${file}' | ${ippool} import - --server ${server.url}`, {});
    assert.match(
      text,
      /checking █+ 100% \| 1\/1[^]*importing █+ 100% \| 1\/1[^]*Imported 1 network and 0 allocations\r\n/,
    );
  });

  it("the server's log is human-readable in a terminal, with colors unless NO_COLOR is set", async () => {
    const line = `${ippool} serve --memory --port 0 & read -r enter; kill $!; wait $!`;
    const serve = (env = {}) => terminal(line, env, /ready on/);
    assert.match(await serve(), /\u001B\[32mINFO[^\n]*ready on http/);
    assert.match(await serve({ NO_COLOR: '1' }), /^[^\u001B]*INFO: ready on http[^\u001B]*$/);
  });

  it("a server started in a terminal prints the web console's URL and an example command to try", async () => {
    const line = `${ippool} serve --memory --port 0 & read -r enter; kill $!; wait $!`;
    const text = await terminal(line, {}, /Try: /);
    assert.match(text, /^Console: (http:\S+)\r\nTry: +ippool allocate --vm vm-1 --server \1\r$/m);
  });

  for (const [words, ready, advice] of [
    ['serve --memory', /Try: /, /^Try: +(.*) allocate /m],
    ['demo', /Ctrl\+C/, /^ +(.*) host list /m],
  ] as const) {
    it(`under npm, which installs no command, "${words}" suggests a program that runs in any folder`, async () => {
      const line = `${ippool} ${words} --port 0 & read -r enter; kill $!; wait $!`;
      const text = await terminal(line, { npm_command: 'start' }, ready);
      const [, program = assert.fail(text)] = advice.exec(text) ?? [];
      const env = { PATH: dirname(process.execPath) };
      const stats = execFileSync('/bin/sh', ['-c', `${program} stats --server ${server.url}`], { cwd: '/', env });
      assert.match(String(stats), /10\.70\.0\.0/);
    });
  }

  it('output fits the width of the terminal', async () => {
    let before = 0;
    for (const columns of [30, 60, 120]) {
      const lines = (await stats(columns, { NO_COLOR: '1' })).split(/\r?\n/);
      const width = Math.max(...lines.map(({ length }) => length));
      assert.ok(width > before && width <= columns, `${width} of ${columns}`);
      before = width;
    }
  });

  it('"ippool history" keeps its From and Until columns in an 80-column terminal, even for a VM whose ID is a long UUID', async () => {
    const vm = '7d3f9b1e-8f5c-4a58-9b6e-0d1c2b3a4f51';
    const line = `stty cols 80 && ${ippool} allocate --vm ${vm} && ${ippool} release --vm ${vm} && ${ippool} history`;
    const env = { NO_COLOR: '1', IPPOOL_SERVER: server.url };
    for (const named of [`--vm ${vm}`, '10.70.0.2']) {
      assert.match(await terminal(`${line} ${named}`, env), / From +Until/);
    }
  });

  it('help wraps between words in a terminal', async () => {
    for (const words of ['help', 'help serve']) {
      const text = await terminal(`stty cols 72 && ${ippool} ${words}`, {});
      // A command to copy stays on its line.
      const lines = text.split(/\r?\n/).filter((line) => !line.startsWith('    $ '));
      assert.deepEqual([lines.filter(({ length }) => length > 72), lines.length > 20], [[], true], words);
    }
  });
});
