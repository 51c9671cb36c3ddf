import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { compiled } from '../../../support/bundle.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { closeDnsSocket, Host, missingHost } from './host.ts';

const SCRIPT = fileURLToPath(new URL('mid-pass.ts', import.meta.url));

/** Returns the problem of a sync, and the fault of every subnet that was reported as unreached before, during, or after it. */
async function sync(t, { beforePass = 'true', beforeEachQuery = 'true' }) {
  const host = await Host.make();
  t.after(() => host.machine.stop());
  // The IPv6 address is tentative while the other end of the link is down.
  await host.run(`ip link add eth0 up type veth peer name guest
    ip address add 10.88.0.1/24 dev eth0; ip address add fd88::1/64 dev eth0`);
  const command = [process.execPath, ...(await compiled(SCRIPT)), beforePass, beforeEachQuery];
  return JSON.parse(await host.run(command.map(quoted).join(' ')));
}

describe('a sync that waits for dnsmasq', { skip: missingHost() }, () => {
  it('an IPv6 address that has just become usable is not reported as a fault while ippool waits for dnsmasq', async (t) => {
    const beforePass = 'ip link set guest up; until ss -uln | grep -F "[fd88::1]:53"; do sleep 0.1; done';
    assert.deepEqual(await sync(t, { beforePass }), { unreached: [] });
  });

  it('an error of the query is named, and not mistaken for a dnsmasq that does not listen', async (t) => {
    const beforePass = `ip rule add pref 10 table local; ip rule del pref 0
      ip rule add pref 5 to 10.88.0.1 ipproto udp dport 53 prohibit`;
    const { problem, unreached } = await sync(t, { beforePass });
    assert.equal(problem, undefined);
    assert.match(unreached.join(), /^Cannot query dnsmasq in 10\.88\.0\.0\/24 \(connect EACCES/);
  });

  it('a dnsmasq that has closed its DNS socket is reported with the command that opens it again', async (t) => {
    const beforePass = closeDnsSocket('/var/lib/dnsmasq/pid', 'eth0', '10.88.0.1/24');
    const [fault] = (await sync(t, { beforePass })).unreached;
    assert.match(fault, /^dnsmasq has stopped listening on 10\.88\.0\.1,/);

    const remedy = `${fault.split('with: ')[1]}; until ss -uln | grep -F 10.88.0.1:53; do sleep 0.1; done`;
    assert.deepEqual(await sync(t, { beforePass: `${beforePass}; ${remedy}` }), { unreached: [] });
  });

  it('a missing address is told from one on an interface that dnsmasq does not serve', async (t) => {
    const remove = 'ip address del 10.88.0.1/24 dev eth0; while ss -uln | grep -F 10.88.0.1:53; do sleep 0.1; done';
    assert.match((await sync(t, { beforePass: remove })).unreached.join(), /because this host has none/);

    const move = `${remove}; ip link add br1 up type bridge; ip address add 10.88.0.1/24 dev br1`;
    assert.match((await sync(t, { beforePass: move })).unreached.join(), /10\.88\.0\.1 refuses DNS queries/);
  });

  it('a dnsmasq that dies during a sync is reported as not running, and not as lacking an address', async (t) => {
    const beforeEachQuery = 'while kill -9 $(cat /var/lib/dnsmasq/pid); do sleep 0.1; done';
    const { problem, unreached } = await sync(t, { beforeEachQuery });
    assert.deepEqual(unreached, []);
    assert.match(problem, /^dnsmasq is not running/);
  });

  it('a dnsmasq that dies with an unanswered query is reported as not running, and not as overloaded', async (t) => {
    const beforePass = `pid=$(cat /var/lib/dnsmasq/pid); kill -STOP $pid
      (until ss -uln | grep -E "^UNCONN +[1-9].*:53 "; do sleep 0.1; done; kill -9 $pid) > /dev/null 2>&1 &`;
    assert.match((await sync(t, { beforePass })).problem, /^dnsmasq is not running/);
  });

  it('a sync waits for a stalled dnsmasq that has closed its DNS socket', async (t) => {
    const beforePass = `${closeDnsSocket('/var/lib/dnsmasq/pid', 'eth0', '10.88.0.1/24')}
      pid=$(cat /var/lib/dnsmasq/pid); kill -STOP $pid
      (until ss -uln | grep -E "^UNCONN +[1-9].*:67 "; do sleep 0.1; done; kill -9 $pid) > /dev/null 2>&1 &`;
    assert.match((await sync(t, { beforePass })).problem ?? 'confirmed', /^dnsmasq is not running/);
  });
});
