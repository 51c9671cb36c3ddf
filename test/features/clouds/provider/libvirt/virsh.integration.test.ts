import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { Virsh } from '../../../../../src/base/linux/libvirt/virsh.ts';
import { testContext } from '../context.ts';
import { never } from '../reading.ts';

// libvirt refuses so only on a host that has learned routes from a router, so a script stands in for virsh.
it('libvirt\'s refusal to start a network because of the host\'s accept_ra setting is reported as "denied", not as transient', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-virsh-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const reason = 'internal error: Check the host setup: interface eth0 needs accept_ra set to 2';
  const script = `#!/bin/sh\necho 'error: Failed to start network\nerror: ${reason}' >&2\nexit 1\n`;
  writeFileSync(join(folder, 'virsh'), script, { mode: 0o755 });
  const virsh = new Virsh('qemu:///system', testContext({ environment: { PATH: folder } }));
  await assert.rejects(virsh.change('net-start', randomUUID(), never()), { failure: 'denied', message: /accept_ra/ });
});
