// Types what a new user would type. Each line must work, or print a line that does.
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { GUESSES } from '../../src/cli/advice/guesses.ts';
import { readWords } from '../../src/cli/advice/guess-words.ts';
import { COMMANDS } from '../../src/cli/commands.ts';
import { canonicalArguments, parseLine } from '../../src/cli/parse/line.ts';
import type { NetworkAllocation } from '../../src/client/client.ts';
import { eventually } from '../support/until.ts';
import { ippool } from './in-process.ts';
import { served } from './served.ts';

const { dir, server, ...cli } = served();
const wordsOf = (line: string) => line.replaceAll("'", '').split(' ');
const run = (line: string) => cli.run(...wordsOf(line));
const output = (line: string) => cli.output(...wordsOf(line));
const json = <T>(line: string) => cli.json<T>(...wordsOf(line));
const onTerminal = async (line: string) =>
  stripVTControlCharacters((await ippool([...wordsOf(line), '--server', server.url], { columns: 80 })).stdout);
const addressesOf = async (vm: string) => (await json<NetworkAllocation[]>(`list --vm ${vm}`)).map(({ ip }) => ip);
const uuid = (number: number) => `6f1c2a90-3b7d-4e15-9c48-d2a07be5f30${number}`;

/** Returns the line that a refusal ends with, and checks that the refused line has changed nothing. */
async function lineFor(guess: string): Promise<string> {
  const before = await output('audit -l 1 -o csv');
  const { code, stderr } = await run(guess);
  assert.notEqual(code, 0, guess);
  assert.equal(await output('audit -l 1 -o csv'), before, guess);
  return /^ippool: .*(?:mean|run): ippool (.*?)(?: \(\w+\))?\n$/.exec(stderr)?.[1] ?? assert.fail(stderr);
}

/** Declares a VM that is known by its UUID, as an agent would. */
const declare = (number: number, name: string, flags = '') =>
  output(`vm set ${uuid(number)} -n lan --ip 10.1.0.1${number} --mac auto --hostname ${name} --host hv1${flags}`);

