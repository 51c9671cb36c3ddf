import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { NetworkNamer } from '../../src/cli/output/network-names.ts';
import { ippool } from './in-process.ts';
import { adviceIn } from './remedies/advice.ts';
import { served } from './served.ts';

const { server, json } = served();
const make = (line: string) => json<{ id: string }>(...line.split(' '));
async function run(line: string, columns?: number) {
  const { code, stdout, stderr } = await ippool(line.split(' '), { columns, env: { IPPOOL_SERVER: server.url } });
  return { code, text: stripVTControlCharacters(stdout + stderr) };
}

describe('the names of networks', () => {
  let id: string;
  before(async () => {
    ({ id } = await make('network add 10.1.0.0/24 --name office --vlan 20 --gateway first --label floor=2'));
    await make('vm set web1 --network office');
    await make('allocation edit web1 --label env=prod');
    await make('reserve 10.1.0.9');
    await make('pool add vip -n office --range 10.1.0.200-10.1.0.209');
  });

  for (const [expected, lines] of [
    [/office +20 +10\.1\.0\.0\/24/, ['network list', 'tree', 'stats', 'report', 'list --free', 'search office']],
    [/office \(VLAN 20\) 10\.1\.0\.0\/24/, ['list -o wide', 'reservations', 'pools', 'show 10.1.0.2']],
  ] as const) {
    for (const line of lines) {
      it(`${line} shows the name and the VLAN beside the CIDR, but only on a terminal`, async () => {
        assert.match((await run(line, 80)).text, expected);
        assert.doesNotMatch((await run(line)).text, /VLAN/);
      });
    }
  }

  it("-o wide shows the user's labels, but only on a terminal", async () => {
    assert.match((await run('list -o wide', 80)).text, / env=prod$/m);
    assert.match((await run('networks -o wide', 80)).text, / floor=2$/m);
    for (const line of ['list', 'networks']) assert.deepEqual(await run(`${line} -o wide`), await run(line));
    assert.doesNotMatch((await run('pools --json', 80)).text, /network_id/);
  });

  it('a message has the name on a terminal, and the ID in a pipe and in JSON', async () => {
    for (const line of ['network delete office', 'network add 10.1.0.0/25', 'network update office -d Desks']) {
      const shown = await run(line, 80);
      const piped = await run(line);
      assert.ok(piped.text.includes(id) && (await run(`${line} --json`, 80)).text.includes(id), line);
      assert.equal(
        shown.text.split('\n')[0],
        piped.text.split('\n')[0].replace(' (office)', '').replaceAll(id, 'office'),
      );
      assert.equal(shown.code, piped.code);
    }
  });

  it('an advised command has the name only while no other VRF has that name', async () => {
    for (const [vrf, expected] of [
      ['red', / lab /],
      ['blue', / net-/],
    ] as const) {
      await run(`network add 10.2.0.0/24 --name lab --vrf ${vrf}`);
      const { text } = await run(`allocate -n lab --vrf ${vrf}`, 80);
      assert.match(adviceIn(text, 'network update'), expected);
      for (const command of ['release', 'network update']) assert.equal((await run(adviceIn(text, command))).code, 0);
    }
  });

  it('status advises a command with the name of a nearly full network', async () => {
    await make('network add 10.4.0.0/27 --name tiny --gateway first');
    await make('allocate -n tiny --count 26');
    assert.match((await run('status', 80)).text, /ippool stats tiny$/m);
  });

  it('an ID stays if the user typed it, if it is part of a longer word, or if the name is beside it', () => {
    const networks = [{ id: 'net-1', name: 'lab', cidr: '10.3.0.0/24', vrf: 'default' }];
    const names = new NetworkNamer(networks);
    assert.equal(names.inMessage('net-1: use --network=net-1.'), 'lab: use --network=lab.');
    for (const text of ['resize:net-1', 'subnet-1', 'net-1-2', 'net-1.test', '/net-1', 'net-1 is named lab.']) {
      assert.equal(names.inMessage(text), text);
    }
    assert.equal(new NetworkNamer(networks, ['net-1']).inMessage('No VM net-1'), 'No VM net-1');
  });
});
