// What ippool asks of a real dnsmasq under load, according to its log. The tests build on each other.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { hookSettings } from '../../../../src/features/hypervisors/agent/hooks/hook-settings.ts';
import { domainXml, interfaceXml, macOf, uuidOf } from '../agent/libvirt/xml.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { Host, missingHost } from './host.ts';

const DIR = '/var/lib/dnsmasq';
const SOCKET = '/run/agent.sock';
const HOOK = fileURLToPath(new URL('../../../../config/libvirt/hook.sh', import.meta.url));
const NAMES = 1000;

describe('dnsmasq under load', { skip: missingHost() }, () => {
  let host: Host;
  const write = (name: string, text: string) => writeFileSync(join(host.machine.folder, name), text);
  const signal = (name: string) => host.run(`kill -${name} $(cat ${DIR}/pid)`);

  function send(method: string, path: string, body: object): Promise<string> {
    write('body.json', JSON.stringify(body));
    return host.run(`curl -sS --fail-with-body -o response.log -X ${method} --json @body.json \
      http://127.0.0.1:8080/api/v1/${path}`);
  }

  /** Calls the hook, which must succeed, and resolves with the address. */
  async function start(number: number): Promise<string> {
    write('domain.xml', domainXml(uuidOf(number), `vm${number}`, interfaceXml(macOf(number), "network='lan'")));
    const variables = await host.run(
      `IPPOOL_HOOK_SETTINGS=$PWD/hook.conf ${quoted(HOOK)} vm prepare begin - < domain.xml`,
    );
    return /VM_NIC0_IP='(.*)'/.exec(variables)?.[1] ?? assert.fail(variables);
  }

  async function lease(number: number): Promise<string | undefined> {
    const stdout = await host.run(`nsenter --net=/run/netns/guest sh -c 'ip link set eth0 address ${macOf(number)}
      busybox udhcpc -i eth0 -f -q -n -t 1 -T 30 -s /bin/true 2>&1'`);
    return /lease of (\S+) obtained/.exec(stdout)?.[1];
  }

  /** What dnsmasq logs during a task. */
  async function logOf(task: () => Promise<unknown>): Promise<string> {
    await host.run(': > dnsmasq.out');
    await task();
    return host.run('cat dnsmasq.out');
  }

  const noticedIn = (log: string) => log.match(/(?<=inotify: \/var\/lib\/dnsmasq\/)\w+/g)?.sort() ?? [];
  const reloadsIn = (log: string) => log.match(/cleared cache/g)?.length ?? 0;

  before(async () => {
    host = await Host.make();
    await host.run(`ip netns add guest; ip link add br0 up type bridge; ip address add 10.88.0.1/16 dev br0
      ip link add port0 master br0 up type veth peer name eth0 netns guest
      nsenter --net=/run/netns/guest ip link set eth0 up`);
    await host.serve('ippool serve --network 10.88.0.0/16 --strategy lowest --data data');
    await send('PATCH', 'networks/default', { unique_mac: true, domain: 'vm.test' });
    const bindings = [{ libvirt_network: 'lan', networks: ['default'], dnsmasq: DIR }];
    const settings = { host: 'hv1', socket: SOCKET, state_dir: `${host.machine.folder}/state`, bindings };
    write('agent.json', JSON.stringify(settings));
    write('hook.conf', hookSettings(settings));
    await host.machine.start('ippool agent --config $PWD/agent.json', 'agent.log');
    await host.machine.until(`test -S ${SOCKET} && grep dhcp-range ${DIR}/ippool.conf`);
    // With --local, as in a libvirt network, there is no list of names whose later reloads the tests would count.
    await host.run(`dnsmasq --conf-file=${DIR}/ippool.conf --interface=br0 --except-interface=lo --bind-dynamic \
      --local=/vm.test/ --log-queries --log-facility=$PWD/dnsmasq.out`);
    await start(1);
  });
  after(() => host.machine.stop());

  it('dnsmasq reloads once for many changed files, instead of reading each file on its own', async () => {
    // Each name is in a file of its own, and the first one replaces a file.
    const requests = Array.from({ length: NAMES }, (_, index) => {
      const name = `other${index}`;
      const offset = 16 * index + 15;
      return { network: 'default', vm_id: name, hostname: name, ip: `10.88.${offset >> 8}.${offset & 255}` };
    });
    const log = await logOf(async () => {
      await send('POST', 'allocations/bulk', { atomic: true, requests });
      await host.machine.until(`busybox nslookup -type=A other${NAMES - 1}.vm.test 10.88.0.1`);
    });
    assert.deepEqual([noticedIn(log), reloadsIn(log)], [[], 1]);
    assert.deepEqual(await host.resolve('A', 'other0.vm.test'), ['10.88.0.15']);
    assert.deepEqual(await host.resolve('A', 'vm1.vm.test'), ['10.88.0.2']);
    assert.equal(await host.run(`find ${DIR} -name '.*'`), '');
  });

  it('when a VM starts, dnsmasq reads the changed DHCP, hosts, and options files without a full reload', async () => {
    const log = await logOf(() => start(2));
    // If the agent learns the name before the MAC, the file of names changes again for the lease label.
    assert.match(noticedIn(log).join(), /^dhcp,hosts,(hosts,)?options$/);
    assert.equal(reloadsIn(log), 0);
    assert.equal(await lease(2), '10.88.0.3');
  });

  it("removing a VM's address causes one full dnsmasq reload, and dnsmasq does not also read each changed file separately", async () => {
    const nics = [{ name: 'eth0', networks: ['default'], mac: macOf(9) }];
    await send('PUT', 'vms/gone', { host: 'hv1', nics });
    await host.machine.until(`grep -r ${macOf(9)} ${DIR}/dhcp`);
    await start(2); // waits until dnsmasq has followed
    const log = await logOf(async () => {
      await host.run('ippool vm delete gone');
      await host.machine.until(`! grep -r ${macOf(9)} ${DIR}/dhcp`);
      await start(2);
    });
    assert.deepEqual([noticedIn(log), reloadsIn(log)], [[], 1]);
  });

  it("a VM's start hook waits until a stalled dnsmasq has worked through its backlog of DHCP requests", async () => {
    const mac = macOf(1).replaceAll(':', '');
    const discover = `01010600${'0'.repeat(48)}${mac}${'0'.repeat(404)}63825363350101ff`;
    write(
      'flood.cjs',
      `const socket = require('node:dgram').createSocket('udp4');
      let left = 100;
      const next = () => (left-- > 0 ? socket.send(Buffer.from('${discover}', 'hex'), 67, '10.88.0.1', next) : socket.close());
      next();`,
    );
    let ip: string | undefined;
    const log = await logOf(async () => {
      await signal('STOP');
      await host.run(`${quoted(process.execPath)} flood.cjs`);
      const started = start(3);
      await host.machine.until("grep 'did not answer a DNS query' agent.log");
      await signal('CONT');
      ip = await started;
    });
    const beforeLastQuery = log.slice(0, log.lastIndexOf('query[TXT] version.bind'));
    assert.equal(beforeLastQuery.match(/DHCPDISCOVER/g)?.length, 100);
    assert.equal(await lease(3), ip);
  });
});