describe('a first guess', () => {
  before(async () => {
    await output('network add 10.1.0.0/24 --name lan --gateway first --domain vm.test');
    await declare(1, 'web1', ' --aliases www');
    await output('allocate -n lan --ip 10.1.0.9 --hostname printer');
  });

  describe('with a name', () => {
    it('ippool show finds a VM by its host name, alias, or ID, and a device by its host name', async () => {
      for (const name of ['web1', 'www', uuid(1)]) {
        assert.equal(await output(`show ${name}`), await output(`vm show ${uuid(1)}`));
      }
      assert.equal(await output('show web1 -n lan'), await output('show 10.1.0.11'));
      assert.equal(await output('show printer'), await output('show 10.1.0.9'));
    });

    it('allocation edit and renew accept the host name of a VM with one address, and edit refuses to choose among several addresses', async () => {
      await declare(2, 'db1.vm.test');
      assert.match(await output('allocation edit db1.vm.test -d Shop'), /^10\.1\.0\.12 updated/);
      assert.match(await output('renew db1.vm.test --ttl 1d'), /^10\.1\.0\.12 renewed/);
      await output(`allocate --vm ${uuid(2)} --nic eth1 --ip 10.50.0.99`);
      assert.match((await run('allocation edit db1.vm.test -d No')).stderr, /several addresses .*10\.50\.0\.99/);
      assert.match(await output('allocation edit db1.vm.test -n default -d Backup'), /^10\.50\.0\.99 updated/);
    });

    it('vm set accepts a host name to select the VM whose address it changes, but fails if a deleted VM had that name as its ID', async () => {
      await declare(3, 'mail');
      await output('vm set mail --ip 10.1.0.33 --replace');
      await output('vm set mail -n lan --ip 10.1.0.34 --replace --hostname mail');
      await run('allocate --vm mail');
      await run('vm delete mail');
      for (const line of ['vm set mail --ip 10.1.0.35 --replace', 'allocation edit mail -d x', 'vm delete mail']) {
        const { code, stderr } = await run(line);
        assert.deepEqual([code, stderr.includes('run:')], [1, false], line);
      }
      assert.deepEqual(await addressesOf(uuid(3)), ['10.1.0.34']);
    });

    it('without a terminal, release and vm delete refuse a host name in place of an ID, and print the exact command to run instead', async () => {
      for (const guess of ['release gone', 'release --vm gone', 'vm delete gone']) {
        await declare(4, 'gone');
        await output(await lineFor(guess));
        assert.deepEqual(await addressesOf(uuid(4)), [], guess);
      }
      await output('allocate -n lan --ip 10.1.0.8 --hostname scanner');
      assert.match(await output(await lineFor('release scanner')), /released/);
      assert.match(await output('address 10.1.0.8'), /is free/);
    });

    it('the CLI resolves the host name of a floating address to that address, not to the VM that currently has it', async () => {
      await declare(7, 'lb1');
      await output(`allocate -n lan --vm ${uuid(7)} --ip 10.1.0.80 --nic vip --floating --hostname vip`);
      const changes = ['--ip 10.1.0.81 --replace', '-n lan --ip 10.1.0.81 --replace', '--hostname lb2', '--aliases a'];
      for (const line of [...changes.map((flags) => `vm set vip ${flags}`), 'vm delete vip']) {
        const { code, stderr } = await run(line);
        assert.notEqual(code, 0, line);
        assert.doesNotMatch(stderr, /run:|use that ID/, line);
      }
      assert.equal(await output('show vip'), await output('show 10.1.0.80'));
      assert.match(await output('allocation edit vip -d Shop'), /^10\.1\.0\.80 updated/);
      await output(await lineFor('release vip'));
      assert.deepEqual(await addressesOf('lb1'), ['10.1.0.17']);
    });

    it('if a VM\'s second address has its own host name, "ippool release" with that name suggests releasing only that address', async () => {
      await declare(8, 'nas');
      await output(`allocate --vm ${uuid(8)} --nic eth1 --ip 10.50.0.98 --hostname nas-backup`);
      await output('vm set nas --ip 10.1.0.38 --replace');
      assert.equal(await lineFor('release nas'), `release --vm=${uuid(8)}`);
      await output(await lineFor('release nas-backup'));
      assert.deepEqual(await addressesOf('nas'), ['10.1.0.38']);
    });

    it("renumber confirm accepts a VM's host name in place of its ID", async () => {
      await output('network add 10.8.0.0/24 --name old --gateway first');
      await output('network add 10.9.0.0/24 --name new --gateway first');
      await output(`allocate -n old --vm ${uuid(5)} --hostname mover`);
      await output('renumber start old --to new');
      await eventually(() => output('renumber confirm old --vm-id mover'));
      assert.deepEqual(await addressesOf(uuid(5)), ['10.9.0.2']);
    });

    it("ippool history accepts a VM's host name, and identifies VMs by name in a terminal but by ID in a pipe", async () => {
      assert.equal(await output('history web1'), await output(`history --vm ${uuid(1)}`));
      assert.equal((await run('history nobody')).code, 2);
      assert.match(await onTerminal('history 10.1.0.11'), / Name +Host +From .*\n.* web1\/eth0 /);
      assert.match(await onTerminal('history 10.1.0.11 -o wide'), new RegExp(uuid(1)));
      assert.match(await output('history 10.1.0.11'), new RegExp(`^IP +VM +Hostname .*\n10.1.0.11 +${uuid(1)}/eth0 `));
      assert.match(await onTerminal('address 10.1.0.11'), /History: .* to now: web1\n/);
      assert.match(await output('address 10.1.0.11'), new RegExp(`to now: ${uuid(1)}\n`));
      assert.match(await onTerminal('search 10.1.0.11'), /\nweb1 +10\.1\.0\.11 /);
    });

    it('ippool address labels each row of the history', async () => {
      await output('allocate earlier -n lan --ip 10.1.0.202');
      await output('release 10.1.0.202');
      await output('allocate later -n lan --ip 10.1.0.202');
      assert.match(await output('address 10.1.0.202'), /\n {2}History: .*: later\n {2}History: .*: earlier\n$/);
      await output('release 10.1.0.202');
    });

    it("ippool history shows a VM's last hypervisor in a terminal, also after the release, and adds no column to a pipe", async () => {
      await output('vm set passing -n lan --ip 10.1.0.201 --mac auto --host hv1');
      assert.match(await onTerminal('history passing'), / Host .*\n.* hv1 /);

      await output('vm set passing -n lan --host hv2 --force');
      await output('vm delete passing');
      assert.match(await onTerminal('history 10.1.0.201'), / Host .*\n.* hv2 /);
      for (const format of ['table', 'wide', 'csv']) {
        assert.doesNotMatch(await output(`history 10.1.0.201 -o ${format}`), /hv2|\bhost\b/i);
      }
    });
  });

  describe('without a flag', () => {
    it('"ippool allocate NAME" allocates an address to the VM of that name, and returns the same address when repeated', async () => {
      const ip = await output('allocate app1 -q');
      for (const line of ['allocate app1 -q', 'allocate --vm app1 -q']) assert.equal(await output(line), ip);
      for (const flag of ['--vm app2', '--from vms.csv']) assert.equal((await run(`allocate app1 ${flag}`)).code, 2);
    });

    it("if its argument is an address, a network, or a VM's host name, ippool allocate suggests the right command instead of creating a VM", async () => {
      await declare(6, 'wiki', ' --aliases docs');
      const owners = {
        'allocate 10.1.0.50': ['10.1.0.50', null],
        'allocate 10.1.0.60-10.1.0.62': ['10.1.0.60', null],
        'allocate lan --ip 10.1.0.51': ['10.1.0.51', null],
        'allocate 10.1.0.0/24 --ip 10.1.0.52': ['10.1.0.52', null],
        'allocate wiki --ip 10.1.0.53': ['10.1.0.53', uuid(6)],
        'allocate docs -n default --ip 10.50.0.54': ['10.50.0.54', uuid(6)],
      };
      for (const [guess, expected] of Object.entries(owners)) {
        const { ip, vm_id } = JSON.parse((await run(`${await lineFor(guess)} --json`)).stdout) as NetworkAllocation;
        assert.deepEqual([ip, vm_id], expected, guess);
      }
      assert.equal((await run('allocate 10.1.0.500')).code, 2);
    });

    it('"ippool export -o csv" on a terminal advises --format and writes no file, but a script gets its file', async () => {
      const args = ['export', '-o', 'csv', '--server', server.url];
      const { code, stderr } = await ippool(args, { cwd: dir, columns: 200 });
      assert.deepEqual([code, existsSync(join(dir, 'csv'))], [2, false]);
      const line = /Did you mean: ippool (.*)/.exec(stripVTControlCharacters(stderr))?.[1] ?? assert.fail(stderr);
      assert.match((await ippool(wordsOf(line), { columns: 200 })).stdout, /^network,ip,/);
      assert.deepEqual([(await ippool(args, { cwd: dir })).code, existsSync(join(dir, 'csv'))], [0, true]);
    });

    it('"ippool list NETWORK" lists the network\'s allocations, or its free ranges with --free', async () => {
      await output('network add 10.2.0.0/28 --name staging --gateway first --exclude 10.2.0.14');
      await output('allocate app4 -n staging --ip 10.2.0.3');
      await output('reserve 10.2.0.8');
      assert.equal(await output('list staging'), await output('list -n staging'));
      assert.equal(await output('list staging --free -o name'), '10.2.0.2\n10.2.0.4-10.2.0.7\n10.2.0.9-10.2.0.13\n');
      assert.match(
        await onTerminal('list --free'),
        /^Free +Count [^]*\n10\.2\.0\.4-10\.2\.0\.7 +4 +staging +10\.2\.0\.0\/28\n/,
      );
      for (const flags of ['--free --tag web', '-n lan']) assert.equal((await run(`list staging ${flags}`)).code, 2);
    });
  });

  describe('with a label', () => {
    const labelsOf = async (line: string) => (await json<{ labels?: object }>(line)).labels;

    it('--label sets labels and keeps the others, whereas --labels with --only replaces them', async () => {
      await output('allocate tagged --label team=web');
      await output('network add 10.14.0.0/24 --name labeled --gateway first --label team=web');
      for (const edit of ['allocation edit tagged', 'network update labeled']) {
        assert.deepEqual(await labelsOf(`${edit} --label a=1 --label b=2,a=3`), { team: 'web', a: '3', b: '2' });
        assert.deepEqual(await labelsOf(`${edit} --labels team=db,a=1 --only`), { team: 'db', a: '1' });
        for (const flags of ['--label a', '--label a=1 --only']) {
          assert.equal((await run(`${edit} ${flags}`)).code, 2);
        }
      }
    });

    it('keeps the labels that six commands set at once', async () => {
      await output('network add 10.115.0.0/24 --name shared --gateway first');
      await output('network add 10.116.0.0/16 --name block --container');
      await output('allocate -n shared --ip 10.115.0.5 --vm busy');
      await output('allocate -n shared --ip 10.115.0.6');
      const keys = [...'abcdef'];
      for (const edit of [
        'network update shared',
        'network update block',
        'allocation edit busy',
        'allocation edit 10.115.0.6',
      ]) {
        await Promise.all(keys.map((key) => output(`${edit} --label ${key}=1`)));
        assert.deepEqual(Object.keys((await labelsOf(`${edit} -d Done`)) ?? {}), keys, edit);
      }
    });

    it('a repeated allocate keeps the other labels, and --label KEY- removes one', async () => {
      await output('allocate alder --label team=shop');
      assert.deepEqual(await labelsOf('allocate alder --label backup=daily'), { backup: 'daily', team: 'shop' });
      assert.deepEqual(await labelsOf('allocation edit alder --label team-,absent-,a=b-,c='), {
        a: 'b-',
        backup: 'daily',
        c: '',
      });
      assert.deepEqual(await labelsOf('allocate alder --labels only=1 --only'), { only: '1' });
    });

    it('--label refuses a label beyond the limit, and changes nothing', async () => {
      const all = Array.from({ length: 32 }, (_, index) => `key${index}=x`).join();
      await output(`allocate crowded --label ${all}`);
      const { code, stderr } = await run('allocation edit crowded --label more=1 -d Changed');
      assert.notEqual(code, 0);
      assert.match(stderr, /limit of 32 labels/);
      const { labels = {}, description } = await json<NetworkAllocation>(
        'allocation edit crowded --label more=1,key0-',
      );
      assert.deepEqual([Object.keys(labels).length, description], [32, '']);
    });

    it('allocation edit changes the IPv4 and the IPv6 address of one NIC', async () => {
      await output('network add fd00:112::/64 --name dual6 --gateway first');
      await output('vm set dual -n lan,dual6');
      await output('allocation edit dual --label env=prod --mac auto');
      const [four, six] = await json<NetworkAllocation[]>('list --vm dual');
      assert.deepEqual([four?.labels?.env, six?.labels?.env], ['prod', 'prod']);
      assert.ok(four?.mac && four.mac === six?.mac);
      assert.match((await run('renew dual --ttl 1d')).stderr, /several addresses/);
    });

    it('list --labels lists the allocations that have all of the labels', async () => {
      await output('allocate both --labels rack=1,row=2');
      await output('allocate one --labels rack=1');
      const listed = async (flags: string) =>
        (await json<NetworkAllocation[]>(`list ${flags}`)).map(({ vm_id }) => vm_id);
      assert.deepEqual(await listed('--labels rack=1'), ['both', 'one']);
      for (const flags of ['--labels rack=1,row', '--label rack --labels row=2']) {
        assert.deepEqual(await listed(flags), ['both']);
      }
    });
  });

  describe('that ippool refuses', () => {
    const lines = {
      'vm move web1 hv2 --force --dry-run': 'vm move web1 --to hv2 --force --dry-run',
      'move web1 --to hv1': 'vm move web1 --to=hv1',
      'vm set web1 --host hv1': 'vm move web1 --to=hv1',
      'vm set web1 --ip 10.1.0.11': 'vm set web1 --ip=10.1.0.11 --replace',
      'vm set web1 -d Web': 'allocation edit web1 --description=Web',
      'vm rename web1 shop1 --dry-run': 'vm set web1 --hostname shop1 --dry-run',
      'network create lab 10.3.0.0/24': 'network add 10.3.0.0/24 --name lab',
      'network add lab2 --cidr 10.4.0.0/24': 'network add 10.4.0.0/24 --name=lab2',
      'create subnet lab3 10.5.0.0/24 -g last': 'network add 10.5.0.0/24 --name lab3 --gateway=last',
      'network set lan --dns 10.0.0.53': 'network update lan --dns-servers=10.0.0.53',
      'network resize lab /23': 'network resize lab --cidr /23',
      'history 10.1.0.11 --since 7d': 'audit --resource 10.1.0.11 --since=7d',
      'reserve 10.1.0.99 printer': 'reservation add 10.1.0.99 --reason printer',
      'allocate app5 lan': 'allocate app5 --network lan',
      free: 'list --free',
      'free lan': 'list lan --free',
      'list free': 'list --free',
      'list vms': 'vm list',
      'list web1': 'list --vm web1',
      'list hv1': 'list --host hv1',
      'list 10.1.0.0/25': 'list --cidr 10.1.0.0/25',
      'show lan': 'network show lan',
      'show hv1': 'vm list --host hv1',
      'show vm web1': 'vm show web1',
      'address web1': 'vm show web1',
      'address printer': 'show 10.1.0.9',
      'show printer.vm.test': 'show 10.1.0.9',
      // Nouns and verbs, in any order and spelling:
      'get subnets': 'network list',
      'list all networks': 'network list',
      'net-info lan': 'network show lan',
      'subnet ips lan': 'list lan',
      'address list': 'list',
      'list vms host hv1': 'vm list --host=hv1',
      'link ls': 'link list',
      'get-next-ip --subnet 10.1.0.0/24': 'list 10.1.0.0/24 --free',
      'get-next-ip --network lan --hostname nas2': 'allocate --network=lan --hostname=nas2',
      'vm migrate web1 hv1': 'vm move web1 --to hv1',
      'ip history 10.1.0.11': 'history 10.1.0.11',
      'network set-mtu lan 1400': 'network update lan --mtu=1400',
      'add label web1 env=prod': 'allocation edit web1 --label env=prod',
      // Flags by another name, and flags in place of operands:
      'network create lab4 --subnet 10.11.0.0/24 --gw first': 'network add 10.11.0.0/24 --name lab4 --gateway=first',
      'subnet edit lab4 --vlan-id 20': 'network update lab4 --vlan=20',
      'list ips -n lan --format csv': 'list --network=lan --output=csv',
      'leases --expired': 'list --status=expired',
      'export json': 'export --format=json',
      'mac web1': 'show web1',
      'annotate printer Hall': 'allocation edit printer --description Hall',
      'find --hostname printer': 'search printer',
      'reserve 10.1.0.110 10.1.0.112': 'reservation add 10.1.0.110-10.1.0.112',
      'reserve --start 10.1.0.120 --end=10.1.0.122 --name DHCP': 'reservation add 10.1.0.120-10.1.0.122 --reason=DHCP',
      // Names and addresses that only the service can place:
      'addr add 10.1.0.130/24 dev app6': 'allocate app6 --ip 10.1.0.130 --network=lan',
      'device add switch 10.1.0.131': 'allocate --hostname switch --ip 10.1.0.131 --network=lan',
      'rename switch core': 'allocation edit switch --hostname core',
      'allocate --name app7 --pool lan': 'allocate app7 --network=lan',
      'allocate app8 --pool lan': 'allocate app8 --network=lan',
      'assign lan app9': 'allocate app9 --network lan',
      'free app9': 'release --vm app9',
      'delete app8': 'vm delete app8',
      'rename lab4 lab5': 'network update lab4 --name lab5',
      'delete lab5': 'network delete lab5',
      'add guest 10.15.0.0/24': 'network add 10.15.0.0/24 --name guest',
      'next-free guest': 'list guest --free',
      'rename guest dev': 'network update guest --name dev',
      'resize dev 10.15.0.0/25': 'network resize dev --cidr 10.15.0.0/25',
      'evacuate hv1 hv3 --force --dry-run': 'vm move --from hv1 --to hv3 --force --dry-run',
      // A pool, where a network is meant:
      'pool show lan': 'network show lan',
      'pool set lan --mtu 1500': 'network update lan --mtu=1500',
      'pool add lab6 --range 10.12.0.0/24': 'network add 10.12.0.0/24 --name lab6',
      'pool delete lab6': 'network delete lab6',
      'pool add vip 10.1.0.240-10.1.0.249 -n lan': 'pool add vip --range 10.1.0.240-10.1.0.249 --network=lan',
      'allocate app10 --pool vip': 'allocate app10 --pool=vip --network=lan',
    };
    for (const [guess, line] of Object.entries(lines)) {
      it(`the incorrect command "ippool ${guess}" fails and suggests a command that works`, async () => {
        assert.equal(await lineFor(guess), line);
        await output(line);
      });
    }

    it('a pool command offers the line for a network first, and an empty list of pools names that line on stderr only', async () => {
      assert.equal(await lineFor('pool show'), 'network list, or: ippool pool list');
      const lines = 'network add 10.13.0.0/24 --name lab7, or: ippool pool add lab7 --range 10.13.0.0/24';
      assert.equal(await lineFor('pool add lab7 10.13.0.0/24'), lines);
      const { code, stdout, stderr } = await run('pools -n default');
      assert.deepEqual([code, stdout], [0, 'No pools found.\n']);
      assert.match(stderr, /range within a network.*run: ippool network show default\n$/);
      assert.equal(await output('pools -n default --json'), '[]\n');
      assert.doesNotMatch((await run('pool add vip2 --range 10.1.0.240/29 -n lan')).stderr, /network add/);
    });

    it('the advice for renaming a VM says that its ID stays', async () => {
      const ip = await output('allocate script1 -q');
      assert.match((await run('rename script1 script9')).stderr, /its ID stays, so hooks and scripts must keep using/);
      await output(await lineFor('rename script1 script9'));
      assert.equal(await output('allocate script1 -q'), ip);
    });

    it('a short name finds the line for the VM whose host name has a domain, and the exit code stays', async () => {
      await output(`allocate --vm ${uuid(9)} --hostname birch.example.test`);
      for (const guess of ['show birch', 'vm show birch']) {
        assert.equal(await lineFor(guess), `show ${uuid(9)}`);
        assert.equal((await run(guess)).code, 1);
      }
      assert.doesNotMatch((await run('show birc')).stderr, /Did you mean/);
    });

    it('network resize takes a prefix length alone, and refuses an invalid one', async () => {
      await output('network add 10.91.1.0/24 --name small --gateway first');
      assert.match((await run('network resize small --cidr /33')).stderr, /\/33 is not a valid prefix length/);
      await output('network resize small --cidr /23');
      assert.equal((await json<{ cidr: string }>('network show small')).cidr, '10.91.0.0/23');
    });

    it('every template for a guess is a valid command, and every meaning can be typed', () => {
      const names = GUESSES.flatMap(([meanings]) => meanings.split(', '));
      for (const meaning of names) assert.ok(readWords(meaning.split(' '), names).meanings.includes(meaning), meaning);
      for (const template of GUESSES.flatMap(([, ...templates]) => templates)) {
        const parsed = parseLine(wordsOf(template.replaceAll(/[[\]]/g, '')), COMMANDS);
        canonicalArguments(parsed, parsed.command ?? assert.fail(template));
      }
    });

    it('a guess never gets a line that deletes more than its words say', async () => {
      const guesses = [
        'remove label web1',
        'remove vm from network lan',
        'subnet del lan 10.1.0.11',
        'delete nic web1',
        'vm del tag web1',
        'delete all ips lan',
        'remove vms from lan',
      ];
      for (const guess of guesses) {
        const { code, stderr } = await run(guess);
        assert.equal(code, 2, guess);
        assert.doesNotMatch(stderr, /mean: .*(?:lan|web1)(?! --nic NIC)/, guess);
      }
    });

    it('a guess gets no line if the service knows a name as another kind of thing than the line needs', async () => {
      for (const guess of ['move web1 lan', 'vm move web1 lan', 'move printer 10.1.0.77', 'add dns web1']) {
        assert.doesNotMatch((await run(guess)).stderr, /mean: ippool/, guess);
      }
    });

    it('a guess that deletes a pool is not told to delete the network of the same name', async () => {
      await output('network add 10.16.0.0/24 --name twin --gateway first');
      await output('pool add twin --range 10.16.0.10-10.16.0.19 -n twin');
      await output('pool add twin --range 10.1.0.230-10.1.0.239 -n lan');
      for (const guess of ['pool rm twin --yes', 'delete pool twin']) {
        assert.equal(await lineFor(guess), 'pool delete twin');
      }
      assert.equal(
        await lineFor('pool delete twin'),
        'pool delete twin --network lan, or: ippool pool delete twin --network twin',
      );
    });

    it('a guess that does not say whether it records a VM or a device is told how to record a device', async () => {
      assert.match((await run('add printer2 10.1.0.78')).stderr, /For a device, put --hostname before its name\. Did/);
      for (const guess of ['add vm app11 10.1.0.78', 'add device printer2 10.1.0.78', 'add 10.1.0.78']) {
        assert.doesNotMatch((await run(guess)).stderr, /For a device/, guess);
      }
    });

    it('"export to FILE" suggests writing that file', async () => {
      assert.equal(await lineFor('export to site.csv'), 'export --out site.csv');
    });

    it('a guess gets its line even if the service is unreachable', async () => {
      const { code, stderr } = await ippool(['assign', 'a', '10.1.0.7'], {
        env: { IPPOOL_SERVER: `unix:${join(dir, 'none')}` },
      });
      assert.deepEqual(
        [code, stderr],
        [2, 'ippool: Unknown command assign. Did you mean: ippool allocate a --ip 10.1.0.7\n'],
      );
    });

    it('a "did you mean" suggestion uses placeholders if the real values would reveal a token or run the command without --dry-run', async () => {
      assert.equal(await lineFor('vm release web1 --dry-run'), 'vm delete VM');
      assert.equal(await lineFor('subnet rm lan --dry-run'), 'network delete NETWORK');
      assert.match(
        (await run('subnet ls --colour')).stderr,
        /has no flag --colour\. Did you mean: ippool network list\n/,
      );
      assert.doesNotMatch((await run('serve --postgres postgres://u:s3cret@db --prot 1')).stderr, /s3cret/);
      assert.equal(await lineFor('free --token s3cret'), 'list --free --token=TOKEN');
      assert.equal(await lineFor('vm rename web1 a;b'), "vm set web1 --hostname 'a;b'");
    });

    it('the CLI answers an unexpected argument with a usage example, and a wrong flag with the flag that was probably meant', async () => {
      assert.match((await run('vm show a b')).stderr, /Unexpected argument b: .*Example: ippool vm show web1\n$/);
      assert.equal(await lineFor('allocate a --interface eth1'), 'allocate a --nic=eth1');
      assert.match((await run('allocate a --interface')).stderr, /Did you mean --nic\?/);
    });

    it('vm move rejects --network, and suggests a command that previews moving the VM to another network', async () => {
      assert.match((await run('move web1 --network lab')).stderr, /changes only the hypervisor/);
      const { code, stderr } = await run('vm move web1 --network lab');
      const line = /with: ippool (.*)\n$/.exec(stderr)?.[1] ?? assert.fail(stderr);
      const before = await addressesOf(uuid(1));
      assert.match((await run(line.replace('ID', uuid(1)).replace('NEW,OLD-', 'lab,lan-'))).stdout, /10\.3\.0\./);
      assert.deepEqual([code, await addressesOf(uuid(1))], [2, before]);
    });
  });

  describe('in a network without a gateway', () => {
    for (const [at, line] of ['allocate vmN', 'vm set vmN', 'allocate --from vms.csv'].entries()) {
      it(`in a network without a gateway, "ippool ${line}" allocates the first address if no other is left, and warns that a router may need it`, async () => {
        writeFileSync(join(dir, 'vms.csv'), `vm_id\nvm${at}\n`);
        await output(`network add 10.2${at}.0.0/30 --name bare${at}`);
        await output(`allocate other${at} -n bare${at}`);
        const allocate = `${line.replace('N', String(at))} -n bare${at}`;
        const { code, stderr } = await run(allocate);
        assert.deepEqual([code, await addressesOf(`vm${at}`)], [0, [`10.2${at}.0.1`]]);
        for (const advised of /: ippool (.*) && ippool (.*)\n/.exec(stderr)?.slice(1) ?? assert.fail(stderr)) {
          await output(advised);
        }
        await output(`release --vm other${at}`);
        assert.equal((await run(allocate)).stderr, '');
        assert.deepEqual(await addressesOf(`vm${at}`), [`10.2${at}.0.2`]);
      });
    }

    it("allocate does not warn about a missing gateway when the user explicitly requests a network's first address, or gets the second address", async () => {
      await output('network add 10.30.0.0/24 --name routed');
      const quiet = (ip: string) => ({ code: 0, stdout: `${ip}\n`, stderr: '' });
      assert.deepEqual(await run('allocate router -n routed --ip 10.30.0.1 -q'), quiet('10.30.0.1'));
      assert.deepEqual(await run('allocate guest -n routed -q'), quiet('10.30.0.2'));
    });

    it('every help example for network add and network carve includes --gateway', () => {
      const examples = COMMANDS.flatMap(({ examples = [] }) => examples);
      assert.deepEqual(
        examples.filter((line) => /^network (?:add|carve) (?!.*--gateway)/.test(line)),
        [],
      );
    });
  });
});

