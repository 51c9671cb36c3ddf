import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { Host } from '../features/hypervisors/dnsmasq/host.ts';
import { installQemu, missingQemu } from '../features/hypervisors/dnsmasq/qemu.ts';
import { quoted } from '../support/programs/machine.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { installVmRun, VM_RUN } from './vm-run.ts';

const API = 'http://127.0.0.1:8080/api/v1';
/** The same service, at an address of the test's host that does not look local. */
const REMOTE = 'http://198.51.100.1:8080';
/** 32 subnets. */
const SERVE = 'ippool serve --network 10.200.0.0/25 --subnet-length 30 --host 0.0.0.0 --insecure-no-auth';
const NETDEV = 'tap,id=net,ifname=$VM_TAP,script=no,downscript=no';
/** A paused QEMU without a machine, which only opens the tap. */
const VMM_FLAGS = `-S -machine none -nodefaults -display none -netdev ${NETDEV}`;
const VMM = `exec qemu-system-x86_64 ${VMM_FLAGS} "$@"`;
/** Detaches itself and closes the lock that it has inherited, as Firecracker's jailer does. */
const DETACHED = 'sh -c \'exec vmm -daemonize -pidfile qemu.pid "$@" 9>&-\' sh';
/** Ends at once, after it has opened the tap. */
const BRIEF = "sh -c 'echo quit | vmm -monitor stdio > /dev/null 2>&1'";

const skip = missingQemu() || missingProgram(previousRelease);

