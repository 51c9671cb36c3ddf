import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { compiled } from '../../../../support/bundle.ts';
import { missingMachine, quoted } from '../../../../support/programs/machine.ts';
import { AS_AGENT, Lan } from './lan.ts';

const GET = 'curl -sf http://127.0.0.1:8080';
const PRINTER = '02:00:00:00:00:0a';
const CAMERA = '02:00:00:00:00:0b';
const GUEST = '52:54:00:00:00:01';
/** Opens tap0 as QEMU does (TUNSETIFF), and keeps sending a frame from the guest's MAC. */
const TAP = `open T, '+<', '/dev/net/tun' or die; ioctl T, 0x400454ca, $_ = pack 'Z16 s x22', 'tap0', 0x1002 or die;
  while (1) { syswrite T, pack 'H* x46', 'ffffffffffff${GUEST.replaceAll(':', '')}88b5'; sleep 1 }`;

async function serve({ machine }: Lan): Promise<void> {
  await machine.start(`sh -c 'echo $$ > serve.pid; exec ippool serve --db data'`, 'serve.log');
  await machine.until(`${GET}/api/v1/networks`);
}

async function startLan(t: TestContext): Promise<Lan> {
  const lan = await Lan.make(t, '10.9.0.1/28');
  await serve(lan);
  await lan.run('ippool network add 10.9.0.0/28 --name lan --gateway 10.9.0.1 --unique-mac --strategy lowest');
  await lan.plug('printer', PRINTER, '10.9.0.2/28');
  return lan;
}

async function startAgent({ machine }: Lan): Promise<void> {
  const bindings = [{ networks: ['lan'], dnsmasq: join(machine.folder, 'dnsmasq'), observe: true }];
  const settings = { host: 'hv1', state_dir: join(machine.folder, 'state'), bindings };
  writeFileSync(join(machine.folder, 'agent.json'), JSON.stringify(settings));
  await machine.start(`${AS_AGENT} ippool agent --config agent.json`, 'agent.log');
}

const talk = (device: string, ip: string) => `ip netns exec ${device} bash -c 'echo > /dev/udp/${ip}/9'`;
const shows = (ip: string, text: string, network = 'lan') =>
  `${GET}/api/v1/networks/${network}/addresses/${ip} | grep '"last_seen":{[^}]*${text}'`;

describe('an agent that observes', { skip: missingMachine() }, () => {
  it('allocation skips the addresses of a device whose traffic the agent has seen, and of a silent device that ippool sweep has found', async (t) => {
    const lan = await startLan(t);
    await lan.plug('camera', CAMERA, '10.9.0.3/28');
    await lan.run(talk('printer', '10.9.0.1'));
    await startAgent(lan);
    await lan.machine.until(shows('10.9.0.2', PRINTER));
    await lan.run(shows('10.9.0.1', 'interface'));
    assert.doesNotMatch(await lan.run('ippool address 10.9.0.3'), /Last seen/);
    assert.match(await lan.run(`${AS_AGENT} ippool sweep -c agent.json`), new RegExp(`10.9.0.3 +${CAMERA}`));
    assert.match((await lan.machine.run('ippool sweep -c agent.json 10.8.0.0/24')).stderr, /choose from 10.9.0.0\/28/);

    await lan.run('kill $(cat serve.pid)');
    await lan.machine.until('! kill -0 $(cat serve.pid)');
    await serve(lan);
    assert.equal(JSON.parse(await lan.run('ippool allocate -n lan --vm web --json')).ip, '10.9.0.4');
    assert.match(
      await lan.run('ippool address 10.9.0.3'),
      new RegExp(`Last seen: .*Z with the unexpected MAC ${CAMERA}, by hv1`),
    );
  });

  it('an agent reports the devices that it sees on the LAN, and reports an address conflict until the conflicting device is unplugged', async (t) => {
    const lan = await startLan(t);
    const { machine } = lan;
    await lan.run(`
      ippool network add fd00:9::/64 --name six --gateway fd00:9::1 --unique-mac
      ip address add fd00:9::1/64 dev br0 nodad
      ip -n printer address add fd00:9::2/64 dev eth0 nodad
      ip ntable change name arp_cache dev br0 base_reachable 1000 delay_probe 100 retrans 100
      ip tuntap add tap0 mode tap
      ip link set tap0 master br0 up
      ippool allocate -n lan --vm web --ip 10.9.0.2 --mac 52:54:00:00:00:02
      ${talk('printer', '10.9.0.1')}`);
    await machine.start(`perl -e ${quoted(TAP)}`, 'tap.log');
    const rounds = await compiled(join(import.meta.dirname, 'rounds.ts'));
    await machine.start([AS_AGENT, process.execPath, ...rounds].join(' '), 'rounds.log');
    const conflicts = (count: number) => `${GET}/metrics | grep -x 'ippool_drift{kind="mac_mismatch"} ${count}'`;
    await machine.until(conflicts(1));
    assert.match(await lan.run('ippool list --seen'), new RegExp(`Z +${PRINTER}`));
    assert.doesNotMatch(await lan.run('ippool list'), /Seen/);

    await machine.until(`${talk('printer', 'fd00:9::1')}; ${shows('fd00:9::2', PRINTER, 'six')}`);
    const guests = `${GET}/api/v1/discovery/resources?kind=vm`;
    await machine.until(`${guests} | grep ${GUEST}`);
    assert.equal(JSON.parse(await lan.run(guests)).length, 2, 'one guest in two networks');
    await lan.run(`
      ippool allocate -n lan --vm db --ip 10.9.0.5 --mac ${GUEST}
      echo '4102444800 ${GUEST} 10.9.0.5 db *' > dnsmasq/leases`);
    await machine.until(shows('10.9.0.5', 'lease'));

    await lan.run(`${conflicts(1)}; ip -n printer link set eth0 down; touch hurry`);
    await machine.until(conflicts(0));
  });
});
