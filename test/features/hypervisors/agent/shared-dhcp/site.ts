import { join } from 'node:path';
import { cached } from '../../../../support/programs/cache.ts';
import { Hypervisor } from '../../../../support/programs/hypervisor.ts';
import { Lan } from '../../../../support/programs/lan.ts';
import { quoted } from '../../../../support/programs/machine.ts';
import { domainXml, macOf, uuidOf } from '../libvirt/xml.ts';

const SERVER = 'http://10.1.0.11:8080';
const FOLDER = '/var/lib/br0';

/** Prints whether each frame from the router reaches a guest. A marker follows it on the same CPU, so nothing is timed. */
const SEND = `
import ctypes, os, socket, sys
os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
def bound(device):
    assert ctypes.CDLL(None).setns(os.open('/run/lan/' + device, os.O_RDONLY), 0) == 0
    link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    link.bind(('eth0', 3))
    return link
sender, receiver = map(bound, sys.argv[1:])
marker = bytes.fromhex('ffffffffffff02000000009988b5')
for frame in map(bytes.fromhex, sys.stdin):
    sender.send(frame)
    sender.send(marker)
    print(int(any([each.endswith(frame[16:]) for each in iter(lambda: receiver.recv(2000), marker)])), end='')
`;

/** The script of a DHCP client that stays running. It logs each event as `EVENT ADDRESS SERVER`. */
const CLIENT = `#!/bin/sh
case $1 in bound) ip address replace $ip/$mask dev eth0 ;; deconfig) ip -4 address flush dev eth0 ;; esac
echo $1 $ip $serverid
`;

/**
 * A host on a LAN with a router, with the real service, agent, dnsmasq, and nftables. It has no libvirt: the tests call the agent as the
 * hook does, and the guest `vmN` is a network namespace with real DHCP clients. ippool's range is 10.1.0.100 to 10.1.0.199.
 */
export class Site {
  readonly host: Hypervisor;
  readonly lan: Lan;

  private constructor(host: Hypervisor, lan: Lan) {
    this.host = host;
    this.lan = lan;
  }

  /** @param leases what the router has leased before, by MAC */
  static async make(leases: Readonly<Record<string, string>>): Promise<Site> {
    let site!: Site;
    await Hypervisor.makeBare('hv1', async (host) => {
      await host.run(`ip link add br0 up address 02:00:00:00:01:00 type bridge; ip address add 10.1.0.11/24 dev br0
        ip address add fd00:1::11/64 dev br0 nodad
        for file in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e $file ] || echo 0 > $file; done`);
      site = new Site(host, await Lan.attach(host, { prefix: '10.1.0', leases }));
      await site.#setUp();
    });
    return site;
  }