describe('an ID that two tenants use', () => {
  const site = served();
  const tokens = { admin: '', operator: '' };
  const runAs = (role: keyof typeof tokens, line: string) => site.run(...wordsOf(line), '--token', tokens[role]);
  before(async () => {
    for (const line of [
      'network add 10.1.0.0/24 --name lan --gateway first',
      'network add 10.7.0.0/24 --name acme --gateway first',
      'tenant set acme --network acme',
      'allocate -n lan --vm shared --hostname ours',
      'allocate -n acme --vm shared --hostname theirs',
      'allocate -n lan --vm common --hostname mine',
      'allocate -n acme --vm common',
    ]) {
      await site.output(...wordsOf(line));
    }
    for (const role of ['admin', 'operator'] as const) {
      const line = `token create ${role} --role ${role} --json${tokens.admin && ` --token ${tokens.admin}`}`;
      tokens[role] = (JSON.parse((await site.run(...wordsOf(line))).stdout) as { secret: string }).secret;
    }
  });

  for (const role of ['admin', 'operator'] as const) {
    it(`if two tenants use the same VM ID, an ${role} cannot change one tenant's VM through the host name of the other tenant's VM`, async () => {
      for (const name of ['ours', 'mine']) {
        for (const line of [
          `release ${name} -n acme`,
          `release --vm ${name} -n acme`,
          `vm delete ${name} --all-vrfs`,
          `allocation edit ${name} -n acme -d Taken`,
          `vm set ${name} --ip 10.7.0.50 --replace`,
        ]) {
          const { code, stderr } = await runAs(role, line);
          assert.notEqual(code, 0, line);
          assert.doesNotMatch(stderr, /run:|use that ID/, line);
        }
      }
    });

    it(`if two tenants use the same VM ID, "release HOSTNAME" advises an ${role} to release only the address with that host name`, async () => {
      for (const [name, ip] of Object.entries({ ours: '10.1.0.2', theirs: '10.7.0.2', mine: '10.1.0.3' })) {
        const { id } = JSON.parse((await runAs(role, `show ${ip} --json`)).stdout) as NetworkAllocation;
        const { stderr } = await runAs(role, `release ${name}`);
        assert.ok(stderr.includes(`run: ippool release ${id} --token=TOKEN`), stderr);
      }
      assert.match((await runAs(role, 'release shared')).stderr, /VRFs or tenants: see ippool list --vm shared\n/);
    });
  }
});
