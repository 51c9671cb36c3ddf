import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { hostFixture } from '../compatibility/hosts/fixtures.ts';
import { Host } from '../features/hypervisors/dnsmasq/host.ts';
import { installQemu, missingQemu } from '../features/hypervisors/dnsmasq/qemu.ts';
import { pageText, shellBlocks, unwrappedText } from '../support/page.ts';
import { KERNEL_FLAGS } from '../support/programs/guest.ts';
import { Machine, missingMachine, quoted } from '../support/programs/machine.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram, missingTools } from '../support/programs/tools.ts';
import { scriptOf } from './guide-script.ts';
import { copyShellExample } from './shell-example.ts';
import { followOn } from './terminal.ts';

const PAGE = 'docs/start/sidecar.md';
const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const MAIN = `node --import ${quoted(import.meta.resolve('tsx'))} main.ts`;
/** Like Docker's proxy while the container starts, it resets the first connection. */
const PUBLISHED_PORT = `
  let count = 0;
  net.createServer((socket) => {
    if (count++ === 0) socket.once('data', () => socket.resetAndDestroy());
    else stream.pipeline(socket, net.connect(8081, '127.0.0.1'), socket, () => {});
  }).listen(8080, '127.0.0.1');`;

/** A host with the guide's bridge and scripts. Its guests stay paused, unless `qemuFlags` is empty. */
async function makeHost(t: TestContext, qemuFlags = '-S'): Promise<Host> {
  const host = await Host.make(['iptables']);
  t.after(() => host.machine.stop());
  await installQemu(host, qemuFlags);
  copyShellExample(host.machine.folder);
  return host;
}

/** Lets the TypeScript example in a folder import ippool. */
function linkPackage(folder: string): void {
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/ippool'));
}

async function addBridge(host: Host): Promise<void> {
  await host.run(shellBlocks(PAGE, '## 2. Create a bridge')[0].join('\n'));
}

/** Runs lines of shell, which must fail, and resolves with their standard error. */
async function failure(host: Host, lines: string): Promise<string> {
  const { code, stdout, stderr } = await host.machine.run(lines);
  assert.notEqual(code, 0, stdout + stderr);
  return stderr;
}

/** Returns a line with the ID, address, MAC, and host of each allocation. */
const poolOf = (host: Host) =>
  host.run(`curl -sS localhost:8080/api/v1/allocations | jq -r '.[] | [.vm_id, .ip, .mac, .host] | join(" ")' | sort`);

/** Waits for the end of the process: QEMU removes its tap device some time before it exits. */
async function stopVm(host: Host, vm: string): Promise<void> {
  const pid = Number(await host.run(`cat vms/${vm}/pid`));
  await host.run(`kill ${pid}`);
  await host.machine.until(`! grep -qs qemu /proc/${pid}/cmdline`);
}

async function loseData(host: Host, flags = ''): Promise<void> {
  await host.crash();
  await host.run('rm -r ippool-data');
  await host.serve(`ippool serve ${flags}`);
}

/** Serves with TLS, and returns shell that exports a token as the production checklist creates it. */
async function serveForProduction(host: Host): Promise<string> {
  const [create] = /ippool token create hv-1 .*--quiet/.exec(pageText('docs/operate/production.md'))!;
  const url = 'https://127.0.0.1:8443';
  const ca = join(host.machine.folder, 'production/tls/ca.pem');
  await host.machine.start('ippool serve --data production --port 8443 --tls-auto', 'production.log');
  await host.machine.until(`curl -sf --cacert ${ca} ${url}/readyz`);

  const settings = `export IPPOOL_URL=${url} IPPOOL_SERVER=${url} IPPOOL_CACERT=${ca} NODE_EXTRA_CA_CERTS=${ca}`;
  const token = await host.run(`${settings}; ippool token create admin --role admin --quiet > admin.token
    IPPOOL_TOKEN=$(cat admin.token) ${create}`);
  return `${settings} IPPOOL_HYPERVISOR=hv-1 IPPOOL_TOKEN=${token.trim()}`;
}

const skip = missingQemu() || missingTools({ iptables: 'iptables', jq: 'jq' }) || missingProgram(previousRelease);

