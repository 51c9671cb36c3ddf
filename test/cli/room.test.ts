import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { showingRoom } from '../../src/cli/views/room-columns.ts';
import type { NetworkStats } from '../../src/client/client.ts';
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
      /123 available, room for 100 more VMs\n.*\n +Room: +a tenant's quota limits the total\n/,
    );

    await must('network add 10.3.0.0/26 --name third --cooldown 1h --cooldown-policy oldest');
    await must('allocate -n third -k 5 --vm a', 'release --vm a');
    assert.match(
      (await run('status', 100)).stdout,
      /in third, including cooling addresses\n +Room: +a tenant's quota limits the total\n/,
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
    assert.match((await run('stats', 80)).stdout, / 61 .* 59 +unknown devices\n/);

    await must('pool add vip --range 10.9.0.53-10.9.0.62');
    assert.match((await run('stats', 80)).stdout, / 61 .* 49 +its pools\n/);
  });

  it('stats names a quota that sets the room, even if that is no less than the available addresses', async (t) => {
    const { must, run } = await startRoomSite(t, CIDR);
    await must('network update lan --cooldown 1h --cooldown-policy oldest');
    await must('allocate -k 21', 'allocate -k 30 --vm a', 'release --vm a', 'network update lan --quota 36');
    assert.match((await run('stats', 200)).stdout, /% +15 +the network's quota/);

    await must('network update lan --quota 31');
    assert.match((await run('stats', 200)).stdout, /67\.7% +10 +the network's quota/);
  });

  it('stats, report, and pool list name what keeps back available addresses, and not the cool-down', async (t) => {
    const { must, lease, run, room } = await startRoomSite(t, CIDR);
    await must('network update lan --cooldown 1h', 'pool add vip --range 10.9.0.53-10.9.0.62');
    await must('allocate -k 40 --vm a', 'release --vm a');
    await lease([...ipsFrom(2, 11), '10.9.0.60']);

    assert.equal((await room()).limited_by, 'cooldown');
    for (const command of ['stats', 'report']) assert.match((await run(command, 200)).stdout, /% +11 +its pools/);
    assert.match((await run('pool list', 200)).stdout, / 10 +9 +unknown devices/);
  });

  it('list --free does not deny that addresses are free at a reached quota, but a pipe keeps its line', async (t) => {
    const { must, run } = await startRoomSite(t, CIDR);
    await must('network update lan --quota 1', 'allocate');
    assert.equal((await run('list --free', 80)).stdout, 'No free address is left for new VMs.\n');
    assert.equal((await run('list --free')).stdout, 'No address is free.\n');
  });

  it('the column Full has a warning color only while status warns', async (t) => {
    const { must, admin } = await startRoomSite(t, CIDR);
    const utilization = { name: 'utilization_percent', head: 'Used', rank: 1, cell: () => '' };
    const [full] = showingRoom<NetworkStats>([utilization], (row) => row).usual;
    const colorAfter = async (line: string) => {
      await must(line);
      return full.color!(await admin.networks.stats('lan'));
    };

    await must('network update lan --quota 50');
    assert.equal(await colorAfter('allocate -k 5'), 'green');
    assert.equal(await colorAfter('allocate -k 40'), undefined);
    assert.equal(await colorAfter('allocate -k 4'), 'yellow');
    assert.equal(await colorAfter('allocate'), 'red');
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
