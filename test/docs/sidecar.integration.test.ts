import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Host } from '../dnsmasq/host.ts';
import { installQemu, missingQemu } from '../dnsmasq/qemu.ts';
import { pageText } from '../support/page.ts';
import { KERNEL_FLAGS } from '../support/programs/guest.ts';
import { missingTools } from '../support/programs/tools.ts';
import { scriptOf } from './guide-script.ts';
import { followOn } from './terminal.ts';

const PAGE = 'docs/start/sidecar.md';

describe(PAGE, { skip: missingQemu() || missingTools({ jq: 'jq' }) }, () => {
  it('boots a QEMU guest with its address, releases it, and cleans up after a crash', async (t) => {
    const host = await Host.make();
    t.after(() => host.machine.stop());
    await installQemu(host);
    const [serve = ''] = /^ippool serve .*/m.exec(pageText(PAGE)) ?? [];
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
  });
});
