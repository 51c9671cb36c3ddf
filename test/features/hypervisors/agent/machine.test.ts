import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { readMachine } from '../../../../src/features/hypervisors/agent/machine.ts';
import { isSameMachine, MACHINE_MARK } from '../../../../src/api/values/machine.ts';

type Files = Record<string, string>;

function sysOf(t: TestContext, ...parts: Files[]): string {
  const sys = mkdtempSync(join(tmpdir(), 'ippool-sys-'));
  t.after(() => rmSync(sys, { recursive: true }));
  for (const [name, text] of parts.flatMap((files) => Object.entries(files))) {
    mkdirSync(dirname(join(sys, name)), { recursive: true });
    writeFileSync(join(sys, name), `${text}\n`);
  }
  return sys;
}

const marksOf = (t: TestContext, ...parts: Files[]) => readMachine(sysOf(t, ...parts));

const board = (uuid: string): Files => ({ 'class/dmi/id/product_uuid': uuid });
function nic(name: string, address: string, more: Files = { 'device/vendor': '' }): Files {
  const files = Object.entries({ address, addr_assign_type: '0', ...more });
  return Object.fromEntries(files.map(([file, text]) => [`class/net/${name}/${file}`, text]));
}

describe('the marks of a machine', () => {
  it("a host's hardware fingerprint does not change when a NIC is renamed or bonded, or when virtual interfaces are added", (t) => {
    const marks = marksOf(t, board('A'), nic('eth0', '00:01'));
    assert.equal(marks.filter((mark) => MACHINE_MARK.test(mark)).length, 2);
    const bonded = { 'device/vendor': '', addr_assign_type: '3', 'bonding_slave/perm_hwaddr': '00:01' };
    const others = [
      nic('br0', '00:03', {}),
      nic('usb0', '00:04', { 'device/vendor': '', addr_assign_type: '1' }),
      nic('vf0', '00:05', { 'device/physfn/vendor': '' }),
    ];
    assert.deepEqual(marksOf(t, board('a'), nic('eno1', '00:02', bonded), ...others), marks);
    assert.deepEqual(marksOf(t), []);
  });

  it("a host's hardware fingerprint omits the USB network interface of its BMC, unless the host has no other NIC", (t) => {
    const usb = nic('usb1/x', '00:07');
    const marks = (...parts: Files[]) => {
      const sys = sysOf(t, usb, ...parts);
      symlinkSync('usb1/x', join(sys, 'class/net/bmc'));
      return readMachine(sys);
    };
    assert.equal(isSameMachine(marks(nic('eth0', '00:01')), marks(nic('eth0', '00:02'))), false);
    assert.equal(marks().length, 1);
  });

  it("a host's hardware fingerprint still matches if one of two NICs is replaced, but not if the mainboard or all NICs differ", (t) => {
    const original = marksOf(t, board('a'), nic('eth0', '00:01'), nic('eth1', '00:02'));
    const isSame = (...parts: Files[]) => isSameMachine(original, marksOf(t, ...parts));
    assert.deepEqual(
      [isSame(board('a'), nic('eth0', '00:01'), nic('eth1', '00:09')), isSame(board('a'))],
      [true, true],
    );
    assert.deepEqual(
      [isSame(board('a'), nic('eth0', '00:09')), isSame(board('b'), nic('eth0', '00:01'))],
      [false, false],
    );
  });
});
