// The agent's unit with `sleep` as its program. A tmpfs stands in for pmxcfs, because mounts of all kinds propagate alike.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { missingRealHost, RealHost } from './host.ts';

const MOUNT = 'mount -t tmpfs pve /etc/pve; mkdir /etc/pve/nodes';
const START = 'systemctl start ippool-agent';
const IN_SANDBOX = 'nsenter --mount --target "$(systemctl show --value --property MainPID ippool-agent)"';

describe("the agent's sandbox under real systemd", { skip: missingRealHost() }, () => {
  let host: RealHost;
  before(async () => {
    host = await RealHost.make({ config: resolve('config') });
    await host.run(`sed 's/^Type=.*/Type=exec/; s/^ExecStart=.*/ExecStart=sleep infinity/' /srv/config/ippool-agent.service \\
      > /etc/systemd/system/ippool-agent.service; mkdir /etc/pve`);
  });
  after(() => host.stop());

  for (const [order, boot] of [
    ['before', `${START}; ${MOUNT}`],
    ['after', `${MOUNT}; ${START}`],
  ]) {
    it(`the sandboxed agent can write to /etc/pve if it starts ${order} pve-cluster, and after that restarts`, async (t) => {
      t.after(() => host.run('systemctl stop ippool-agent; umount /etc/pve'));
      for (const step of [boot, `umount /etc/pve; ${MOUNT}`, `umount --lazy /etc/pve; ${MOUNT}`]) {
        assert.equal(await host.run(`${step}; ${IN_SANDBOX} touch /etc/pve/nodes/file; ls /etc/pve/nodes`), 'file\n');
      }
      assert.match((await host.attempt(`${IN_SANDBOX} touch /etc/file`)).stderr, /Read-only/);
    });
  }

  it('the sandboxed agent can take the lock of qm set in /run/lock, whatever the Protect lines for the kernel say', async (t) => {
    const folder = '/etc/systemd/system/ippool-agent.service.d';
    t.after(() => host.run(`systemctl stop ippool-agent; rm -r ${folder}; systemctl daemon-reload`));
    await host.run(`mkdir ${folder}
      printf '[Service]\\nProtectKernelTunables=no\\nProtectControlGroups=no\\n' > ${folder}/test.conf
      systemctl daemon-reload; ${START}; ${IN_SANDBOX} mkdir /run/lock/qemu-server; rmdir /run/lock/qemu-server`);
    assert.match((await host.attempt(`${IN_SANDBOX} touch /run/file`)).stderr, /Read-only/);
  });
});
