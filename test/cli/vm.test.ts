import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import type { DeclaredVm, Vm } from '../../src/client/client.ts';
import { served } from './served.ts';

const { dir, run, output, json } = served('10.50.0.0/24');
const ipsOf = ({ nics }: Vm) => nics.map(({ name, addresses }) => [name, ...addresses.map(({ ip }) => ip)]);

describe('ippool vm', () => {
  before(() => output('network', 'add', 'fd00:5::/64', '--name', 'six'));

  it('ippool vm declares, shows, lists, and deletes a VM', async () => {
    const shown = await output(
      'vm',
      'set',
      'web',
      '-n',
      'default,six',
      '--mac',
      'auto',
      '--hostname',
      '4711',
      '--host',
      'hv1',
    );
    assert.match(
      shown,
      /Hostname: +4711\n.*hv1\n +NIC eth0: +10\.50\.0\.2\/24, fd00:5::2\/64, MAC 02:69:0a:32:00:02\n/,
    );
    assert.equal(await output('vm', 'show', 'web'), shown);
    assert.match(await output('vm', 'list', '--host', 'hv1'), /web +4711 +hv1 +10\.50\.0\.2,fd00:5::2/);
    assert.deepEqual(await json('vm', 'list', '--host', 'hv2'), []);
    assert.match((await run('vm', 'set', 'web', '-n', 'default', '--host', 'hv2')).stderr, /runs on host hv1/);
    await output('vm', 'delete', 'web');
    assert.notEqual((await run('vm', 'show', 'web')).code, 0);
    await output('vm', 'delete', 'web', '--ignore-not-found');
  });

  it('"vm delete" refuses namesakes on two hosts, and the flags that it names work', async (t) => {
    t.after(() => run('vm', 'delete', 'twin', '--all-vrfs'));
    for (const host of ['hv1', 'hv2', 'hv3']) {
      await output('allocate', '--vm', 'twin', '-n', 'six', '--nic', host, '--host', host);
    }
    assert.match((await run('vm', 'delete', 'twin')).stderr, /hv1, hv2, hv3[^]*--host[^]*--all-vrfs/);

    await output('vm', 'delete', 'twin', '--host', 'hv1');
    assert.match((await run('vm', 'delete', 'twin')).stderr, /hosts hv2, hv3/);
    await output('vm', 'delete', 'twin', '--all-vrfs');
    assert.notEqual((await run('vm', 'show', 'twin')).code, 0);
  });

  it('"release --vm" names the addresses that a namesake keeps, and its refusal advises only what the command can do', async (t) => {
    t.after(() => run('vm', 'delete', 'pair', '--all-vrfs'));
    const allocate = async (network: string, host: string) =>
      (await output('allocate', '--vm', 'pair', '-n', network, '--nic', host, '--host', host, '-q')).trim();
    await allocate('default', 'hv1');
    const kept = await allocate('six', 'hv2');
    const first = await run('release', '--vm', 'pair');
    assert.deepEqual([first.code, first.stderr], [0, `Warning: Another VM with the ID pair keeps ${kept}\n`]);
    assert.match(
      (await run('release', '--vm', 'pair')).stderr,
      /may be a retry.* ippool list --vm pair, .* by address /,
    );

    await allocate('six', 'hv3');
    const { stderr } = await run('release', '--vm', 'pair', '-n', 'six');
    assert.match(stderr, /^ippool: Nothing was released, .* ippool list --vm pair, .* by address /);
    await output('release', kept);
  });

  it('"vm set --dry-run" with two --nic flags shows the addresses of both NICs without creating the VM', async () => {
    const nics = [
      '--nic',
      'a,network=default,network=six,ip=10.50.0.9,ip=fd00:5::9',
      '--nic',
      'b,network=six,ip=fd00:5::b',
    ];
    const dry = await json<DeclaredVm>('vm', 'set', 'db', ...nics, '--dry-run');
    assert.deepEqual(ipsOf(dry), [
      ['a', '10.50.0.9', 'fd00:5::9'],
      ['b', 'fd00:5::b'],
    ]);
    assert.notEqual((await run('vm', 'show', 'db')).code, 0);
  });

  it('vm config prints the configuration separately from its warnings', async () => {
    await output('vm', 'set', 'odd', '-n', 'default,six', '--ip', '10.50.0.20', '--hostname', 'a,b');
    const { stdout, stderr } = await run('vm', 'config', 'odd', '--format', 'kernel-ip', '--family', '4');
    assert.equal(stdout, 'ip=10.50.0.20::10.50.0.1:255.255.255.0:::off\n');
    assert.match(stderr, /^Warning: The host name is left out/);
    assert.match((await run('vm', 'config', 'odd', '--format', 'kernel-ip')).stderr, /no IPv6/);
  });

  it('"vm config --seed" writes cloud-init\'s seed files, and keeps an existing user-data file unchanged', async () => {
    const read = (name: string) => readFileSync(join(dir, 'seed', name), 'utf8');
    await output('vm', 'set', 'new', '-n', 'default', '--mac', 'auto', '--hostname', 'no');
    await output('vm', 'config', 'new', '--seed', 'seed');
    assert.equal(read('network-config'), await output('vm', 'config', 'new'));
    assert.equal(read('meta-data'), 'instance-id: "new"\nlocal-hostname: "no"\n');
    assert.match(read('user-data'), /^#cloud-config\n/);
    writeFileSync(join(dir, 'seed', 'user-data'), 'mine');
    await output('vm', 'config', 'new', '--seed', 'seed');
    assert.equal(read('user-data'), 'mine');
    assert.match((await run('vm', 'config', 'new', '--seed', 'seed/user-data')).stderr, /Cannot write the seed/);
  });

  it('"vm config --seed --format cloud-init-routes" writes a default route in place of gateway4', async () => {
    await output('vm', 'set', 'new', '-n', 'default', '--mac', 'auto');
    await output('vm', 'config', 'new', '--seed', 'routed', '--format', 'cloud-init-routes');
    const config = readFileSync(join(dir, 'routed', 'network-config'), 'utf8');
    assert.match(config, /to: "0\.0\.0\.0\/0", via: /);
    assert.doesNotMatch(config, /gateway4/);
  });

  it('vm set refuses a missing or malformed --nic, and says what is wrong', async () => {
    const cases: [string[], RegExp][] = [
      [[], /Specify the NICs/],
      [['--nic', 'eth0'], /needs a network for eth0/],
      [['--nic', 'network=default'], /must begin with the name/],
      [['--nic', 'eth0,net=default'], /unknown key net/],
      [['--nic', 'eth0,network=default,mac='], /no value for mac/],
      [['--nic', 'eth0,network=default', '--mac', 'auto'], /cannot be combined/],
    ];
    for (const [flags, message] of cases) assert.match((await run('vm', 'set', 'bad', ...flags)).stderr, message);
  });

  it('"vm set --aliases" works without a list of the VM\'s NICs, but "vm set --ttl" requires a NIC', async () => {
    await output('network', 'add', '10.77.0.0/24', '--name', 'mail', '--domain', 'vm.test');
    const { stderr } = await run('vm', 'set', 'mail-1', '-n', 'mail', '--hostname', 'mx', '--ptr', 'mx.example.org');
    assert.match(stderr, /^Warning: The PTR name .* --dns-zones/);
    assert.match(
      await output('vm', 'set', 'mail-1', '--aliases', 'smtp,imap'),
      /Aliases: +smtp, imap\n +PTR: +mx\.example\.org/,
    );
    assert.match((await run('vm', 'set', 'mx', '--aliases', 'none', '--ttl', '60')).stderr, /--ttl needs a NIC/);
  });
});
