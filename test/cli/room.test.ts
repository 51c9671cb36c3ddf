import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ipsFrom, startRoomSite } from '../server/http/reports/room-sites.ts';

/** A network with 61 addresses for VMs. */
const CIDR = '10.9.0.0/26';

describe('the room in the output of commands', () => {
  it("status counts the same available addresses in a terminal and in a pipe, and adds the room that a tenant's quota leaves", async (t) => {
    const { must, run } = await startRoomSite(t, CIDR);
    await must('allocate -k 28');
    assert.doesNotMatch((await run('status', 80)).stdout, /room/i);

    await must('tenant set acme --network lan --quota 30');
    const { stdout } = await run('status', 80);
    assert.match(stdout, /IPv4: +28 allocated, 33 available, room for 2 more VMs\n/);
    assert.match(stdout, /Room: +2 more VMs in lan, limited by the tenant's quota\n/);
    assert.match((await run('status')).stdout, /IPv4: +28 allocated, 33 available\n +Fullest: .*, 45\.9%\n\n/);
  });

  it('status names a quota that limits only the sum of two networks', async (t) => {
    const { must, run } = await startRoomSite(t, CIDR);
    await must('network add 10.2.0.0/26 --name other', 'tenant set acme --network lan,other --quota 100');
    assert.match(
      (await run('status', 80)).stdout,
      /123 available, room for 100 more VMs\n.*\n +Room: +limited by the tenant's quota\n/,
    );
  });

  it('the counts of stats add up under the cool-down policy oldest, and the room includes the cooling addresses', async (t) => {
    const { must, run } = await startRoomSite(t, CIDR);
    await must('network update lan --cooldown 1h --cooldown-policy oldest');
    await must('allocate -k 21', 'allocate -k 40 --vm a', 'release --vm a');

    const { stdout } = await run('stats', 200);
    assert.match(stdout, /Total IPs +Allocated +Available +Reserved +Cooling .* Room +Because of/);
    assert.match(stdout, / 64 +21 +0 +3 +40 .* 40 +cooling addresses/);
  });

  it('stats names the cause of a small difference, which the API does not report as the limit', async (t) => {
    const { must, lease, run } = await startRoomSite(t, CIDR);
    await lease(ipsFrom(5, 2));
    assert.match((await run('stats', 80)).stdout, / 61 .* 59 +devices or pins\n/);

    await must('pool add vip --range 10.9.0.53-10.9.0.62');
    assert.match((await run('stats', 80)).stdout, / 61 .* 49 +its pools\n/);
  });

  it('a few devices in a huge network add no room to the output', async (t) => {
    const { must, lease, run } = await startRoomSite(t, CIDR);
    await must('network add fd00::/64 --name six');
    await lease(['fd00::5']);
    for (const command of ['status', 'stats', 'report']) {
      assert.doesNotMatch((await run(command, 200)).stdout, /room/i);
    }
  });
});