describe(PAGE, { skip }, () => {
  it('the sidecar guide boots a QEMU guest with its address, releases it, and cleans up after a crash', async (t) => {
    const host = await makeHost(t, '');
    await host.serve('ippool serve');
    await followOn(host.machine, scriptOf(PAGE));
    assert.equal(await poolOf(host), '');

    // Two of the script's four VMs have leaked, and two have no readable response. `other` has the host name that the hooks send.
    await host.run(`for vm in db1 db2 db3 db4; do ippool allocate --vm $vm --host $(cat vms/.host); done
      ippool allocate --vm other --host $(uname -n)
      mkdir vms/db1 vms/db2 vms/lost+found; touch vms/notes.txt; echo '{"vm_id":' > vms/db2/allocation.json`);
    assert.equal(await host.run('./clean-up.sh 2>&1; ./clean-up.sh 2>&1'), '');
    await host.crash();
    await host.serve('ippool serve');
    await host.run("sed -i 's/complete: true/&, grace_seconds: 0/' common.sh");
    assert.match(await host.run('./clean-up.sh'), /^Released \S+ of db3\nReleased \S+ of db4\n$/);

    assert.match(
      await failure(host, 'mv vms unmounted; mkdir vms; IPPOOL_HYPERVISOR=$(cat unmounted/.host) ./clean-up.sh'),
      /vms\/\.host is missing/,
    );
    const marked = "ippool list --json | jq -r '.[] | .vm_id + .missing_since' | sort";
    assert.equal(await host.run(marked), 'db1\ndb2\nother\n');
    await host.run('mv unmounted/.host unmounted/lost+found vms; ./clean-up.sh; ./clean-up.sh');
    assert.equal(await host.run(marked), 'other\n');
  });

  it('on a full pool, start-vm.sh fails after one attempt, and names a remedy that works, as does clean-up.sh after a loss of data', async (t) => {
    const host = await makeHost(t);
    await addBridge(host);
    await host.serve('ippool serve --network 172.16.0.0/30 --gateway 172.16.0.1');
    await host.run('ippool allocate --vm first');

    const stderr = await failure(host, 'sh -x start-vm.sh web1');
    assert.equal(stderr.match(/request POST ip\/allocate/g)?.length, 1, stderr);
    await failure(host, 'test -e vms/web1');
    const [, remedy] = /^The pool is full\..*: (ippool .*)$/m.exec(stderr) ?? assert.fail(stderr);
    await host.run(`${remedy.replace('CIDR', '172.16.0.0/24')}; ./start-vm.sh web1`);

    await loseData(host, '--network 172.16.0.0/30 --gateway 172.16.0.1');
    const problem = await failure(host, './clean-up.sh');
    const [advice] = /ippool network [^,"`]*/.exec(problem) ?? assert.fail(problem);
    assert.match(await host.run(`${advice}; ./clean-up.sh`), /Restored \S+ of web1/);
  });

  it('the scripts work despite connection resets, an http_proxy variable, another working folder, and a killed VM', async (t) => {
    const host = await makeHost(t);
    await addBridge(host);
    await host.machine.start(`ippool serve --port 8081`, 'ippool.log');
    await host.machine.until('curl -sf localhost:8081/readyz');
    await host.machine.start(`node -e ${quoted(PUBLISHED_PORT)}`, 'port.log');
    await host.machine.until('ss -ltn | grep :8080');
    await host.run('http_proxy=http://127.0.0.1:9 ./start-vm.sh web1');

    assert.match(await failure(host, './start-vm.sh "web 2"'), /vm_id is invalid/);
    assert.match(await failure(host, './start-vm.sh web1'), /already running/);
    assert.match(await failure(host, './delete-vm.sh ""'), /not the ID of a VM/);
    assert.match(await failure(host, './delete-vm.sh web2'), /no VM web2/);

    await host.run('mkdir other; cd other; ../start-vm.sh "{web3}"; ../clean-up.sh');
    assert.equal(
      await host.run('ls vms | sort; curl -sS "localhost:8080/api/v1/allocations?missing=true"'),
      'web1\n{web3}\n[]',
    );

    // From here on, the server requires a token.
    const [token] = /ipp_\S+/.exec(
      await host.run('ippool token create admin --role admin --server http://127.0.0.1:8081'),
    )!;
    assert.match(await failure(host, './clean-up.sh'), /token/);
    await host.run(`export IPPOOL_TOKEN=${token} IPPOOL_URL=http://127.0.0.1:8081/
      kill -9 $(cat vms/web1/pid); ./delete-vm.sh web1; ./delete-vm.sh "{web3}"
      [ "$(curl -sS --oauth2-bearer $IPPOOL_TOKEN localhost:8081/api/v1/allocations)" = '[]' ]`);
  });

  it("the scripts work with the production checklist's token, and a token that may send no list stops no start", async (t) => {
    const host = await makeHost(t);
    await addBridge(host);
    const settings = await serveForProduction(host);
    const run = (lines: string) => host.run(`exec 2>&1; ${settings}; ${lines}`);
    assert.match(
      await run('./start-vm.sh web1; ./clean-up.sh; ./delete-vm.sh web1'),
      /^Started web1 .*\nDeleted web1\n$/,
    );
    assert.match(await run('IPPOOL_HYPERVISOR=hv-2 ./clean-up.sh'), /IPPOOL_HYPERVISOR is ignored, .* hv-1/);

    const plain = 'IPPOOL_TOKEN=$(cat admin.token) ippool token create plain --role allocator --quiet';
    assert.match(await run(`IPPOOL_TOKEN=$(${plain}) ./start-vm.sh web2`), /did not accept the list.*\nStarted web2/);

    const unmounted = `${settings}; mv vms unmounted; ./start-vm.sh web3`;
    const [remedy] = /echo .*/.exec(await failure(host, unmounted))!;
    assert.match(await failure(host, `${settings}; ./clean-up.sh`), /vms\/\.host is missing/);
    assert.match(await run(`${remedy}; ./start-vm.sh web3`), /^Started web3/);
  });

  it('a copy of the scripts refuses a VM of another host until it takes it over, a renamed host keeps its VMs, and a VM on both hosts is reported', async (t) => {
    const host = await makeHost(t);
    await addBridge(host);
    await host.serve('ippool serve');
    await host.run('mkdir hv2; cp *.sh vmlinuz initrd.cpio hv2; ./start-vm.sh web1');
    const before = await poolOf(host);
    assert.match(await failure(host, 'hv2/start-vm.sh web1'), /web1 runs on host .*--take-over/);

    await stopVm(host, 'web1');
    host.install('uname', `sh -c '[ "$1" != -n ] || exec echo new-container; exec /usr/bin/uname "$@"' uname`);
    await host.run('./start-vm.sh web1');
    assert.equal(await poolOf(host), before);

    await stopVm(host, 'web1');
    assert.match(await host.run('hv2/start-vm.sh web1 --take-over; ./delete-vm.sh web1'), /keeps its address/);
    assert.equal(await poolOf(host), before.replace(/\S+\n/, await host.run('cat hv2/vms/.host')));
    const lists = 'for round in 1 2; do ./clean-up.sh; hv2/clean-up.sh; done';
    await host.run(lists);

    // This time, the guest still runs on the other host. Both hosts share a kernel, so their taps need different names.
    await host.run("sed -i 's/^tap=tap/tap=two/' start-vm.sh; ./start-vm.sh web1 --take-over");
    assert.match(await failure(host, `set -e; ${lists}`), /^(?=.*web1).*172\.16\.0\.2/m);
  });

  it('after a loss of data, clean-up.sh brings the addresses back, and fails for as long as two VMs share one', async (t) => {
    const host = await makeHost(t);
    await addBridge(host);
    await host.serve('ippool serve');
    await host.run('for vm in web1 web2 web3; do ./start-vm.sh $vm; done');
    await stopVm(host, 'web3');
    const before = await poolOf(host);

    await loseData(host);
    assert.match(await host.run('./clean-up.sh'), /^(?:Restored \S+ of web\d\n){3}$/);
    assert.equal(await poolOf(host), before);

    await loseData(host);
    await host.run('ippool allocate --vm early');
    assert.match(await failure(host, './clean-up.sh'), /^(?=.*web1)(?=.*early).*172\.16\.0\.2/);
    assert.match(await failure(host, './clean-up.sh'), /stop web1, and start it/);
    await stopVm(host, 'web1');
    assert.match(await host.run('ippool resume; ./start-vm.sh web1; ./clean-up.sh'), /ip=172\.16\.0\.\d{2,3}:/);

    await host.crash();
    await host.serve('ippool serve --data other-data --network 10.9.0.0/24');
    assert.match(await failure(host, './clean-up.sh'), /^Cannot restore 172\.16\.0\.\d{2,3} of web1: /m);
  });

  it('start-vm.sh first brings back what a loss of data or a wrong release has taken from a running VM', async (t) => {
    const host = await makeHost(t);
    await addBridge(host);
    await host.serve('ippool serve');
    await host.run('./start-vm.sh web1');

    // The first allocation waits until the data is lost, and then fails, so only a repeated list can help.
    const once = 'if mkdir waiting 2>/dev/null; then until [ -e resume ]; do sleep 0.1; done; exit 7; fi';
    host.install('curl', `sh -c 'case $* in */allocate) ${once} ;; esac; exec /usr/bin/curl "$@"' curl`);
    const started = host.run('./start-vm.sh web2');
    await host.machine.until('test -e waiting');
    await loseData(host);
    await host.run('touch resume');
    assert.match(await started, /^Started web2 with ip=172\.16\.0\.\d{2,3}:/);

    await stopVm(host, 'web2');
    await host.run('ippool release --vm web1; ippool release --vm web2');
    assert.match(await host.run('./start-vm.sh web3 2>&1'), /^Restored 172\.16\.0\.2 of web1\nStarted web3/);

    // A release fails, and the VM starts again before the retry.
    host.install('curl', `sh -c 'case $* in *DELETE*) ${once} ;; esac; exec /usr/bin/curl "$@"' curl`);
    await host.run('rm -r waiting resume');
    const deleted = host.run('./delete-vm.sh web1');
    await host.machine.until('test -e waiting');
    await host.run('./start-vm.sh web1; touch resume');
    await deleted;
    assert.match(await poolOf(host), /^web1 172\.16\.0\.2 /);
  });

  it('start-vm.sh boots no VM on the address of a running guest, even if a restore has given it that address', async (t) => {
    const host = await makeHost(t);
    await addBridge(host);
    await host.serve('ippool serve');
    await host.run('./start-vm.sh new');
    await loseData(host);
    await host.run('ippool allocate --vm old --host $(cat vms/.host)');

    const stderr = await failure(host, './start-vm.sh old');
    const [remedy] = /ippool release [\d.]+/.exec(stderr) ?? assert.fail(stderr);
    const started = await host.run(`${remedy}; ./start-vm.sh old`);
    const [, ip] = /Started old with ip=(172\.16\.0\.\d{2,3}):/.exec(started) ?? assert.fail(started);

    // ippool refuses this list, because its only known VM is recorded for another host. Its findings still count.
    await loseData(host);
    await host.run(`ippool allocate --vm older --host $(cat vms/.host); ippool allocate --vm old --ip ${ip} --host hv2
      mkdir vms/far; echo '{"vm_id":"far","ip":"10.9.0.2","network":"10.9.0.0/24"}' > vms/far/allocation.json`);
    assert.match(await failure(host, './clean-up.sh'), /^(?=.*All listed VMs).*ippool network add 10\.9\.0\.0/s);
    assert.match(await failure(host, './start-vm.sh older'), /Cannot start older/);
  });

  it("the recovery page's line for a single VM records its MAC, and lets its host's list release it", async (t) => {
    const host = await makeHost(t);
    await host.serve('ippool serve');
    await host.run(/ippool allocate .*(?= --db DATA)/.exec(unwrappedText('docs/operate/recovery.md'))[0]);
    assert.equal(await poolOf(host), 'vm-4711 172.16.0.7 52:54:00:12:34:56 hv1\n');
    await host.run(`mkdir vms; echo hv1 > vms/.host; sed -i 's/complete: true/&, grace_seconds: 0/' common.sh
      ./clean-up.sh; ./clean-up.sh`);
    assert.equal(await poolOf(host), '');
  });
});

describe('examples/typescript under QEMU', { skip }, () => {
  it('the orchestrator boots a guest with its address, brings the address back after a loss of data, and releases it', async (t) => {
    const host = await makeHost(t, '');
    const { folder } = host.machine;
    await addBridge(host);
    cpSync(join(ROOT, 'examples/typescript'), folder, { recursive: true });
    writeFileSync(join(folder, 'vmm.ts'), pageText('examples/typescript/vmm.ts').replace('quiet', KERNEL_FLAGS));
    linkPackage(folder);
    await host.serve('ippool serve');

    const id = (await host.run(`${MAIN} create`)).trim();
    await host.machine.until('ping -c 1 -W 2 172.16.0.2');
    assert.match(await failure(host, `${MAIN} start ${id}`), /already running/);
    const before = await poolOf(host);

    assert.match(await host.run(`ippool release --vm ${id}; ${MAIN} clean-up`), /Restored 172\.16\.0\.2/);

    await loseData(host);
    await host.machine.start(`${MAIN} watch`, 'watch.log');
    await host.machine.until(`grep 'Restored 172.16.0.2 of ${id}' watch.log`);
    assert.equal(await poolOf(host), before);

    await host.run(`${MAIN} destroy ${id}; ! ip link | grep tap02`);
    assert.equal((await poolOf(host)) + (await host.run('ls vms')), '');

    // A second copy has the production checklist's token.
    const inCopy = `${await serveForProduction(host)}; cd hv-1`;
    await host.run('mkdir hv-1; cp *.ts vmlinuz initrd.cpio hv-1');
    assert.match(await failure(host, `${inCopy}; ${MAIN} clean-up`), /\.host is missing/);
    assert.equal(await host.run(`exec 2>&1; ${inCopy}; ${MAIN} start web1; ${MAIN} destroy web1`), '');
    assert.match(await failure(host, `${inCopy}; NODE_EXTRA_CA_CERTS= ${MAIN} clean-up`), /set NODE_EXTRA_CA_CERTS/);
  });
});

describe('the files that the examples save', { skip }, () => {
  for (const [example, start, cleanUp] of [
    ['shell', './start-vm.sh web1', './clean-up.sh'],
    ['typescript', `${MAIN} start web1`, `${MAIN} clean-up`],
  ]) {
    it(`examples/${example} brings back an address that its copy from the previous release has saved`, async (t) => {
      const host = await makeHost(t);
      const { folder } = host.machine;
      await addBridge(host);
      linkPackage(folder);
      await host.serve('ippool serve');
      cpSync(previousRelease(`examples/${example}`), folder, { recursive: true });
      await host.run(start);
      const before = await poolOf(host);

      cpSync(join(ROOT, 'examples', example), folder, { recursive: true });
      await loseData(host);
      assert.match(await host.run(cleanUp), /Restored 172\.16\.0\.2 of web1/);
      assert.equal(await poolOf(host), before);
    });

    it(`examples/${example} brings back an address that its copy from 1.2.0 has saved`, async (t) => {
      const host = await makeHost(t);
      const { folder } = host.machine;
      linkPackage(folder);
      cpSync(join(ROOT, 'examples', example), folder, { recursive: true });
      cpSync(hostFixture('1.2.0', `examples/${example}`), join(folder, 'vms'), { recursive: true });
      await host.serve('ippool serve');

      assert.match(await host.run(cleanUp), /Restored 172\.16\.0\.2 of web1/);
      assert.equal(await poolOf(host), 'web1 172.16.0.2 02:69:ac:10:00:02 hv1\n');
    });
  }
});

describe('each bridge that the manual creates', { skip: missingMachine() }, () => {
  it("each bridge that the manual's commands create has a random MAC that does not change when a port is added", async (t) => {
    const machine = await Machine.make();
    t.after(() => machine.stop());
    const commands = readdirSync('docs', { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.md'))
      .flatMap((name) => unwrappedText(`docs/${name}`).match(/ip link add .*type bridge.*/g) ?? []);
    const macs = new Set();
    for (const command of commands) {
      const { stdout, stderr } = await machine.run(`set -e; ${command}
        mac() { ip -json link show br0 | jq -r '.[0].address'; }
        mac; ip link add port address 02:00:00:00:00:01 master br0 type veth; mac; ip link delete port; ip link delete br0`);
      assert.match(stdout, /^(\S+)\n\1\n$/, command + stderr);
      macs.add(stdout);
    }
    assert.ok(commands.length > 1);
    assert.equal(macs.size, commands.length);
  });
});
