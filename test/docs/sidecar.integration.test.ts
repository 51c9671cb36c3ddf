import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { Host } from '../dnsmasq/host.ts';
import { installQemu, missingQemu } from '../dnsmasq/qemu.ts';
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

    await host.crash();
    await host.serve(serve);
    const allocations = JSON.parse(await host.run('ippool list --json')) as { vm_id: string }[];
    assert.deepEqual(
      allocations.map(({ vm_id }) => vm_id),
      ['db1'],
    );

    // After a reboot, three VMs have leaked. `other` has the host name that vm-run.sh and the hooks send.
    await host.run(`for vm in db3 db4; do ippool allocate --vm $vm --host script-$(uname -n); done
      ippool allocate --vm other --host $(uname -n)
      rm -r vms/* && sh clean-up.sh && sh clean-up.sh --grace 0
      mkdir vms/db5 && ippool allocate --vm db5 --host script-$(uname -n)`);
    assert.match(await host.run('sh clean-up.sh'), /1 checked, 0 missing/);
    assert.equal((await host.machine.run('rm -r vms; sh clean-up.sh')).code, 2);
    assert.equal(await host.run("ippool list --json | jq -r '.[] | .vm_id + .missing_since' | sort"), 'db5\nother\n');
  });

  it("the sidecar guide's scripts work despite connection resets, an http_proxy variable, and a killed VM", async (t) => {
    const host = await Host.make(['iptables']);
    t.after(() => host.machine.stop());
    await installQemu(host, '-S');
    const steps = scriptOf(PAGE);
    const from = (first: string, count: number) =>
      steps
        .slice(steps.findIndex((step) => ('name' in step ? step.name : step.text).startsWith(first)))
        .slice(0, count);
    await followOn(host.machine, from('ip link add', 4));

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

    await host.run('kill -9 $(cat vms/web1/pid)');
    await followOn(host.machine, from('pid=', 3));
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
