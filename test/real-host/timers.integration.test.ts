// The settings file and the timers of hook-host.sh, under Debian's cron and with libvirt. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import {
  INSTALL_LEAK_TIMER,
  INSTALL_OFFER_TIMER,
  INSTALL_WRAPPER,
  OFFER_BY_HAND,
  RELEASE_MOST,
  SETTINGS_FILE,
  WRITE_SETTINGS,
} from '../docs/pasted-blocks.ts';
import { sharedPackage } from '../package/shared.ts';
import { cached } from '../support/programs/cache.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { missingRealHost, RealHost } from './host.ts';
import { define, failure } from './libvirt.ts';

const skip = missingRealHost() || missingProgram(() => [cached('real-host-cron'), previousRelease()]);

describe('a host with the timers of the generic hook', { skip }, () => {
  let host: RealHost;
  let token: string;
  before(async () => {
    host = await RealHost.make({
      'ippool.deb': await sharedPackage(),
      cron: cached('real-host-cron'),
      former: previousRelease('config'),
    });
    await host.run(`dpkg --no-triggers --install /srv/ippool.deb
      echo 127.0.0.1 ippool.example.com >> /etc/hosts; ippool setup server --name ippool.example.com
      cp -r /srv/cron/etc/pam.d /etc; mkdir -p /var/spool/cron/crontabs; rm -f /etc/cron.d/*
      useradd --create-home --groups libvirt alice; virsh net-start default`);
    token = (await host.run('ippool token create hv1 --role allocator --own --quiet')).trim();

    // cron loads /etc/environment. Nothing listens on the proxy's port, and the option would spoil every request.
    await host.run(`echo https_proxy=http://127.0.0.1:9 > /etc/environment
      echo 'request = PUT' | tee /root/.curlrc > /home/alice/.curlrc`);
  });
  after(() => host?.stop());

  // cron ignores a file that its group may write to.
  const paste = (block: string) => host.run(`cd /usr/lib/ippool; umask 002\n${block}`);

  async function writeSettings(block: string): Promise<void> {
    await paste(`rm -f ${SETTINGS_FILE}\n${block}
      sed -i -e 's|URL=.*|URL=https://ippool.example.com:8080/|' -e 's|TOKEN=|&${token}|' \\
        -e 's|CACERT=|&/etc/ippool/server-ca.pem|' ${SETTINGS_FILE}
      echo export IPPOOL_GRACE_SECONDS=0 >> ${SETTINGS_FILE}`);
  }

  /** Lets cron run both timers now, and returns what they have logged. With -N, cron ends after one job, so it gets one file at a time. */
  function tick(): Promise<string> {
    return host.run(`mkdir -p timers; find /etc/cron.d -type f -exec mv {} timers ';'
      journalctl --sync; rm -f cursor; journalctl --lines 1 --cursor-file cursor >/dev/null
      for timer in timers/*; do cp -p $timer /etc/cron.d; /srv/cron/usr/sbin/cron -f -N; rm /etc/cron.d/*; done
      journalctl --sync; journalctl --cursor-file cursor --identifier ippool --output cat _TRANSPORT=syslog`);
  }

  async function addresses(): Promise<Record<string, string>> {
    const allocations = JSON.parse(await host.run('ippool list --json'));
    return Object.fromEntries(allocations.map(({ hostname, ip }) => [hostname, ip]));
  }

  /** Deletes a domain without the hook's call, and asserts that the timer releases and logs only its address. */
  async function assertEndsLeak(vm: string, crash: string): Promise<void> {
    const { [vm]: leaked, ...others } = await addresses();
    const uuid = (await host.run(`virsh domuuid ${vm}`)).trim();
    assert.equal((await tick()) + (await tick()), '');

    await host.run(crash);
    assert.equal((await tick()) + (await tick()), `Released ${leaked} of ${uuid}\n`);
    assert.deepEqual(await addresses(), others);
  }

  it("the previous release's wrapper, timers, and settings keep working, and an upgrade replaces the copy of the hook", async () => {
    // Without the added line, both releases might have the same hook.
    await host.run(`mkdir /opt/former; cp -r /srv/former /opt/former/config; chmod -R go-w /opt/former
      echo '# former' >> /opt/former/config/vm-hook.sh`);
    await writeSettings(`cd /opt/former\n${WRITE_SETTINGS}`);
    await paste(`cd /opt/former\n${INSTALL_WRAPPER}${INSTALL_OFFER_TIMER}${INSTALL_LEAK_TIMER}`);
    await define(host, 1, 'network', 'default');
    await host.run('virsh start --paused vm1');
    assert.equal(await tick(), '');

    assert.match(await host.run('ippool setup upgrade'), /Update libvirt's copy of the generic hook/);
    await host.run(`cd /usr/lib/ippool/config
      cmp vm-hook.sh /etc/libvirt/hooks/vm-hook.sh; cmp libvirt/wrapper.sh /etc/libvirt/hooks/qemu`);
    assert.doesNotMatch(await host.run('ippool setup upgrade --dry-run'), /generic hook/);
    await host.run('virsh destroy vm1; virsh undefine vm1');
    await paste(OFFER_BY_HAND);
    assert.deepEqual(await addresses(), {});
  });

  it('the timers replace those of the previous release, and are silent on a host without VMs', async () => {
    await host.run('mv timers/* /etc/cron.d; rm -r /opt/former');
    await paste(INSTALL_WRAPPER + INSTALL_OFFER_TIMER + INSTALL_LEAK_TIMER);
    assert.equal(await tick(), '');
    assert.equal(await host.run('ippool status --check'), '');
  });

  it('while the service does not respond, an upgrade leaves the copy of the hook alone, and still succeeds', async () => {
    await host.run("echo '# older' >> /etc/libvirt/hooks/vm-hook.sh; systemctl stop ippool");
    assert.match(await host.run('ippool setup upgrade'), /Note: The generic hook of libvirt stays as it is/);
    await host.run("grep -x '# older' /etc/libvirt/hooks/vm-hook.sh; systemctl start ippool");
  });

  it('the commands for each timer warn if cron is not running', async () => {
    const timers = `{ ${INSTALL_OFFER_TIMER}${INSTALL_LEAK_TIMER}} 2>&1`;
    assert.equal((await paste(timers)).match(/cron is not running/g)?.length, 2);

    // Any process with that name will do, and the real cron would run the timers at a time of its own.
    await host.run('cp /usr/bin/sleep cron; systemd-run --unit cron --service-type exec /root/cron infinity');
    assert.doesNotMatch(await paste(timers), /cron is not running/);
    await host.run('systemctl stop cron');
  });

  it("an offer by hand leaves root's login in effect", async () => {
    assert.match(await paste(`${OFFER_BY_HAND}ippool status --check`), /^Saved responses offered/);
  });

  it("root's timer releases only the domain that is gone", async () => {
    for (const number of [1, 2]) await define(host, number, 'network', 'default');
    await host.run('virsh start --paused vm1; virsh start --paused vm2');

    const { vm2: _, ...others } = await addresses();
    await host.run('virsh destroy vm2; virsh undefine vm2');
    assert.equal(await tick(), '');
    assert.deepEqual(await addresses(), others);
  });

  it("after a restore, the timer brings back the wrapper's addresses, although the machine has been renamed", async () => {
    await host.run('ippool backup old.gz');
    await define(host, 3, 'network', 'default');
    await host.run('virsh start --paused vm3');
    const before = await addresses();

    await host.run(`hostname renamed; systemctl stop ippool; ippool restore old.gz --data /var/lib/ippool --replace
      chown -R --reference=/var/lib/ippool/ /var/lib/ippool/; systemctl start ippool`);
    assert.equal((await addresses()).vm3, undefined);
    assert.match(await failure(host, 'ippool allocate --vm early'), /hv1/);
    assert.equal(await tick(), '');
    assert.deepEqual(await addresses(), before);
    assert.equal(await host.run('ippool status --check'), '');
    await host.run('hostname hv1');
  });

  it("the timer of a member of the group libvirt keeps that user's running domains, and releases the one that is gone", async () => {
    await host.run('rm /etc/libvirt/hooks/qemu');
    await writeSettings(`${WRITE_SETTINGS.trim()} alice`);
    await paste(INSTALL_LEAK_TIMER);
    await define(host, 4, 'network', 'default');
    await host.write(
      '/tmp/start-vm4',
      `. ${SETTINGS_FILE}; export LIBVIRT_DEFAULT_URI=qemu:///system
      /usr/lib/ippool/config/vm-hook.sh start "$(virsh domuuid vm4)" vm4; virsh start --paused vm4`,
    );
    await host.run('runuser -u alice -- sh -e /tmp/start-vm4');
    assert.match(await paste(INSTALL_OFFER_TIMER), /from \/home\/alice\/.*: \d+\n/);

    await assertEndsLeak('vm3', 'virsh destroy vm3; virsh undefine vm3');
  });

  it('the timer keeps the addresses of a host that has lost its domains, until its user follows the advice of status', async () => {
    const before = await addresses();
    await host.run('for vm in vm1 vm4; do virsh destroy $vm; virsh undefine $vm; done');
    await tick();
    assert.match(await tick(), /^ippool: warning: Most VMs of hv1/);
    assert.deepEqual(await addresses(), before);

    const { stdout } = await host.attempt('ippool status --check');
    assert.ok(stdout.replaceAll(/\s+/g, ' ').includes(`${RELEASE_MOST.trim()} on hv1`), stdout);
    await paste(`runuser -u alice -- ${RELEASE_MOST}`);
    assert.deepEqual(await addresses(), {});
    assert.equal(await host.run('ippool status --check'), '');
  });
});
