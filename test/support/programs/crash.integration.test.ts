import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { withLibrariesOf } from '../../features/hypervisors/dnsmasq/host.ts';
import { setEnvironment } from '../../features/clouds/provider/environment.ts';
import { cached } from './cache.ts';
import { Machine, missingMachine, quoted } from './machine.ts';
import { missingProgram } from './tools.ts';

describe('a machine', { skip: missingMachine() || missingProgram(() => cached('chroot-libvirt')) }, () => {
  it("the simulated machine for tests records a QEMU crash, but not a killed QEMU or another program's crash", async (t) => {
    const machine = await Machine.make();
    t.after(() => machine.stop());
    const log = join(machine.folder, 'crashes');
    t.after(setEnvironment({ IPPOOL_TEST_NOTES: log }));
    const root = cached('chroot-libvirt');
    const program = quoted(join(root, 'usr/bin/qemu-system-x86_64'));
    const qemu = `${withLibrariesOf(root)} ${program} -machine none -display none -daemonize -pidfile pid`;
    const other = `sh -c 'sleep 600 > /dev/null 2>&1 & echo $! > pid'`;
    for (const [start, signal] of [
      [other, 'ABRT'],
      [qemu, 'KILL'],
      [qemu, 'ABRT'],
    ]) {
      const { code, stderr } = await machine.run(`ulimit -c 0; ${start} && kill -${signal} $(cat pid)`);
      assert.equal(code, 0, stderr);
      await machine.until('! kill -0 $(cat pid)');
    }
    await machine.until('test -s crashes');
    const { kind, text } = JSON.parse(readFileSync(log, 'utf8'));
    assert.deepEqual([kind, text], ['crash', 'QEMU crashed with SIGABRT']);
  });
});
