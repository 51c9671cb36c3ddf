// vm-run.sh, the CNI plugin, and the hook, with their default folders, against a server that loses its volume or is restored.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import { hostFixture } from '../compatibility/hosts/fixtures.ts';
import { Host, missingHost } from '../features/hypervisors/dnsmasq/host.ts';
import { quoted } from '../support/programs/machine.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { installVmRun } from './vm-run.ts';

const CONFIG = join(import.meta.dirname, '../../config');
const URL = 'http://127.0.0.1:8080';
/** With this strategy, a new guest gets the first address that ippool does not know to be in use. */
const SERVE = 'ippool serve --data data --network 10.1.0.0/24 --strategy lowest --sticky 0';
const POD = 'K8S_POD_NAMESPACE=shop;K8S_POD_NAME=virt-launcher-web-abcde;MAC=52:54:00:00:00:01';
const ip = (number: number) => `10.1.0.${number}`;

describe('the scripts after a loss', { skip: missingHost() || missingProgram(previousRelease) }, () => {
  let host: Host;
  const run = async (lines: string) => (await host.run(lines)).trim();

  const owners = async () =>
    (JSON.parse(await run(`curl -sS ${URL}/api/v1/allocations`)) as Record<string, string>[])
      .map((each) => `${each.vm_id} ${each.ip}`)
      .sort();
  const wait = async () => JSON.parse(await run(`curl -sS ${URL}/api/v1/summary`)).host_wait?.problem;

  const backUp = () => run(`ippool backup backup.gz --server ${URL}`);
  const restartAfter = async (lines: string) => {
    await host.crash();
    await run(lines);
    await host.serve(SERVE);
  };
  const LOSSES = {
    'a lost volume': () => restartAfter('rm -r data'),
    'a restore': () => restartAfter('ippool restore backup.gz --db data --replace'),
  };

  /** Calls the CNI plugin, and returns the address, or the message of an error. */
  const cni = async (
    command: string,
    name: string,
    id = '',
    { plugin = 'cni', args = '', ipam = {}, more = {} } = {},
  ) => {
    const config = { cniVersion: '1.1.0', name: 'vms', ipam: { server: URL, host: name, ...ipam }, ...more };
    const variables = `CNI_COMMAND=${command} CNI_CONTAINERID=${id} CNI_IFNAME=eth0 CNI_ARGS=${quoted(args)}`;
    const { stdout } = await host.machine.run(`echo ${quoted(JSON.stringify(config))} | ${variables} ${plugin}`);
    const result = JSON.parse(stdout || '{}');
    return result.msg ?? result.ips?.[0].address.replace('/24', '');
  };
  const collect = (name: string, ...valid: string[]) => {
    const attachments = valid.map((containerID) => ({ containerID, ifname: 'eth0' }));
    return cni('GC', name, '', { more: { 'cni.dev/valid-attachments': attachments } });
  };

  /** Each host has a bridge of its own, so that the script's local checks cannot see the guests of another. */
  const on = (name: string, line: string) => `IPPOOL_HYPERVISOR=${name} IPPOOL_SECONDS=1 ${line}`;

  /** Starts a guest that runs until it is ended. Returns its address, or the script's error. */
  const boot = async (name: string, id: string, script = 'vm-run.sh', flags = '') => {
    const guest = `sh -c 'echo $$ > ${id}.pid; echo $VM_IP > ${id}.ip; exec tail -f /dev/null'`;
    const line = `${on(name, `${script} run ${id} --bridge ${name} ${flags} -- ${guest}`)}; touch ${id}.ended`;
    await run(`rm -f ${id}.*`);
    await host.machine.start(`sh -c ${quoted(line)}`, `${id}.log`);
    await host.machine.until(`test -s ${id}.ip -o -e ${id}.ended`);
    return run(`cat ${id}.ip 2> /dev/null || cat ${id}.log`);
  };
  const end = async (id: string) => {
    await run(`kill $(cat ${id}.pid); rm ${id}.pid`);
    await host.machine.until(`test -e ${id}.ended`);
  };
  const reap = (name: string, variables = '') => run(on(name, `${variables} vm-run.sh reap 2>&1`));
  const hook = (name: string, words: string, variables = '') => run(on(name, `${variables} vm-hook.sh ${words}`));

  before(async () => {
    host = await Host.make();
    installVmRun(host);
    host.install('vm-hook.sh', quoted(join(CONFIG, 'vm-hook.sh')));
    host.install('cni', quoted(join(CONFIG, 'cni/ippool')));
    host.install('old-cni', quoted(previousRelease('config/cni/ippool')));
    host.install('old-vm-run.sh', quoted(previousRelease('config/vm-run.sh')));
    await run('ip link add hv1 up type bridge; ip link add hv2 up type bridge');
  });
  after(() => host.machine.stop());
  beforeEach(() => host.serve(SERVE));
  afterEach(async () => {
    for (const file of (await run('ls')).split('\n')) {
      if (file.endsWith('.pid') && file !== 'ippool.pid') await end(file.replace('.pid', ''));
    }
    await host.crash();
    await run('rm -rf data backup.gz /var/lib/*');
  });

  for (const [loss, lose] of Object.entries(LOSSES)) {
    it(`after ${loss}, no container gets a neighbor's address, deleted ones stay away, and DEL still releases`, async () => {
      await cni('ADD', 'hv1', 'old');
      await cni('ADD', 'hv2', 'far');
      await backUp();
      for (const id of ['neighbor', 'deleted', 'collected']) await cni('ADD', 'hv1', id);
      assert.equal(await cni('ADD', 'hv2', 'farther'), ip(7));
      await cni('DEL', 'hv1', 'deleted');
      await collect('hv1', 'old', 'neighbor');
      await lose();

      assert.match(await cni('ADD', 'hv1', 'new'), /heard from hv2 \(CNI\)/);
      assert.equal(await cni('ADD', 'hv1', 'neighbor'), ip(4));
      assert.equal(await cni('STATUS', 'hv2'), undefined);
      assert.equal(await cni('ADD', 'hv1', 'new'), ip(5));
      assert.deepEqual(await owners(), [
        `far ${ip(3)}`,
        `farther ${ip(7)}`,
        `neighbor ${ip(4)}`,
        `new ${ip(5)}`,
        `old ${ip(2)}`,
      ]);

      await cni('DEL', 'hv1', 'neighbor');
      await collect('hv2');
      assert.deepEqual(await owners(), [`new ${ip(5)}`, `old ${ip(2)}`]);
      assert.equal(await run("find /var/lib/cni/ippool -name '*.json' | wc -l"), '2');
    });

    it(`after ${loss}, no guest of vm-run.sh gets an address of another host, and ended ones stay away`, async () => {
      await boot('hv1', 'old');
      await boot('hv2', 'gone');
      await backUp();
      assert.equal(await boot('hv1', 'running'), ip(4));
      await boot('hv1', 'paused', 'vm-run.sh', '--keep');
      await boot('hv1', 'ended');
      for (const id of ['paused', 'ended', 'gone']) await end(id);
      await lose();

      assert.match(await boot('hv2', 'new'), /heard from hv1 \(vm-run\.sh\).*vm-run\.sh reap/);
      await reap('hv1');
      await reap('hv2');
      assert.equal(await boot('hv2', 'new'), ip(3));
      assert.deepEqual(await owners(), [`new ${ip(3)}`, `old ${ip(2)}`, `paused ${ip(5)}`, `running ${ip(4)}`]);

      await end('running');
      assert.deepEqual(await owners(), [`new ${ip(3)}`, `old ${ip(2)}`, `paused ${ip(5)}`]);
    });

    it(`after ${loss}, the hook, vm-run.sh, and CNI of one host are each awaited`, async () => {
      await hook('hv1', 'start vm');
      await boot('hv1', 'guest');
      await cni('ADD', 'hv1', 'container');
      await hook('hv1', 'start vm');
      await backUp();
      await lose();

      await hook('hv1', 'start vm');
      assert.match(await wait(), /hv1 \((?=.*vm-run\.sh)(?=.*CNI)(?!.*hook)/);
      await reap('hv1');
      assert.match(await wait(), /hv1 \(CNI\)/);
      await cni('STATUS', 'hv1');
      assert.equal(await wait(), undefined);
      assert.deepEqual(await owners(), [`container ${ip(4)}`, `guest ${ip(3)}`, `vm ${ip(2)}`]);
    });
  }

  it('one call speaks for all three if they share a folder, and each then releases its own address', async () => {
    const shared = 'IPPOOL_RUN_DIR=/var/lib/shared';
    const options = { ipam: { dataDir: '/var/lib/shared' } };
    await hook('hv1', 'start vm', shared);
    await boot('hv1', 'guest', `${shared} vm-run.sh`);
    await cni('ADD', 'hv1', 'container', options);
    await LOSSES['a lost volume']();

    assert.match(await hook('hv1', 'start new', shared), /IP='10\.1\.0\.\d+'/);
    assert.equal(await wait(), undefined);
    await hook('hv1', 'destroy new', shared);
    assert.deepEqual(await owners(), [`container ${ip(4)}`, `guest ${ip(3)}`, `vm ${ip(2)}`]);

    await end('guest');
    await cni('DEL', 'hv1', 'container', options);
    assert.deepEqual(await owners(), [`vm ${ip(2)}`]);
  });

  it('a guest or container that ends during the outage, or is the first to end after it, does not come back', async () => {
    await boot('hv1', 'guest');
    for (const id of ['during', 'after', 'staying']) await cni('ADD', 'hv1', id);

    await host.crash();
    await end('guest');
    assert.match(await cni('DEL', 'hv1', 'during'), /cannot reach/);
    await run('rm -r data');
    await host.serve(SERVE);

    assert.equal(await cni('DEL', 'hv1', 'after'), undefined);
    await cni('STATUS', 'hv1');
    assert.equal(await reap('hv1'), '');
    assert.deepEqual([await owners(), await wait()], [[`staying ${ip(5)}`], undefined]);
  });

  for (const ending of ['a stop', 'a failed stop', 'a power cut']) {
    it(`where stopping releases, a declared VM's address comes back after ${ending}, a reboot, and a loss`, async () => {
      const call = (words: string) => hook('hv1', words, 'IPPOOL_RELEASE=stop');
      await run(`ippool vm set declared --network default --server ${URL}`);
      for (const id of ['declared', 'plain']) await call(`start ${id}`);
      if (ending === 'a failed stop') await host.crash();
      if (ending !== 'a power cut') for (const id of ['declared', 'plain']) await call(`stop ${id} || true`);
      if (ending === 'a failed stop') await host.serve(SERVE);
      await run(`cd /var/lib/ippool-vm-hook/hv1/*/
        for file in *,boot=*; do [ ! -e "$file" ] || mv "$file" "$(echo "$file" | sed 's/,boot=[0-9a-f]*/,boot=earlier/')"; done`);
      await LOSSES['a lost volume']();

      await call('start new');
      assert.deepEqual(await owners(), [`declared ${ip(2)}`, `new ${ip(3)}`]);

      for (const words of ['start declared', 'stop declared', 'stop new']) await call(words);
      assert.deepEqual(await owners(), [`declared ${ip(2)}`]);
    });
  }

  it("where stopping releases, a declared VM's address comes back although its stop is the first call after a loss", async () => {
    const call = (words: string) => hook('hv1', words, 'IPPOOL_RELEASE=stop');
    await run(`ippool vm set declared --network default --server ${URL}`);
    for (const id of ['declared', 'plain']) await call(`start ${id}`);
    await LOSSES['a lost volume']();

    for (const words of ['stop declared', 'stop plain', 'offer']) await call(words);
    assert.deepEqual(await owners(), [`declared ${ip(2)}`]);
  });

  it("where stopping releases, the source of a migration deletes a declared VM's saved response", async () => {
    const call = (name: string, words: string) => hook(name, words, 'IPPOOL_RELEASE=stop');
    await run(`ippool vm set declared --network default --server ${URL}`);
    await call('hv1', 'start declared');
    await call('hv2', 'migrate-begin declared');
    await call('hv1', 'stop declared');
    assert.equal(await run("find /var/lib/ippool-vm-hook/hv1 -name 'declared*'"), '');
  });

  it("reap gives a running guest its address back from a backup's dead one", async () => {
    await boot('hv1', 'dead');
    await backUp();
    await end('dead');
    assert.equal(await boot('hv1', 'alive'), ip(2));
    await LOSSES['a restore']();

    assert.equal(await reap('hv1'), '');
    assert.deepEqual([await owners(), await wait()], [[`alive ${ip(2)}`], undefined]);
  });

  it('a KubeVirt guest that has migrated since the backup keeps its address when the source cleans up', async () => {
    await cni('ADD', 'hv1', 'source', { args: POD });
    await cni('ADD', 'hv2', 'other');
    await backUp();
    await cni('ADD', 'hv2', 'target', { args: POD });
    await cni('DEL', 'hv1', 'source');
    await LOSSES['a restore']();

    await cni('STATUS', 'hv2');
    await collect('hv1');
    assert.deepEqual(await owners(), [`other ${ip(3)}`, `shop.52:54:00:00:00:01 ${ip(2)}`]);
    await cni('DEL', 'hv2', 'target');
    assert.deepEqual(await owners(), [`other ${ip(3)}`]);
  });

  it("after a migration and a lost volume, the target's DEL releases the address", async () => {
    await cni('ADD', 'hv1', 'source', { args: POD });
    await cni('ADD', 'hv2', 'target', { args: POD });
    await cni('DEL', 'hv1', 'source');
    await LOSSES['a lost volume']();

    await cni('STATUS', 'hv2');
    assert.equal((await owners()).length, 1);
    await cni('DEL', 'hv2', 'target');
    assert.deepEqual(await owners(), []);
  });

  it('the scripts bring back the addresses that their copies from the previous release have saved', async () => {
    await cni('ADD', 'hv1', 'container', { plugin: 'old-cni' });
    await boot('hv2', 'guest', 'old-vm-run.sh');
    await LOSSES['a lost volume']();

    await reap('hv2');
    await cni('STATUS', 'hv1');
    assert.deepEqual([await owners(), await wait()], [[`container ${ip(2)}`, `guest ${ip(3)}`], undefined]);
  });

  it('the scripts of the previous release end the wait after a restore', async () => {
    await cni('ADD', 'hv1', 'container', { plugin: 'old-cni' });
    await boot('hv1', 'guest', 'old-vm-run.sh');
    await backUp();
    await cni('ADD', 'hv1', 'newer', { plugin: 'old-cni' });
    await LOSSES['a restore']();

    assert.match(await cni('ADD', 'hv1', 'new', { plugin: 'old-cni' }), /hv1 \(vm-run\.sh\)/);
    await run(on('hv1', 'old-vm-run.sh reap'));
    assert.equal(await cni('ADD', 'hv1', 'new', { plugin: 'old-cni' }), ip(5));
  });

  describe('with the data and the lock that 1.2.0 has left', () => {
    const GUEST_OF_POD = `shop.52:54:00:00:00:01 ${ip(3)}`;
    const TAP = 'vm-84983c60f7da';

    // The scripts of that release saved no responses. A process that holds the lock stands in for the VM "guest".
    beforeEach(async () => {
      const fixture = quoted(hostFixture('1.2.0', ''));
      await restartAfter(`rm -rf data /run/ippool-vm-run; cp -r ${fixture}/data .; cp -r ${fixture}/locks /run/ippool-vm-run
        ip tuntap add dev ${TAP} mode tap; rm -f guest.*`);
      const guest = `flock --shared /run/ippool-vm-run/${TAP} sh -c 'echo $$ > guest.pid; exec tail -f /dev/null'`;
      await host.machine.start(`sh -c ${quoted(`${guest}; ip link delete ${TAP}; touch guest.ended`)}`, 'guest.log');
      await host.machine.until('test -s guest.pid');
    });

    it('the first start on each host saves its earlier guests too', async () => {
      await cni('ADD', 'hv1', 'later');
      await boot('hv2', 'second');
      await LOSSES['a lost volume']();

      await reap('hv2');
      await cni('STATUS', 'hv1');
      const expected = [`container ${ip(2)}`, `guest ${ip(4)}`, `later ${ip(5)}`, `second ${ip(6)}`, GUEST_OF_POD];
      assert.deepEqual([await owners(), await wait()], [expected, undefined]);
    });

    it('ADD, DEL, and GC find the earlier attachments', async () => {
      assert.equal(await cni('ADD', 'hv1', 'pod', { args: POD }), ip(3));
      await collect('hv1', 'pod');
      assert.deepEqual(await owners(), [`guest ${ip(4)}`, GUEST_OF_POD]);
      await cni('DEL', 'hv1', 'pod');
      assert.deepEqual(await owners(), [`guest ${ip(4)}`]);
    });

    it("the lock keeps another VM from the running guest's address, even after a release by hand", async () => {
      await run(`ippool release ${ip(4)} --server ${URL}`);
      assert.match(await boot('hv2', 'second'), /10\.1\.0\.4 is already in use on vm-84983c60f7da/);
    });
  });

  it('a reboot ends the containers of its own machine, and spares those that have started again', async () => {
    await run('cat /proc/sys/kernel/random/uuid > boot; echo clone > machine');
    const under = (...mounts: string[]) => ({
      plugin: `unshare --mount sh -ec '${mounts.map((each) => `mount --bind ${each}; `).join('')}cni'`,
    });
    const boot = 'boot /proc/sys/kernel/random/boot_id';
    const id = await run(
      'ls /sys/class/dmi/id/product_uuid 2> /dev/null || { touch /etc/machine-id; ls /etc/machine-id; }',
    );
    await run('test -s /etc/machine-id || echo original > /etc/machine-id');
    for (const name of ['restarts', 'gone', 'also-gone']) await cni('ADD', 'hv1', name);
    await cni('ADD', 'hv2', 'far');
    const before = await owners();

    await run('cp -a /var/lib/cni /var/lib/clone');
    await cni('STATUS', 'hv1', '', under(boot, `machine ${id}`, '/var/lib/clone /var/lib/cni'));
    assert.deepEqual(await owners(), before);

    const started = await Promise.all(['restarts', 'new'].map((name) => cni('ADD', 'hv1', name, under(boot))));
    assert.deepEqual(await owners(), [`far ${ip(5)}`, `new ${started[1]}`, `restarts ${started[0]}`]);
  });

  it('a folder that cannot be used causes a warning, and stops no guest', async () => {
    await run('touch /var/lib/cni /var/lib/ippool-vm-run');
    assert.equal(await cni('ADD', 'hv1', 'container'), ip(2));
    assert.equal(await boot('hv1', 'guest'), ip(3));
    assert.match(await run('cat guest.log'), /warning: cannot create the folder \/var\/lib\/ippool-vm-run, /);
  });
});
