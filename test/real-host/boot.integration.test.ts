import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sharedPackage } from '../package/shared.ts';
import { missingRealHost, RealHost } from './host.ts';

describe("systemd's limit on starts", { skip: missingRealHost() }, () => {
  it('setup restarts the service however often it has been started recently', async (t) => {
    const host = await RealHost.make({ 'ippool.deb': await sharedPackage() }, 'hv1');
    t.after(() => host.stop());
    // Only a fast machine reaches the default limit of five starts in ten seconds.
    await host.run(`mkdir -p /run/systemd/system/ippool.service.d
      printf '[Unit]\\nStartLimitIntervalSec=1h\\nStartLimitBurst=1\\n' > /run/systemd/system/ippool.service.d/limit.conf
      ip link add br0 up type bridge; ip address add 10.1.0.11/24 dev br0
      dpkg --no-triggers --install /srv/ippool.deb`);
    assert.match(await host.run('ippool setup server'), /restart ippool\.service/);
    assert.equal(await host.run('systemctl is-active ippool'), 'active\n');
  });
});
