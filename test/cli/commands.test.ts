import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import type { AuditEntry, NetworkAllocation, Tenure } from '../../src/client/client.ts';
import { ippool } from './in-process.ts';
import { served } from './served.ts';

const { dir, json, output, server } = served();

describe('ippool allocate, list, and release', () => {
  it('repeating ippool allocate for a VM returns the same address, and each filter of ippool list finds that allocation', async () => {
    const args = ['allocate', '--vm', 'vm-1', '--nic', 'eth0', '--mac', '52-54-00-AA-BB-CC', '-H', 'web', '-t', 'a,b'];
    const first = await json<NetworkAllocation>(...args);
    assert.equal(await output('allocate', '--vm', 'vm-1', '--nic', 'eth0', '-q'), `${first.ip}\n`);
    const filters = [
      ['-n', 'default'],
      ['--vm', 'vm-1'],
      ['--vm-prefix', 'vm-'],
      ['--ip', first.ip],
      ['-c', '10.50.0.0/25'],
      ['-H', 'web'],
      ['--mac', '5254.00aa.bbcc'],
      ['-t', 'b'],
      ['--status', 'allocated'],
    ];
    const found = await Promise.all(filters.map((filter) => json<NetworkAllocation[]>('list', ...filter)));
    for (const [i, list] of found.entries()) assert.equal(list[0]?.id, first.id, filters[i]?.join(' '));
    assert.equal(await output('release', '--vm', 'vm-1'), `IP ${first.ip} released successfully.\n`);
    assert.equal(await output('list', '--vm', 'vm-1'), 'No allocations found.\n');
  });

  it('a short flag is accepted before the command name', async () => {
    const ip = await output('-q', 'allocate', '--vm', 'vm-quiet');
    assert.match(ip, /^10\.50\.0\.\d+\n$/);
    await output('release', '--vm', 'vm-quiet');
    assert.match(await output('-a', 'list', '--vm', 'vm-quiet'), / released /);
  });

  it('an allocated range can be released by its first address or its ID', async () => {
    const range = await json<NetworkAllocation>('allocate', '-k', '3');
    const inside = range.ip.replace(/\d+$/, (last) => String(Number(last) + 1));
    assert.equal((await ippool(['release', inside, '--server', server.url])).code, 1);
    await output('release', range.id);
    await output('allocate', '--ip', range.ip, '-k', '3');
    await output('release', range.ip);
  });

  it('ippool allocate gives a VM several addresses with --separate, or one address from each of several named networks', async () => {
    await output('network', 'add', 'fd50::/64', '--name', 'six');
    const apart = await output('allocate', '-k', '2', '--separate', '--vm', 'vm-apart', '-q');
    assert.equal(apart.trim().split('\n').length, 2);
    const both = await json<NetworkAllocation[]>('allocate', '-n', 'default,six', '--vm', 'vm-both', '-T', '1h');
    assert.deepEqual(
      both.map(({ network }) => network),
      ['10.50.0.0/24', 'fd50::/64'],
    );
    assert.ok(both.every(({ expires_at }) => expires_at !== null));
  });
});

describe('ippool stats', () => {
  it('stats shows the name and VRF of each network in a terminal, but not in a pipe', async () => {
    await output('network', 'add', '10.54.0.0/24', '--name', 'racks', '--vrf', 'blue');
    for (const args of [[], ['racks']]) {
      const { stdout } = await ippool(['stats', ...args, '--server', server.url], { columns: 80 });
      assert.match(
        stripVTControlCharacters(stdout),
        /^Name +Network +VRF [^]*\nracks +10\.54\.0\.0\/24 +blue .* 0\.0%/,
      );
      assert.doesNotMatch(await output('stats', ...args), /racks|blue/);
    }
  });

  it('ippool stats counts addresses and lists free ranges', async () => {
    await output('network', 'add', '10.52.0.0/29', '--name', 'tiny');
    await output('allocate', '-n', 'tiny', '--vm', 'vm-tiny');
    const text = await output('stats', 'tiny', '--free');
    assert.match(
      text,
      /^Network +Total IPs [^\n]+\n10\.52\.0\.0\/29 +8 +1 +5 +2 +0 +16\.7% +net-\w+\nFree in 10\.52\.0\.0\/29: 10\.52\.0\.1, 10\.52\.0\.3-10\.52\.0\.6\n$/,
    );
  });
});