  async #setUp(): Promise<void> {
    const { host } = this;
    host.write('send.py', SEND);
    host.write('client', CLIENT);
    await host.run('chmod +x client');
    await host.machine.start('ippool serve --host 10.1.0.11 --insecure-no-auth --data data', 'service.log');
    await host.machine.until(`curl --silent --fail ${SERVER}/readyz`);
    const common = { strategy: 'lowest', unique_mac: true, domain: 'vm.test' };
    const lan = { name: 'lan', cidr: '10.1.0.0/24', gateway: '10.1.0.1', ranges: ['10.1.0.100-10.1.0.199'] };
    const six = { name: 'six', cidr: 'fd00:1::/64', gateway: 'fd00:1::1', ranges: ['fd00:1::100-fd00:1::1ff'] };
    await this.api('POST', 'networks', { ...common, ...lan });
    await this.api('POST', 'networks', { ...common, ...six });
    await this.startAgent({ keep_dhcp: true });
    await this.startDnsmasq();
  }

  async api(method: string, path: string, body: object = {}): Promise<void> {
    const data = method === 'DELETE' ? '' : `--json ${quoted(JSON.stringify(body))}`;
    await this.host.run(`curl -sS --fail-with-body -X ${method} ${data} ${SERVER}/api/v1/${path}`);
  }

  /** Records the addresses that a guest has, as its adoption does. */
  record(number: number, ...ips: string[]): Promise<void> {
    const nics = [{ name: 'eth0', mac: macOf(number), networks: ['lan', 'six'], ips }];
    return this.api('PUT', `vms/${uuidOf(number)}`, { nics });
  }

  async startAgent(settings: object): Promise<void> {
    const bindings = [{ bridge: 'br0', networks: ['lan', 'six'], dnsmasq: FOLDER, ...settings }];
    this.host.write('agent.json', JSON.stringify({ server: SERVER, bindings }));
    const agent = 'echo $$ > agent.pid; exec ippool agent --config agent.json';
    await this.host.run('[ ! -e agent.log ] || mv --backup=numbered agent.log agent-before.log');
    await this.host.machine.start(`sh -c ${quoted(agent)}`, 'agent.log');
    await this.host.machine.until("grep 'is ready' agent.log");
  }

  async stopAgent(signal: 'TERM' | 'KILL'): Promise<void> {
    await this.#kill('agent.pid', signal);
  }

  async startDnsmasq(flags = ''): Promise<void> {
    await this.host
      .run(`dnsmasq --conf-file=${FOLDER}/ippool.conf --interface=br0 --except-interface=lo --bind-dynamic \
      --user=root --log-facility=/var/log/dnsmasq.log ${flags}`);
  }

  stopDnsmasq(): Promise<void> {
    return this.#kill(`${FOLDER}/pid`, 'TERM');
  }

  /** Sends the agent what the hook sends. */
  async hook(number: number, ...operations: string[]): Promise<void> {
    const nic = `<interface type='bridge'><mac address='${macOf(number)}'/><source bridge='br0'/><target dev='lan-vm${number}'/></interface>`;
    this.host.write('domain.xml', domainXml(uuidOf(number), `vm${number}`, nic));
    const curl =
      'curl -sS --fail-with-body -H X-Hook-Version:2 --unix-socket /run/ippool-agent/agent.sock --data-binary @domain.xml';
    await this.host.run(operations.map((each) => `${curl} http://agent/libvirt/${each}`).join('\n'));
  }

  /** Starts a new guest, which has not asked for an address yet. */
  async start(number: number): Promise<void> {
    await this.lan.plugIn(`vm${number}`, macOf(number));
    await this.hook(number, 'prepare', 'start');
  }

  /** Lets a guest ask for a lease. The router answers first. */
  lease(number: number): Promise<string> {
    return this.whileSlow('DHCPOFFER', () => this.lan.lease(`vm${number}`));
  }

  /** Pauses ippool's dnsmasq until the router has sent a message of some type. */
  async whileSlow<T>(type: string, ask: () => Promise<T>): Promise<T> {
    const count = `$(grep -c ${type} /var/log/router.log || true)`;
    const before = await this.host.run(`kill -STOP $(cat ${FOLDER}/pid); echo ${count}`);
    const resume = `until [ ${count} -gt ${before.trim()} ]; do sleep 0.1; done; kill -CONT $(cat ${FOLDER}/pid)`;
    const [result] = await Promise.all([ask(), this.host.run(resume)]);
    return result;
  }

  /** Starts a client that keeps its lease, and logs to `vmN.log`. */
  async startClient(number: number): Promise<void> {
    const client = `busybox udhcpc -f -t 30 -T 2 -i eth0 -p vm${number}.pid -s ./client`;
    await this.host.machine.start(`nsenter --net=/run/lan/vm${number} ${client}`, `vm${number}.log`);
    await this.host.machine.until(`grep ^bound vm${number}.log`);
  }

  /** @returns the last event of that client */
  async renew(number: number): Promise<string> {
    const events = `grep -E '^(bound|renew|nak)' vm${number}.log`;
    const before = await this.host.run(`${events} | wc -l; kill -USR1 $(cat vm${number}.pid)`);
    await this.host.machine.until(`[ $(${events} | wc -l) -gt ${before.trim()} ]`);
    return (await this.host.run(`${events} | tail -n 1`)).trim();
  }

  stopClient(number: number): Promise<void> {
    return this.#kill(`vm${number}.pid`, 'KILL');
  }

  /** Runs ISC's client until it has logged a text. It remembers its lease, and asks for it again at its next run. @returns its log */
  async dhclient(number: number, until: string, configuration = ''): Promise<string> {
    const program = quoted(join(cached('dnsmasq'), 'sbin/dhclient'));
    const files = `-cf $PWD/dhclient.conf -lf $PWD/vm${number}.leases -pf $PWD/dhclient.pid -sf /bin/true`;
    this.host.write('dhclient.conf', `reboot 60; ${configuration}`);
    await this.host.run('rm -f dhclient.log');
    const line = `echo $$ > isc.pid; exec nsenter --net=/run/lan/vm${number} ${program} -d ${files} eth0`;
    await this.host.machine.start(`sh -c ${quoted(line)}`, 'dhclient.log');
    await this.host.machine.until(`grep ${quoted(until)} dhclient.log`);
    await this.#kill('isc.pid', 'KILL');
    return this.host.run('cat dhclient.log');
  }

  /** @param payloads see ../filter/frames.ts @returns for each, 1 if it arrives and 0 if not */
  send([from, mac]: readonly [device: string, mac: string], to: string, ...payloads: string[]): Promise<string> {
    this.host.write('frames', payloads.map((each) => `ffffffffffff${mac.replaceAll(':', '')}${each}`).join('\n'));
    return this.host.run(`python3 -S send.py ${from} ${to} < frames`);
  }

  async #kill(pidFile: string, signal: string): Promise<void> {
    const pid = (await this.host.run(`cat ${pidFile}`)).trim();
    await this.host.run(`kill -${signal} ${pid}`);
    await this.host.machine.until(`! kill -0 ${pid}`);
  }
}