describe('config/vm-run.sh', { skip }, () => {
  let host: Host;
  const run = async (lines: string) => (await host.run(lines)).trim();
  const until = (line: string) => host.machine.until(line);
  const write = (name: string, text: string) => writeFileSync(join(host.machine.folder, name), text);
  const api = (method: string, path: string, body?: object) =>
    run(
      `curl -sS --fail-with-body -X ${method} ${body ? `--json ${quoted(JSON.stringify(body))}` : ''} '${API}/${path}'`,
    );

  /** A member of each allocation, sorted. */
  const allocated = async (member = 'vm_id') =>
    (JSON.parse(await api('GET', 'allocations')) as Record<string, string>[]).map((each) => each[member]).sort();
  /** The IDs that the taps carry. */
  const taps = async () =>
    (JSON.parse(await run('ip -json link show type tun')) as { ifalias?: string }[]).flatMap(
      ({ ifalias }) => ifalias ?? [],
    );
  const assertRunning = async (id: string) => assert.deepEqual([await allocated(), await taps()], [[id], [id]]);
  const assertNothingLeft = async () =>
    assert.deepEqual(
      [await allocated(), await taps(), await run('find /run/ippool-vm-run tmp -name "vm-*" -o -name "tmp.*"')],
      [[], [], ''],
    );
  const assertRefused = async (line: string, code: number, message: RegExp) => {
    const result = await host.machine.run(line);
    assert.match(result.stderr, message);
    assert.equal(result.code, code);
  };

  /** Starts the script in the background, and waits until its QEMU has opened the tap. */
  const start = async (words: string, variables = '') => {
    const script = `sh -c 'echo $$ > script.pid; exec "$@"' sh vm-run.sh run ${words} -- vmm -pidfile qemu.pid`;
    await run('rm -f exit');
    await host.machine.start(`env ${variables} sh -c ${quoted(`${script}; echo $? > exit`)}`, 'run.log');
    await until('ip link show type tun | grep LOWER_UP');
  };
  const exitCode = async () => {
    await until('test -s exit');
    return Number(await run('cat exit'));
  };
  const kill = async (name: 'qemu' | 'script') => {
    await run(`kill -9 $(cat ${name}.pid)`);
    await until(`! kill -0 $(cat ${name}.pid)`);
  };
  /** Ends the script before QEMU, so that it cannot clean up, and removes the taps and the locks. */
  const reboot = async () => {
    await kill('script');
    await kill('qemu');
    await run(
      `rm -r /run/ippool-vm-run; ip -json link show type tun | jq -r '.[].ifname // empty' | xargs -n 1 ip link delete`,
    );
  };
  /** Runs a line as it would run 61 seconds from now. */
  const aMinuteLater = (line: string) =>
    run(`awk '{ printf "%.2f 0\\n", $1 + 61 }' /proc/uptime > uptime
      unshare --mount sh -c ${quoted(`mount --bind uptime /proc/uptime && ${line}`)}`);

  before(async () => {
    host = await Host.make();
    await installQemu(host);
    installVmRun(host);
    host.install('vm-run-previous.sh', quoted(previousRelease('config/vm-run.sh')));
    host.install('vmm', `sh -c ${quoted(VMM)} vmm`);
    await host.serve(SERVE);
    await api('POST', 'networks', {
      name: 'shared',
      cidr: '10.1.0.0/24',
      gateway: '10.1.0.1',
      dns_servers: ['10.1.0.53'],
    });
    await run('ip link add br0 up type bridge; ip link set br0 mtu 1400; ip address add 198.51.100.1/32 dev lo');
  });
  after(() => host.machine.stop());
  afterEach(async () => {
    await run('rm -f pause; kill -9 $(pgrep qemu-system) 2> /dev/null || true');
    await until('! pgrep "qemu-system|vm-run"');
    await aMinuteLater('vm-run.sh reap');
    for (const id of new Set(await allocated())) await api('DELETE', `vms/${id}`);
  });

  it("vm-run.sh runs a command with a tap device that has the gateway's IP, and releases the VM's IP when QEMU is killed", async () => {
    await start('a', 'IPPOOL_TOKEN=secret');
    const { ip, mac, gateway, index, host: name } = JSON.parse(await api('GET', 'allocations'))[0];
    const tap = await run(`ip -json address show to ${gateway}/32 | jq -r '.[].ifname // empty'`);
    assert.deepEqual(
      (await run('tr "\\0" "\\n" < /proc/$(cat qemu.pid)/environ | grep -E "^(VM|IPPOOL)_" | sort')).split('\n'),
      [
        `VM_GATEWAY=${gateway}`,
        `VM_INDEX=${index}`,
        `VM_IP=${ip}`,
        `VM_KERNEL_IP=ip=${ip}::${gateway}:255.255.255.252:::off`,
        `VM_MAC=${mac}`,
        'VM_MTU=1500',
        'VM_PREFIX_LENGTH=30',
        `VM_TAP=${tap}`,
      ],
    );
    assert.equal(name, await run('uname -n'));
    await assertRunning('a');
    await kill('qemu');
    assert.equal(await exitCode(), 137);
    await assertNothingLeft();
  });

  it('if vm-run.sh is killed, the VM keeps its address while QEMU runs, and "vm-run.sh reap" releases it afterward', async () => {
    await start('a');
    await kill('script');
    await run('vm-run.sh reap');
    await assertRunning('a');
    await assertRefused('vm-run.sh run a -- true', 125, /a is already running on this host/);
    await kill('qemu');
    assert.match(await run('vm-run.sh reap'), /^Released 10\.200\.0\.\d+ of a$/);
    await assertNothingLeft();
  });

  it("while a daemonized QEMU is running, vm-run.sh keeps the VM's address allocated and refuses to start the same VM again", async () => {
    await run(`vm-run.sh run a -- ${DETACHED}`);
    await aMinuteLater('vm-run.sh reap');
    await assertRefused('vm-run.sh run a -- true', 125, /a is already running on this host/);
    await assertRunning('a');

    // A tap that is switched off has no carrier.
    await run(`ip link set $(ls /run/ippool-vm-run) down; vm-run.sh reap`);
    await assertRefused('vm-run.sh run a -- true', 125, /a is already running on this host/);
    await assertRunning('a');

    const before = await allocated('ip');
    await kill('qemu');
    await run(`vm-run.sh run a -- ${DETACHED}`);
    assert.deepEqual(await allocated('ip'), before);
    await kill('qemu');
    await run('vm-run.sh reap');
    await assertNothingLeft();
  });

  it('vm-run.sh keeps the address of a daemonized QEMU that opens its tap device late', async () => {
    await run(`vm-run.sh run a -- sh -c 'echo $VM_TAP > tap'; vm-run.sh reap`);
    await assertRefused('vm-run.sh run a -- true', 125, /a may still be starting/);
    await run(`VM_TAP=$(cat tap) ${DETACHED}`);
    await aMinuteLater('vm-run.sh reap');
    await assertRunning('a');
  });

  for (const [starter, reaper] of [
    ['vm-run-previous.sh', 'vm-run.sh'],
    ['vm-run.sh', 'vm-run-previous.sh'],
  ]) {
    it(`${reaper} does not start a VM that ${starter} is already running, and frees the VM's resources a minute after the VM exits`, async () => {
      // Nothing opens the tap, so only the lock protects the VM, and afterward only the line in the lock's file.
      await assertRefused(`${starter} run a -- ${reaper} run a -- true`, 125, /a is already running on this host/);
      await run(`${starter} run a -- true; ${reaper} reap`);
      await assertRefused(`${reaper} run a -- true`, 125, /a may still be starting/);
      await aMinuteLater(`${reaper} reap`);
      await assertNothingLeft();
    });
  }

  it("vm-run.sh deletes a tap device that the VM's command never opened: at once if the command failed, and otherwise after a minute", async () => {
    await run('vm-run.sh run a -- true');
    await aMinuteLater('vm-run.sh reap');
    await assertNothingLeft();
    await assertRefused('vm-run.sh run a -- vmm -no-such-flag', 1, /invalid option/);
    await assertRefused('vm-run.sh run a -- no-such-vmm', 127, /no-such-vmm/);
    await assertNothingLeft();
  });

  it('"vm-run.sh reap" does not delete a tap device that a running QEMU briefly closes and reopens', async () => {
    await run(`vm-run.sh run a -- ${DETACHED} -monitor tcp:127.0.0.1:4444,server=on,wait=off`);
    const tap = await run('ls /run/ippool-vm-run');
    const tell = (command: string, flag: string) =>
      `echo ${command} | busybox nc 127.0.0.1 4444; until ip link show ${tap} | grep -q ${flag}; do sleep 0.1; done`;
    const close = tell('netdev_del net', 'NO-CARRIER');
    const open = tell(`netdev_add ${NETDEV.replace('$VM_TAP', tap)}`, 'LOWER_UP');
    await run(close);
    for (const pause of [`${open}; ${close}`, open]) {
      write('pause', `${pause}; rm pause`);
      await run('vm-run.sh reap; test ! -e pause');
      await assertRunning('a');
    }
  });

  it("vm-run.sh names IPPOOL_CACERT if it cannot verify the server's certificate", async () => {
    await host.machine.start('ippool serve --data tls-data --port 8443 --tls-auto', 'tls.log');
    await until('curl -sf --cacert tls-data/tls/ca.pem https://127.0.0.1:8443/readyz');

    const script = 'IPPOOL_URL=https://127.0.0.1:8443 IPPOOL_SECONDS=1 vm-run.sh';
    await assertRefused(`${script} run a -- vmm`, 125, /cannot verify .* set IPPOOL_CACERT/);
    await assertRefused(`IPPOOL_CACERT=missing.pem ${script} reap`, 1, /cannot verify .* set IPPOOL_CACERT/);
  });

  it('if the service is down when a VM ends, vm-run.sh deletes the tap device, and a later cleanup releases the address', async () => {
    await start('a', 'IPPOOL_SECONDS=1');
    await host.crash();
    try {
      await run('kill $(cat script.pid)');
      assert.ok([0, 143].includes(await exitCode()), "QEMU's code, not that of the cleanup");
      assert.match(await run('cat run.log'), /no response from .*\n.*left to vm-run.sh reap/);
      assert.deepEqual(await taps(), []);
      await assertRefused('IPPOOL_SECONDS=1 vm-run.sh reap', 1, /no response from/);
    } finally {
      await host.serve(SERVE);
    }
    assert.deepEqual(await allocated(), ['a']);
    await run('vm-run.sh reap');
    await assertNothingLeft();
  });

  it('vm-run.sh refuses IPPOOL_NETWORK, unless its successor is set', async () => {
    await assertRefused('IPPOOL_NETWORK=shared vm-run.sh run a -- true', 2, /rename it to IPPOOL_VM_NETWORK/);

    const variables = 'IPPOOL_HYPERVISOR=h1 IPPOOL_VM_NETWORK=shared IPPOOL_HOST=0.0.0.0 IPPOOL_NETWORK=10.200.0.0/25';
    await start('a --bridge br0', variables); // only the network "shared" works with a bridge
    assert.deepEqual(await allocated('host'), ['h1']);
    await reboot();
    assert.equal(await run(`${variables} vm-run.sh reap 2>&1 >/dev/null`), '');
    await assertNothingLeft();
  });

  it('after a reboot, "vm-run.sh reap" releases the addresses of only the VMs that vm-run.sh started on this host', async () => {
    await api('POST', 'ip/allocate', { vm_id: 'elsewhere', host: 'h2', lifetime: 'run' });
    await api('POST', 'ip/allocate', { vm_id: 'hooked', host: await run('uname -n') });
    await start("'a+{b}' --bridge br0", 'IPPOOL_VM_NETWORK=shared');
    await reboot();
    await run('vm-run.sh reap');
    assert.deepEqual(await allocated(), ['elsewhere', 'hooked']);
  });

  it('"vm-run.sh reap" spares the VMs of another machine with the same name, and follows a VM that is taken over', async () => {
    const ids = '/sys/class/dmi/id/product_uuid /etc/machine-id';
    const asTwin = (line: string) =>
      run(
        `echo twin > twin-id; unshare --mount sh -ec 'for id in ${ids}; do [ ! -e $id ] || mount --bind twin-id $id; done; ${line}' 2>&1`,
      );
    const reapOwn = () => run('rm -f /run/ippool-vm-run/*; vm-run.sh reap 2>&1');
    const startAndVanish = (flags: string) =>
      `vm-run.sh run a ${flags} -- true; ip link delete $(ls /run/ippool-vm-run)`;
    await run('[ -e /etc/machine-id ] || [ -e /sys/class/dmi/id/product_uuid ]');

    await asTwin(startAndVanish(''));
    const [, remedy] = /another machine with the name .* run: (.*)/.exec(await reapOwn()) ?? assert.fail();
    assert.deepEqual(await allocated(), ['a']);
    await run(remedy);
    assert.deepEqual(await allocated(), []);

    await asTwin(startAndVanish(''));
    await run(startAndVanish('--take-over'));
    await asTwin('vm-run.sh reap');
    assert.deepEqual(await allocated(), ['a']);
    await reapOwn();
    await assertNothingLeft();
  });

  it("vm-run.sh --keep leaves a VM's address allocated after the VM ends and across a reboot, until the VM runs without --keep", async () => {
    await run(`vm-run.sh run a --keep -- ${BRIEF}`);
    const kept = await allocated('id');
    assert.deepEqual([kept.length, await taps()], [1, []]);
    await start('a', 'IPPOOL_RELEASE=never');
    await reboot();
    await run('vm-run.sh reap');
    await run(`vm-run.sh run a --keep -- ${DETACHED}`);
    await kill('qemu');
    await run('vm-run.sh reap');
    assert.deepEqual([await allocated('id'), await taps()], [kept, []]);
    await run(`vm-run.sh run a -- ${BRIEF}`);
    await assertNothingLeft();
  });

  it('vm-run.sh keeps a VM\'s address allocated after the VM exits if the VM has also been declared with "ippool vm set"', async () => {
    await run('ippool vm set before --network default');
    const declared = await allocated('ip');
    assert.deepEqual([await run(`vm-run.sh run before -- sh -c 'echo $VM_IP; exec "$@"' sh ${BRIEF}`)], declared);
    await start('during');
    await run('ippool vm set during --network default');
    await kill('qemu');
    await exitCode();
    await run('vm-run.sh reap');
    assert.deepEqual([await allocated(), await taps()], [['before', 'during'], []]);
  });

  it('vm-run.sh keeps the address after the VM ends if another program has also requested it for that VM', async () => {
    await start('a');
    await api('POST', 'ip/allocate', { vm_id: 'a' });
    await kill('qemu');
    await exitCode();
    assert.deepEqual([await allocated(), await taps()], [['a'], []]);
  });

  it('vm-run.sh refuses a VM ID that another host uses, unless --take-over is given', async () => {
    // h2 has its own interfaces and locks. Only its curl enters the network of the service.
    await run(
      `mkdir -p h2; printf '#!/bin/sh\\nexec nsenter -t 1 -n /usr/bin/curl "$@"\\n' > h2/curl; chmod +x h2/curl`,
    );
    const onH2 = (line: string) =>
      `IPPOOL_HYPERVISOR=h2 PATH=$PWD/h2:$PATH unshare --net --mount sh -c ${quoted(`mount -t tmpfs none /run && ${line}`)}`;
    await start('a', 'IPPOOL_HYPERVISOR=h1');
    const ips = await allocated('ip');
    await assertRefused(onH2('vm-run.sh run a -- touch started'), 125, /h1.*--take-over/);
    await run(`test ! -e started; ${onH2('vm-run.sh reap')}`);
    assert.deepEqual(await allocated('host'), ['h1']);

    await run(onH2(`vm-run.sh run a --take-over -- vmm -daemonize`));
    await kill('qemu');
    await exitCode();
    await run('IPPOOL_HYPERVISOR=h1 vm-run.sh reap');
    assert.deepEqual([await allocated('host'), await allocated('ip'), await taps()], [['h2'], ips, []]);
  });

  it('vm-run.sh treats all spellings of a UUID as one VM, as the service does', async () => {
    const uuid = '550e8400-E29B-41d4-a716-446655440000';
    await start(uuid);
    await run('vm-run.sh reap');
    assert.deepEqual(await allocated(), [uuid.toLowerCase()]);
    await assertRefused(`vm-run.sh run ${uuid.toUpperCase()} -- true`, 125, /is already running on this host/);
    await kill('qemu');
    await exitCode();
    await assertNothingLeft();
  });

  it('vm-run.sh refuses to start a VM in a pool whose addresses expire, unless the VM already has a lease there', async () => {
    await api('POST', 'networks', {
      name: 'leased',
      cidr: '10.2.0.0/24',
      subnet_length: 30,
      pools: [{ name: 'short', range: '10.2.0.0/24', ttl: 3600 }],
    });
    const line = `IPPOOL_VM_NETWORK=leased vm-run.sh run a -- ${BRIEF}`;
    await assertRefused(line, 125, /would expire while a runs/);
    await assertNothingLeft();
    await api('POST', 'allocations', { network: 'leased', vm_id: 'a' });
    await run(line);
  });

  it('vm-run.sh does not take a label named expires_at for a lease', async () => {
    await run(`vm-run.sh run a --keep -- ${BRIEF}`);
    const [id] = await allocated('id');
    await api('PATCH', `allocations/${id}`, { labels: { a: '"}', expires_at: 'never' } });
    await run(`vm-run.sh run a --keep -- ${BRIEF}`);
  });

  it('vm-run.sh does not give a new VM a released subnet until the VM that still uses the subnet has exited', async () => {
    await api('POST', 'networks', { name: 'single', cidr: '10.3.0.0/30', subnet_length: 30 });
    await run(`IPPOOL_VM_NETWORK=single vm-run.sh run a --keep -- ${DETACHED}`);
    await api('DELETE', 'vms/a');
    const line = `IPPOOL_VM_NETWORK=single vm-run.sh run b -- vmm -daemonize`;
    await assertRefused(line, 125, /10\.3\.0\.0\/30 is already in use on vm-\w+/);
    assert.deepEqual([await allocated(), await taps()], [[], ['a']]);
    await kill('qemu');
    await run(line);
    await assertRunning('b');
  });

  it('"vm-run.sh --bridge" attaches the VM\'s tap device with the bridge\'s MTU, and includes the DNS server in the ip= kernel parameter', async () => {
    const show = `sh -c 'echo $VM_KERNEL_IP; ip -brief address show $VM_TAP; ip link show $VM_TAP; exec "$@"' sh ${BRIEF}`;
    const line = `IPPOOL_VM_NETWORK=shared vm-run.sh run a --bridge br0 -- ${show}`;
    const shown = await run(line);
    assert.match(
      shown,
      /^ip=10\.1\.0\.\d+::10\.1\.0\.1:255\.255\.255\.0:::off:10\.1\.0\.53\nvm-\w+ +DOWN *\n.* mtu 1400 .* master br0 /,
    );
    await assertNothingLeft();

    // The service has no kernel parameter for a VM with two addresses.
    await api('POST', 'ip/allocate', { vm_id: 'a' });
    assert.match(await run(line), /^ip=10\.1\.0\.\d+::10\.1\.0\.1:255\.255\.255\.0:::off\n/);
  });

  it("vm-run.sh passes the network's MTU to the VM's command, and lowers it with a warning if the bridge's MTU is smaller", async () => {
    await api('POST', 'networks', { name: 'tunneled', cidr: '10.4.0.0/24', subnet_length: 30, mtu: 1400 });
    await api('POST', 'networks', { name: 'narrow', cidr: '10.4.1.0/24', mtu: 1300 });
    await api('POST', 'networks', { name: 'jumbo', cidr: '10.4.2.0/24', mtu: 9000 });
    const show = `sh -c 'echo $VM_MTU $(ip link show $VM_TAP | grep -o "mtu [0-9]*") >&2; exit 3'`;
    for (const [network, flags, output] of [
      ['tunneled', '', /^1400 mtu 1400\n$/],
      ['shared', '--bridge br0', /^1400 mtu 1400\n$/],
      ['narrow', '--bridge br0', /^1300 mtu 1400\n$/],
      ['jumbo', '--bridge br0', /warning: .* MTU 9000, .*br0.*\n1400 mtu 1400\n$/],
    ] as const) {
      await assertRefused(`IPPOOL_VM_NETWORK=${network} vm-run.sh run a ${flags} -- ${show}`, 3, output);
    }
  });

  it('vm-run.sh lets only the user given by --user open the tap', async () => {
    // Like Firecracker's jailer, this makes a device for the user, and gives up root before the VMM starts.
    write(
      'jailer',
      `mount -t tmpfs none /dev/net; mknod -m 666 /dev/net/tun c 10 200
      echo quit | setpriv --reuid 65534 --regid 65534 --clear-groups sh -c "$(cat bin/qemu-system-x86_64)" qemu ${VMM_FLAGS} -monitor stdio`,
    );
    const jailed = (flag: string) => `vm-run.sh run a ${flag} -- unshare --mount sh -e jailer`;
    await run(`${jailed('--user nobody')}; ${jailed('--user=65534')}`);
    await assertRefused(jailed('--user 12345'), 1, /Operation not permitted/);
    await assertNothingLeft();
  });

  it('vm-run.sh distinguishes a command whose path contains "=" from a VAR=value assignment before the command', async () => {
    await run(`mkdir v=1; printf '#!/bin/sh\\necho "vmm $*" >&2; exit 3\\n' > v=1/vmm; chmod +x v=1/vmm`);
    for (const path of ['./v=1/vmm', 'v=1/vmm', '"$PWD/v=1/vmm"']) {
      await assertRefused(`vm-run.sh run a -- ${path} echo X`, 3, /^vmm echo X\n$/);
    }
    await assertRefused('vm-run.sh run a -- ./v=2/vmm echo X', 127, /v=2\/vmm/);
    await assertRefused("vm-run.sh run a -- CODE=4 sh -c 'exit $CODE'", 4, /^$/);
  });

  it('vm-run.sh refuses an address that a running VM still uses, if both ippool and the host have lost their record of it', async () => {
    const serveIn = async (folder: string) => {
      await host.crash();
      await run(`mkdir -p ${folder}; rm ippool.log`);
      await host.serve(`env -C ${folder} ippool serve --data ippool-data`);
      await until('grep "ready on" ippool.log');
      return run('cat ippool.log');
    };
    const forgetful = 'IPPOOL_RUN_DIR=$(mktemp -d -p .) vm-run.sh';
    try {
      await serveIn('first');
      await run(`${forgetful} run a --bridge br0 -- ${DETACHED}`);
      assert.match(await serveIn('second'), /created a new data folder at \/\S+\/second\/ippool-data/);
      const line = `${forgetful} run b --bridge br0 -- ${BRIEF}`;
      await assertRefused(line, 125, /172\.16\.0\.2 is already in use on vm-\w+ by the VM a,.*data folder/);
      assert.deepEqual([await allocated(), await taps()], [[], ['a']]);
      await run('ip link add br1 up type bridge');
      await assertRefused(`${forgetful} run b --bridge br1 -- sh -c 'echo $VM_IP >&2; exit 3'`, 3, /^172\.16\.0\.2\n$/);

      // Both remedies work.
      assert.doesNotMatch(await serveIn('first'), /new data folder/);
      await run(line);
      await serveIn('second');
      await kill('qemu');
      await run(line);
      assert.deepEqual(await taps(), []);
    } finally {
      // This comes before the reap of afterEach, whose note would otherwise report a loss to the other tests' service.
      await host.crash();
      await host.serve(SERVE);
    }
  });

  it("vm-run.sh refuses a VM subnet that contains the host's own address or next hop, and warns of other overlaps", async (t) => {
    // The service runs on this host too, and would skip the host's addresses in the default VRF.
    const vrf = 'lab';
    await api('POST', 'networks', { name: 'lan', vrf, cidr: '172.16.0.0/24', subnet_length: 30, strategy: 'lowest' });
    await run('ip link add lan0 up type bridge');
    t.after(() => run('ip link delete lan0'));
    const line = 'IPPOOL_VM_NETWORK=lan vm-run.sh run a -- false';
    const lan = 'ip address add 172.16.5.10/16 dev lan0';
    for (const [setup, message] of [
      ['ip address add 172.16.0.2/16 dev lan0', /172\.16\.0\.2, which is this host's address on lan0/],
      ['ip address add 192.0.2.1 peer 172.16.0.3 dev lan0', /172\.16\.0\.3, which is the peer on lan0/],
      [
        `${lan}; ip route add default table 7 nexthop via 172.16.0.2 nexthop via 172.16.9.9`,
        /0\.2, which is a next hop on lan0/,
      ],
      [`${lan}; ip route add default via 172.16.0.1`, /172\.16\.0\.1, which is a next hop on lan0/],
    ] as const) {
      await run(`ip address flush dev lan0; ${setup}`);
      await assertRefused(line, 125, message);
      await assertNothingLeft();
    }
    await run('ippool network update lan --exclude 172.16.0.0/30');
    await assertRefused(line, 1, /^ippool: warning: 172\.16\.0\.4\/30 overlaps 172\.16\.5\.10\/16 on lan0.*\n$/);
    await assertRefused('vm-run.sh run a -- false', 1, /^$/);

    await api('POST', 'networks', { name: 'bridged', vrf, cidr: '172.16.5.8/29', gateway: '172.16.5.9' });
    await assertRefused(
      'IPPOOL_VM_NETWORK=bridged vm-run.sh run a --bridge lan0 -- true',
      125,
      /172\.16\.5\.10 is this host's address on lan0/,
    );
    await run('ip route add 192.0.2.0/24 via 172.16.5.11');
    await assertRefused(
      'IPPOOL_VM_NETWORK=bridged vm-run.sh run b --bridge lan0 -- true',
      125,
      /172\.16\.5\.11 is a next hop on lan0/,
    );
  });

  it('vm-run.sh restarts a router VM on its last address, and gives that next hop to no other VM', async (t) => {
    await api('POST', 'networks', { name: 'edge', cidr: '172.17.0.0/29', gateway: '172.17.0.1', strategy: 'lowest' });
    await run('ip link add edge0 up type bridge; ip address add 172.17.0.1/29 dev edge0');
    t.after(() => run('ip link delete edge0'));
    const line = (id: string) => `IPPOOL_VM_NETWORK=edge vm-run.sh run ${id} --bridge edge0 -- ${BRIEF}`;
    // The note of the router's address is from the previous release.
    await run(`${line('router').replace('vm-run', 'vm-run-previous')}; ip route add 192.0.2.0/24 via 172.17.0.2`);
    await run(line('router'));
    // A refused start must not make the address the last one of that VM.
    for (let attempt = 0; attempt < 2; attempt++) await assertRefused(line('a'), 125, /172\.17\.0\.2 is a next hop/);
    // The response to the first attempt is lost, so the second finds an existing allocation.
    const curl = await run('mkdir lossy; command -v curl');
    write(
      'lossy/curl',
      `#!/bin/sh\ncase $* in */start) cat <&3 > body; ${curl} "$@" 3< body > /dev/null; exec 3< body ;; esac\nexec ${curl} "$@"\n`,
    );
    await assertRefused(`chmod +x lossy/curl; PATH=$PWD/lossy:$PATH ${line('a')}`, 125, /172\.17\.0\.2 is a next hop/);
    // A reboot empties /run.
    await run(`rm -r /run/ippool-vm-run; ${line('router')}`);
    await assertNothingLeft();
    // The VM has crashed with its allocation, on a host that has no note of it.
    await start('router --bridge edge0', 'IPPOOL_VM_NETWORK=edge');
    await reboot();
    await run(`rm /var/lib/ippool-vm-run/edge0-*; ${line('router')}`);
  });

  it('vm-run.sh prints a warning that the service sends only in a header', async () => {
    await run('ippool network add 10.33.0.0/24 --name seen --gateway first');
    await run(`echo 52:54:00:00:01:50 10.33.0.50 > ethers; ippool import ethers`);
    const line = 'IPPOOL_VM_NETWORK=seen IPPOOL_MAC=52:54:00:00:01:50 vm-run.sh run a --bridge br0 -- false';
    await assertRefused(line, 1, /^ippool: warning: .*10\.33\.0\.50.*\n$/);
    await run('ippool release 10.33.0.50');
  });

  it('vm-run.sh prints a warning with quotes without backslashes', async () => {
    await api('POST', 'networks', { name: 'back', cidr: '10.34.0.0/24', gateway: 'first', unique_mac: true });
    const nics = [
      { name: 'eth0', networks: ['shared'], primary: true },
      { name: 'eth1', networks: ['back'], mac: '52:54:00:00:00:09' },
    ];
    await api('PUT', 'vms/a', { nics });
    await assertRefused('IPPOOL_VM_NETWORK=shared vm-run.sh run a --bridge br0 -- false', 1, /serve NIC "eth0": /);
  });

  for (const shell of ['sh', 'bash', 'bash --posix']) {
    it(`vm-run.sh changes only its documented variables under ${shell}`, async () => {
      const names = new Set(readFileSync(VM_RUN, 'utf8').match(/\b[a-z_]+(?==)/g));
      const given = Object.fromEntries([...names].map((name) => [name, `${name}'s "$own"\nvalue`]));
      const variables = Object.entries(given).map(([name, value]) => quoted(`${name}=${value}`));
      const others = 'SHELLOPTS=braceexpand VM_IP=stale IPPOOL_TOKEN=secret';
      const command = `sh -c 'jq -n env; exit 1'`;
      const line = `env ${variables.join(' ')} ${others} ${shell} ${quoted(VM_RUN)} run a -- ${command}`;
      const { stdout, stderr } = await host.machine.run(line);
      assert.equal(stderr, '');
      const got = JSON.parse(stdout);
      assert.deepEqual(Object.fromEntries([...names].map((name) => [name, got[name]])), given);
      assert.match(got.VM_IP, /^10\.200\./);
      assert.doesNotMatch(stdout, /secret/);
    });
  }

  for (const [script, words] of [
    ['vm-run.sh', 'reap'],
    ['vm-run.sh', 'run a -- false'],
    ['vm-hook.sh', 'destroy a'],
  ] as const) {
    it(`${script} ${words} warns if IPPOOL_SERVER is set instead of IPPOOL_URL, or if a host named localhost uses a remote service`, async () => {
      const warningsWith = async (variables: string) => {
        const line = `hostname localhost.localdomain; ${variables} ${quoted(join(dirname(VM_RUN), script))} ${words}`;
        return (await host.machine.run(`unshare --uts sh -c ${quoted(line)}`)).stderr;
      };
      assert.equal(await warningsWith(''), '');
      assert.match(
        await warningsWith(`IPPOOL_SERVER=${REMOTE}`),
        /^ippool: warning: .*IPPOOL_SERVER.*:8080: set IPPOOL_URL.*\n$/,
      );
      assert.match(
        await warningsWith(`IPPOOL_URL=${REMOTE}`),
        /^ippool: warning: .*localhost\.localdomain.*set IPPOOL_HYPERVISOR.*\n$/,
      );
      assert.equal(await warningsWith(`IPPOOL_SERVER=${REMOTE} IPPOOL_URL=${REMOTE} IPPOOL_HYPERVISOR=h1`), '');
    });
  }

  for (const shell of ['sh', 'bash']) {
    it(`vm-run.sh passes on input, signals, and the exit code under ${shell}`, async () => {
      const script = `${shell} ${quoted(VM_RUN)} run a --`;
      await assertRefused(`echo 7 | ${script} sh -c 'read -r code; exit $code'`, 7, /^$/);
      for (const signal of ['HUP', 'INT', 'QUIT', 'TERM', 'USR1']) {
        const command = `trap 'echo got ${signal} >&2; exit 3' ${signal}; kill -s ${signal} $PPID; while sleep 0.1; do :; done`;
        await assertRefused(`${script} sh -c ${quoted(command)}`, 3, new RegExp(`^got ${signal}\n$`));
      }
      await assertNothingLeft();
    });
  }

  it('for invalid arguments and other failures, vm-run.sh prints the cause, and leaves no allocation or tap device behind', async () => {
    for (const [line, code, message] of [
      ['vm-run.sh', 2, /usage/],
      ['vm-run.sh run -- true', 2, /ID of the VM is missing/],
      ['vm-run.sh run a', 2, /command is missing/],
      ['vm-run.sh run a true', 2, /write -- before/],
      ['vm-run.sh run a --kep -- true', 2, /unknown option --kep/],
      ['vm-run.sh run a --bridge -- true', 2, /--bridge needs/],
      ["vm-run.sh run 'a\"b' -- true", 2, /"a"b" is invalid/],
      ['IPPOOL_VM_NETWORK=a,b vm-run.sh run a -- true', 2, /only one network/],
      ["IPPOOL_HYPERVISOR='a b' vm-run.sh reap", 2, /set IPPOOL_HYPERVISOR/],
      ['IPPOOL_NIC=eth1 vm-run.sh run a -- true', 2, /IPPOOL_NIC/],
      [`busybox sh ${quoted(VM_RUN)} reap`, 1, /install iproute2/], // that shell prefers its own ip
      ['vm-run.sh run a --user -- true', 2, /--user needs/],
      ["vm-run.sh run a --user 'no one' -- true", 125, /"no one" does not exist/],
      ['vm-run.sh run stats -- true', 125, /VM_ID is invalid/],
      ['vm-run.sh run a --bridge lo -- true', 125, /lo is not a Linux bridge/],
      ['vm-run.sh run a --bridge br0 -- true', 125, /omit --bridge/],
      ['IPPOOL_VM_NETWORK=shared vm-run.sh run a --keep -- true', 125, /add --bridge/],
      ["IPPOOL_VM_NETWORK='no\"ne' vm-run.sh run a -- true", 125, /no"ne/],
      ['IPPOOL_MAC=none vm-run.sh run a -- true', 125, /IPPOOL_MAC is invalid: "none" is/],
    ] as const) {
      await assertRefused(line, code, message);
    }
    await assertNothingLeft();
  });

  it('vm-run.sh retries until IPPOOL_SECONDS have passed, however many attempts that takes', async () => {
    write(
      'loading.cjs',
      `let attempts = 0;
      require('node:http').createServer((request, response) => {
        if (request.url !== '/readyz' && ++attempts <= 11) response.writeHead(503, { 'Retry-After': '1' });
        response.end(request.method === 'POST' && attempts > 11 ? 'ippool ok' : '');
      }).listen(8082);`,
    );
    await host.machine.start('node loading.cjs', 'loading.log');
    await until('curl -sf http://127.0.0.1:8082/readyz');
    await run('IPPOOL_URL=http://127.0.0.1:8082 IPPOOL_SECONDS=600 vm-run.sh reap');
  });

  it('vm-run.sh says to check the URL and the version of a service that lacks its routes', async () => {
    const variables = `IPPOOL_URL=${API} IPPOOL_RUN_DIR=other`;
    await assertRefused(`${variables} vm-run.sh run a -- true`, 125, /check IPPOOL_URL, and upgrade the service/);
    await assertRefused(`${variables} vm-run.sh reap`, 1, /check IPPOOL_URL, and upgrade the service/);
    await assertNothingLeft();
  });

  it('no address is shared or leaked when vm-run.sh runs 60 VMs, 10 at a time, while "vm-run.sh reap" runs in a loop', async () => {
    write(
      'job',
      `mkdir "used/$VM_IP"
      ${BRIEF}
      curl -sf ${API}/ip/$1 | grep -qF "\\"ip\\":\\"$VM_IP\\""
      ip address show dev "$VM_TAP" | grep -qF "inet $VM_GATEWAY/30"
      rmdir "used/$VM_IP"`,
    );
    write(
      'jobs',
      `mkdir used
      (until [ -e done ]; do vm-run.sh reap; sleep 0.5; done) > /dev/null &
      seq 60 | xargs -P 10 -I @ sh -c 'vm-run.sh run vm@ -- sh -e job vm@; echo $? >> codes'
      touch done; wait $!; echo $? >> codes`,
    );
    await host.machine.start('sh -e jobs', 'jobs.log');
    // In small steps, because each wait has a time limit.
    for (let count = 1; count <= 61; count += 5) await until(`[ $(wc -l < codes) -ge ${count} ]`);
    assert.deepEqual([await run('sort -u codes'), await run('cat jobs.log')], ['0', '']);
    await assertNothingLeft();
  });
});