describe('ippool history and audit', () => {
  it('history shows who had an address and when, and audit shows who made the changes', async () => {
    const ip = (await output('allocate', '--vm', 'vm-past', '-q')).trim();
    await output('release', ip, '--actor', 'grace');
    const [tenure] = await json<Tenure[]>('history', ip);
    assert.deepEqual([tenure?.vm_id, tenure?.reason], ['vm-past', 'released']);
    assert.deepEqual([tenure?.allocated_by, tenure?.released_by], ['ada', 'grace']);
    assert.equal((await json<Tenure[]>('history', '--vm', 'vm-past'))[0]?.ip, ip);
    assert.equal((await json<Tenure[]>('history', ip, '--at', tenure?.from ?? ''))[0]?.vm_id, 'vm-past');
    assert.deepEqual(await json('history', ip, '--at', '2000-01-01'), []);
    const entries = await json<AuditEntry[]>('audit', '-l', '1', '--action', 'ip_released', '--resource', ip);
    assert.deepEqual(
      entries.map(({ user, resource }) => [user, resource]),
      [['grace', ip]],
    );
    assert.equal(await output('audit', '--until', '2000-01-01'), 'Nothing found.\n');
  });
});

describe('ippool reconcile', () => {
  it('reconcile releases the address of a VM that no longer exists only with --apply, and only if an earlier run reported the VM missing', async () => {
    await output('network', 'add', '10.53.0.0/24', '--name', 'hosts');
    for (const vm of ['h-1', 'h-2', 'h-3']) await output('allocate', '-n', 'hosts', '--vm', vm);
    writeFileSync(join(dir, 'live.txt'), '# of host h\nh-1\n\nh-2\n');
    const line = ['reconcile', '--live', 'live.txt', '--vm-prefix', 'h-', '--grace', '0'];
    assert.match(await output(...line), /h-3 [^]*3 checked, 1 missing, 0 released\n$/);
    assert.match(await output('list', '--missing'), /^IP .*\n.* h-3 .*\n$/);
    assert.match(await output(...line, '--apply'), /h-3 [^\n]*released[^\n]*\n3 checked, 1 missing, 1 released\n$/);
    assert.match(await output('list', '-n', 'hosts'), /h-1 [^]*h-2 /);
    writeFileSync(join(dir, 'empty.txt'), '# no VM\n');
    const empty = ['reconcile', '--live', 'empty.txt', '--server', server.url];
    const dry = await ippool(empty, { cwd: dir });
    assert.equal(dry.code, 0, dry.stderr);
    assert.match(dry.stdout, / 0 released\n$/);
    assert.match(dry.stderr, /^Nothing was recorded\. The --live list is empty .*--force/);
    const { code, stderr } = await ippool([...empty, '--apply'], { cwd: dir });
    assert.equal(code, 1);
    assert.match(stderr, /\(unsafe_reconcile\)\n$/);
  });

  it('ippool reconcile --host, given a list of existing VMs, releases the addresses of missing VMs on that host only', async () => {
    await output('network', 'add', '10.54.0.0/24', '--name', 'two');
    const hosts = { a1: 'h1', a2: 'h1', b1: 'h2' };
    for (const [vm, host] of Object.entries(hosts)) await output('allocate', '-n', 'two', '--vm', vm, '--host', host);
    await output('allocate', '-n', 'two', '--vm', 'nowhere');
    const vmsOf = async (host: string) => (await output('list', '-n', 'two', '--host', host)).match(/\b[ab]\d\b/g);
    const reconcile = (live: string, ...flags: string[]) => {
      writeFileSync(join(dir, 'two.txt'), live);
      const line = ['reconcile', '--live', 'two.txt', '-n', 'two', '--grace', '0', '--server', server.url];
      return ippool([...line, ...flags], { cwd: dir });
    };
    assert.match((await reconcile('a1\na2\n')).stderr, /names no VM of the host h2.*--host/);
    for (const released of [0, 1]) {
      const { stdout, stderr } = await reconcile('a1\n', '--host', 'h1', '--apply');
      assert.match(stdout, new RegExp(`2 checked, 1 missing, ${released} released\n$`));
      assert.equal(stderr, 'Skipped 1 allocation without a host.\n');
    }
    assert.deepEqual([await vmsOf('h1'), await vmsOf('h2')], [['a1'], ['b1']]);

    const refused = await reconcile('', '--host', 'h1', '--apply');
    assert.deepEqual([refused.code, /--empty/.test(refused.stderr)], [1, true]);
    const alone = await reconcile('', '--empty', '--apply');
    assert.deepEqual([alone.code, /--empty needs --host/.test(alone.stderr)], [2, true]);
    for (let run = 0; run < 2; run++) await reconcile('', '--host', 'h1', '--empty', '--apply');
    assert.deepEqual([await vmsOf('h1'), await vmsOf('h2')], [null, ['b1']]);
  });

  it('ippool reconcile --complete releases the addresses of two VMs out of three, and refuses a list of names', async () => {
    await output('network', 'add', '10.58.1.0/24', '--name', 'crashed');
    for (const vm of ['c1', 'c2', 'c3']) await output('allocate', '-n', 'crashed', '--vm', vm, '--host', 'h8');
    await fetch(`${server.url}/api/v1/ip/allocate`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ network: 'crashed', vm_id: 'job', host: 'h8', lifetime: 'run' }),
    });
    const reconcile = (live: string, flags: string) => {
      writeFileSync(join(dir, 'crashed.txt'), live);
      const line = `reconcile --live crashed.txt -n crashed --grace 0 --server ${server.url} ${flags}`;
      return ippool(line.split(' '), { cwd: dir });
    };
    assert.match((await reconcile('c1', '--host h8 --apply')).stderr, /repeat with --host NAME --complete/);
    const alone = await reconcile('c1', '--complete');
    assert.deepEqual([alone.code, /--complete needs --host/.test(alone.stderr)], [2, true]);
    for (const [flag, code] of Object.entries({ '': 0, ' --apply': 1 })) {
      const names = await reconcile('web', `--host h8 --complete${flag}`);
      assert.deepEqual([names.code, /No listed VM has an address/.test(names.stderr)], [code, true]);
    }
    for (const released of [0, 2]) {
      const { stdout, stderr } = await reconcile('c1', '--host h8 --complete --apply');
      assert.match(stdout, new RegExp(`3 checked, 2 missing, ${released} released\n$`));
      assert.equal(stderr, 'Skipped 1 allocation of an agent, vm-run.sh, CNI, or OVN.\n');
    }
  });

  it('ippool reconcile --complete reads saved responses, brings their addresses back, and fails on a conflict', async () => {
    await output('network', 'add', '10.58.2.0/24', '--name', 'lost');
    const taken = await output('allocate', '-n', 'lost', '--vm', 'first', '--host', 'h9', '--json');
    const reconcile = (live: string, flags = '--complete --apply') => {
      writeFileSync(join(dir, 'saved.json'), live);
      return ippool(`reconcile --live saved.json --host h9 -n lost --server ${server.url} ${flags}`.split(' '), {
        cwd: dir,
      });
    };
    const saved = `${taken}{"vm_id":"{b}","ip":"10.58.2.7","hostname":"]["}["c"]`;
    assert.match((await reconcile(saved, '--apply')).stderr, /--live has addresses, which need --host and --complete/);
    assert.match((await reconcile(saved.slice(0, -1))).stderr, /saved\.json is not valid JSON/);
    assert.match(
      (await reconcile(saved, '--complete')).stderr,
      /^With --apply, this brings back 10\.58\.2\.7 for \{b\}/,
    );
    const { code, stderr } = await reconcile(saved);
    assert.deepEqual([code, stderr], [0, 'Brought back 10.58.2.7 for {b}.\nListed without an address in ippool: c\n']);

    const shared = await reconcile(`[${taken.replace('first', 'second')}, "first", "{b}"]`);
    assert.deepEqual([shared.code, /conflict: h9 lists VM second .* VM first on h9/.test(shared.stderr)], [1, true]);
    const status = () => ippool(['status', '--check', '--server', server.url], { cwd: dir });
    assert.match((await status()).stdout, /h9 lists VM second .* VM first on h9/);
    assert.equal((await reconcile('first\n{b}\n')).code, 0);
    assert.doesNotMatch((await status()).stdout, /VM second/);
  });

  it('after ippool reconcile finds that a VM is missing from its host, the commands "show", "status", and "why" report the missing VM', async () => {
    await output('network', 'add', '10.59.0.0/24', '--name', 'marked');
    for (const [vm, host] of Object.entries({ fir: 'h5', oak: 'h5', elm: 'h6' })) {
      await output('allocate', '-n', 'marked', '--vm', vm, '--host', host);
    }
    writeFileSync(join(dir, 'FILE'), 'oak\n');
    const run = (line: string) => ippool([...line.split(' '), '--server', server.url], { cwd: dir });
    const follow = async (text: string, pattern: RegExp) =>
      (await run(pattern.exec(text)?.[1] ?? assert.fail(text))).stdout;
    await run('reconcile --live FILE --host h5');
    assert.match(await output('show', '10.59.0.2'), /Missing: +since \S+ on h5/);
    assert.match(await follow((await run('status')).stdout, /ippool (list --missing)/), /\bfir\b/);
    assert.match(await follow((await run('why fir')).stdout, /ippool (reconcile [^.]*)/), /2 checked, 1 missing/);

    const { stderr } = await run('reconcile --live FILE --host h7');
    await follow(stderr.replace('move VM', 'move oak'), /recorded for the host h5.*ippool (vm move .*)/);
    assert.match(await output('list', '--host', 'h7'), /\boak\b/);
  });
});

