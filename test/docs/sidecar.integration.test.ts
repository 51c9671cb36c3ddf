import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { Host } from '../features/hypervisors/dnsmasq/host.ts';
import { installQemu, missingQemu } from '../features/hypervisors/dnsmasq/qemu.ts';
import { unwrappedText } from '../support/page.ts';
import { KERNEL_FLAGS } from '../support/programs/guest.ts';
import { Machine, missingMachine, quoted } from '../support/programs/machine.ts';
import { missingTools } from '../support/programs/tools.ts';
import { scriptOf } from './guide-script.ts';
import { followOn } from './terminal.ts';

const PAGE = 'docs/start/sidecar.md';
/** Like Docker's proxy while the container starts, it resets the first connection. */
const PUBLISHED_PORT = `
  let count = 0;
  net.createServer((socket) => {
    if (count++ === 0) socket.once('data', () => socket.resetAndDestroy());
    else stream.pipeline(socket, net.connect(8081, '127.0.0.1'), socket, () => {});
  }).listen(8080, '127.0.0.1');`;

function stepsFrom(first: string, count: number) {
  const steps = scriptOf(PAGE);
  return steps
    .slice(steps.findIndex((step) => ('name' in step ? step.name : step.text).startsWith(first)))
    .slice(0, count);
}

describe(PAGE, { skip: missingQemu() || missingTools({ iptables: 'iptables', jq: 'jq' }) }, () => {
  it('the sidecar guide boots a QEMU guest with its address, releases it, and cleans up after a crash', async (t) => {
    const host = await Host.make(['iptables']);
    t.after(() => host.machine.stop());
    await installQemu(host);
    const [serve = ''] = /^ippool serve .*/m.exec(unwrappedText(PAGE)) ?? [];
    await host.serve(serve);

    // An emulated guest needs these flags to boot reliably on a busy machine.
    const script = scriptOf(PAGE).map((step) =>
      'name' in step ? { ...step, content: step.content.replace('quiet', KERNEL_FLAGS) } : step,
    );
    await followOn(host.machine, script);

    // Two of the script's three VMs have leaked. `other` has the host name that vm-run.sh and the hooks send.
    await host.run(`for vm in db1 db2 db3; do ippool allocate --vm $vm --host script-$(uname -n); done
      ippool allocate --vm other --host $(uname -n)
      mkdir vms/db1`);
    assert.match(await host.run('sh clean-up.sh && sh clean-up.sh'), /^(?:\{.*?"checked":3,.*?"released":0,.*?\}){2}$/);
    await host.crash();
    await host.serve(serve);
    await host.run("sed -i 's/complete: true/&, grace_seconds: 0/' clean-up.sh");
    assert.match(await host.run('sh clean-up.sh'), /"released":2,/);

    assert.equal((await host.machine.run('rm -r vms; sh clean-up.sh')).code, 2);
    const marked = "ippool list --json | jq -r '.[] | .vm_id + .missing_since' | sort";
    assert.equal(await host.run(marked), 'db1\nother\n');
    await host.run('mkdir vms; sh clean-up.sh; sh clean-up.sh');
    assert.equal(await host.run(marked), 'other\n');
  });

  it("on a full pool, the sidecar guide's script fails after one request, and names a remedy that works", async (t) => {
    const host = await Host.make(['iptables']);
    t.after(() => host.machine.stop());
    await installQemu(host, '-S');
    await followOn(host.machine, stepsFrom('ip link add', 4));
    await host.serve('ippool serve --network 172.16.0.0/30 --gateway 172.16.0.1');
    await host.run('ippool allocate --vm first');

    const { code, stderr } = await host.machine.run('sh -x start-vm.sh web1');
    assert.deepEqual([code, stderr.match(/^\++ curl /gm)?.length], [1, 1], stderr);
    assert.equal((await host.machine.run('test -e vms/web1')).code, 1);
    const [, remedy] = /^The pool is full\..*: (ippool .*)$/m.exec(stderr) ?? assert.fail(stderr);
    await host.run(`${remedy.replace('CIDR', '172.16.0.0/24')}; sh start-vm.sh web1; kill -9 $(cat vms/web1/pid)`);
  });

  it("the sidecar guide's scripts work despite connection resets, an http_proxy variable, another working folder, and a killed VM", async (t) => {
    const host = await Host.make(['iptables']);
    t.after(() => host.machine.stop());
    await installQemu(host, '-S');
    await followOn(host.machine, stepsFrom('ip link add', 4));

    await host.machine.start(`ippool serve --port 8081`, 'ippool.log');
    await host.machine.until('curl -sf localhost:8081/readyz');
    await host.machine.start(`node -e ${quoted(PUBLISHED_PORT)}`, 'port.log');
    await host.machine.until('ss -ltn | grep :8080');
    await host.run('http_proxy=http://127.0.0.1:9 sh start-vm.sh web1');
    const [{ host: name }] = JSON.parse(await host.run('curl -s localhost:8081/api/v1/allocations'));
    assert.equal(`${name}\n`, await host.run('echo script-$(uname -n)'));

    const refused = await host.machine.run('sh start-vm.sh "web 2"');
    assert.match(refused.stderr, /vm_id is invalid/);
    assert.equal(refused.code, 1);

    // The clean-up must see a VM that was started from another folder.
    await host.run('top=$PWD; mkdir other; cp vmlinuz initrd.cpio other; cd other; sh "$top/start-vm.sh" web3');
    await followOn(host.machine, stepsFrom('clean-up.sh', 1));
    assert.match(await host.run('sh clean-up.sh'), /"checked":2,"missing":\[\]/);

    await host.run('kill -9 $(cat vms/web1/pid vms/web3/pid)');
    await followOn(host.machine, stepsFrom('pid=', 3));
  });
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
