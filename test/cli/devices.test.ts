import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { Client, type NetworkAllocation } from '../../src/client/client.ts';
import { ippool } from './in-process.ts';
import { served } from './served.ts';

const site = served();
const run = (line: string) => site.run(...line.split(' '));
const json = (line: string) => site.json<NetworkAllocation>(...line.split(' '));

describe('the address of a device', () => {
  before(async () => {
    await json('network add 10.1.0.0/24 --name lan --gateway first --range 10.1.0.10-10.1.0.99');
    await json('reserve 10.1.0.90-10.1.0.99');
    for (const vrf of ['default', 'red']) await json(`network add 10.2.0.0/24 --vrf ${vrf}`);
  });

  it('allocate --ip uses the only network that contains the address', async () => {
    for (const flags of ['10.1.0.10', '10.1.0.11 --vm app', '10.1.0.11 --vm app', '10.1.0.90 --set-aside']) {
      assert.equal((await json(`allocate --ip ${flags}`)).network, '10.1.0.0/24');
    }
    assert.match((await run('allocate --ip 10.1.0.10')).stderr, /address_taken/);
  });

  it('allocate --ip neither chooses between VRFs nor overrules --network', async () => {
    await json('network add 10.3.0.0/24 --vrf red');
    for (const flags of ['10.2.0.5', '10.3.0.5', '10.1.0.12 -n default', '10.9.0.1']) {
      assert.equal((await run(`allocate --ip ${flags}`)).code, 2, flags);
    }
    assert.equal((await json('allocate --ip 10.2.0.5 --vrf red')).vrf, 'red');
    assert.match((await run('allocate --ip 10.9.0.1 --vrf red')).stderr, /No network contains 10\.9\.0\.1/);
  });

  it('search finds an unrecorded device, but only on a terminal', async () => {
    const { url } = site.server;
    const resources = [{ kind: 'address', id: 'door', ip: '10.1.0.77', source: 'lease', hostname: 'doorbell' }];
    await new Client({ server: url }).discovery.push({
      provider: 'router',
      listings: [{ kind: 'address', complete: true, resources }],
    });
    const { stdout } = await ippool(['search', 'doorbell'], { columns: 80, env: { IPPOOL_SERVER: url } });
    assert.equal(stdout, 'Unrecorded device: 10.1.0.77 doorbell\n');
    assert.equal((await run('search doorbell')).stdout, 'Nothing found for doorbell.\n');
  });

  it('allocation edit --ip moves a device with its attributes, and releases the old address', async () => {
    const { mac } = await json('allocate -n lan --ip 10.1.0.20 -H printer --mac 02:00:00:00:00:01 --label floor=2');
    for (const flags of ['10.1.0.21', '10.1.0.21', '10.50.0.21', '10.1.0.3 --set-aside', '10.1.0.91 --set-aside']) {
      const moved = await json(`allocation edit printer --ip ${flags}`);
      assert.deepEqual([moved.ip, moved.mac, moved.labels], [flags.split(' ')[0], mac, { floor: '2' }]);
    }
    assert.equal((await run('show 10.1.0.20')).code, 1);
  });

  it('a refused allocation edit --ip changes nothing', async () => {
    const camera = await json('allocate -n lan --ip 10.1.0.30 -H camera');
    await json('allocate -n lan --ip 10.1.0.31');
    for (const [flags, message] of Object.entries({
      '--ip 10.1.0.31': /address_taken/,
      '--ip 10.1.0.4': /add --set-aside/,
      '--ip 10.1.0.400': /invalid_address/,
      '--ip 10.1.0.32 -d Door': /cannot be combined/,
      '--set-aside -d Door': /needs --ip/,
    })) {
      assert.match((await run(`allocation edit camera ${flags}`)).stderr, message);
    }
    assert.deepEqual(await json('show camera'), camera);
  });
});