describe('a host without an agent', () => {
  it('ippool vm move refuses to move a VM off a host that has no agent until that host is declared dead', async () => {
    await output('network', 'add', '10.55.0.0/24', '--name', 'hooked');
    await output('allocate', '-n', 'hooked', '--vm', 'hooked1', '--host', 'h8');
    const run = (line: string) => ippool([...line.split(' '), '--server', server.url], { cwd: dir });
    const { stderr } = await run('vm move hooked1 --to h9');
    assert.match(stderr, /may be running on host h8: .*--force/);
    const [, advised = ''] = /run: ippool (vm move .*)/.exec((await run('host declare-dead h8')).stderr) ?? [];
    assert.equal((await run(advised.replace('HOST', 'h9'))).code, 0);
    assert.match(await output('list', '--host', 'h9'), /hooked1/);
  });
});

describe('ippool COMMAND --help', () => {
  it("--help after a command shows that command's flags", async () => {
    const text = await output('allocate', '--help', '--all');
    for (const flag of ['-n, --network', '-c, --cidr', '-k, --count', '-T, --ttl', '--server', '--db', '--json']) {
      assert.ok(text.includes(`${flag} `), flag);
    }
    assert.match(text, /Examples/);
    assert.ok(Math.max(...text.split('\n').map((line) => line.length)) <= 120);
  });
});
