// Runs the commands of docs/guides/dhcp-dns.md with a real guest. QEMU boots Debian's kernel and busybox instead of the disk image.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unwrappedText } from '../../../support/page.ts';
import { KERNEL_FLAGS } from '../../../support/programs/guest.ts';
import { Host } from './host.ts';
import { installQemu, missingQemu } from './qemu.ts';

const skip = missingQemu();
const GUEST = `-kernel vmlinuz -initrd initrd.cpio -append '${KERNEL_FLAGS}' -serial file:console.log -pidfile qemu.pid`;

describe('the guide to DHCP and DNS', { skip }, () => {
  it('a VM that is set up as in the DHCP guide answers pings at its address, even if it reboots while ippool is down', async (t) => {
    const blocks = unwrappedText('docs/guides/dhcp-dns.md').matchAll(/^```shell\n([^]*?)\n```$/gm);
    const commands = [...blocks].flatMap(([, block = '']) => block.split('\n'));
    assert.ok(commands.length <= 10);
    const [boot = '', ping = ''] = commands.slice(-2);
    const host = await Host.make();
    t.after(() => host.machine.stop());
    await installQemu(host, GUEST);
    await host.run('truncate --size 1M web1.img');

    for (const command of commands.slice(0, -2)) {
      await (command.startsWith('ippool serve') ? host.serve(command) : host.run(command));
    }
    assert.deepEqual(await host.resolve('A', 'web1.vm.test'), ['10.88.0.2']);
    await host.run(boot);
    await host.machine.until(ping);

    await host.crash();
    await host.run('kill -9 $(cat qemu.pid)');
    await host.machine.until('! kill -0 $(cat qemu.pid)');
    assert.notEqual((await host.machine.run(`${ping} -W 1`)).code, 0);
    await host.run(boot);
    await host.machine.until(ping);
    assert.deepEqual(await host.resolve('A', 'web1.vm.test'), ['10.88.0.2']);
  });
});
