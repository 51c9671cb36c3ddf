import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { installNft } from '../support/programs/nft.ts';

it('sets up, checks, and removes the port filter', { skip: missingHypervisor() }, async (t) => {
  const host = await Hypervisor.make();
  t.after(() => host.stop());
  await installNft(host.machine);
  await host.run('cp bin/nft /usr/sbin/nft; nft add table bridge other');
  const traces = () => host.run('nft list tables bridge; find /etc/systemd/system -name ippool-agent.service.d');
  const doctor = () => host.run('ippool doctor | grep "Port filter"');

  await host.run('ippool setup libvirt');
  assert.match(await doctor(), /only reports/);
  await host.run('ippool setup libvirt --filter off');
  assert.equal(await traces(), 'table bridge other\n');
  await host.run('ippool setup libvirt --filter enforce');
  assert.match(await doctor(), /blocks/);
  assert.match(await traces(), /table bridge ippool/);
  await host.run('ippool setup libvirt --undo');
  assert.equal(await traces(), 'table bridge other\n');
});
