import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RAISED_LIMITS_ENV } from '../../../support/limit.ts';
import { cached } from '../../../support/programs/cache.ts';
import { Machine, missingMachine, quoted } from '../../../support/programs/machine.ts';
import { missingProgram } from '../../../support/programs/tools.ts';

/** For `skip`: why a host cannot be made, or false. */
export function missingHost(): string | false {
  return missingMachine({ busybox: 'busybox-static', mount: 'mount' }) || missingProgram(() => cached('dnsmasq'));
}

/** A hypervisor in namespaces of its own, with `dnsmasq`, `dhclient`, and `ping` on the PATH, and an empty /var/lib and /run. */
export class Host {
  readonly machine: Machine;

  private constructor(machine: Machine) {
    this.machine = machine;
  }

  /** The parameters are those of {@link Machine.make}. */
  static async make(programs: readonly string[] = [], packages: readonly string[] = []): Promise<Host> {
    const host = new Host(await Machine.make(programs, packages, RAISED_LIMITS_ENV));
    const root = cached('dnsmasq');
    host.install('dnsmasq', `${withLibrariesOf(root)} ${quoted(join(root, 'usr/sbin/dnsmasq'))}`);
    host.install('dhclient', quoted(join(root, 'sbin/dhclient')));
    host.install('ping', 'busybox ping');
    await host.run('mount -t tmpfs none /var/lib; mount -t tmpfs none /run');
    // dnsmasq has no upstream server.
    await host.run('[ ! -e /etc/resolv.conf ] || mount --bind /dev/null /etc/resolv.conf');
    return host;
  }

  /** Puts a command on the PATH. */
  install(name: string, command: string): void {
    writeFileSync(join(this.machine.folder, 'bin', name), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  }

  /** Runs lines of shell, which must succeed, and resolves with their output. */
  async run(lines: string): Promise<string> {
    const { code, stdout, stderr } = await this.machine.run(`set -e; ${lines}`);
    assert.equal(code, 0, `${lines}\n${stdout}${stderr}`);
    return stdout;
  }

  /** Starts `ippool serve` with the umask of the systemd unit, and waits until it is ready. */
  async serve(command: string): Promise<void> {
    await this.machine.start(`sh -c ${quoted(`echo $$ > ippool.pid; umask 077; exec ${command}`)}`, 'ippool.log');
    await this.machine.until('curl --silent --fail http://127.0.0.1:8080/readyz');
  }

  async crash(): Promise<void> {
    const pid = readFileSync(join(this.machine.folder, 'ippool.pid'), 'utf8').trim();
    await this.run(`kill -9 ${pid}`);
    await this.machine.until(`! kill -0 ${pid}`);
  }

  /** Asks for an IPv6 address on `eth0` of the namespace `guest`, with a DUID that is derived from the MAC. */
  async solicit(mac: string): Promise<Record<string, string>> {
    const inGuest = 'nsenter --net=/run/netns/guest';
    const files = `-cf $PWD/dhclient.conf -lf $PWD/${mac}.leases -pf $PWD/dhclient.pid -sf $PWD/bin/bound6`;
    this.install('bound6', `sh -c '[ "$reason" != BOUND6 ] || env > ${this.machine.folder}/bound6'`);
    await this
      .run(`echo 'timeout 30; request dhcp6.name-servers, dhcp6.domain-search, dhcp6.sntp-servers, dhcp6.bootfile-url;' > dhclient.conf
      rm -f bound6
      for change in down 'address ${mac}' up; do ${inGuest} ip link set eth0 $change; done`);
    await this.machine.until(`${inGuest} ip -6 address show dev eth0 -tentative | grep fe80`);
    // Killing the client leaves its lease behind, as destroying a VM does.
    await this.run(`${inGuest} dhclient -6 -1 -D LL ${files} eth0 > dhclient.log 2>&1`);
    await this.machine.until('kill -9 $(cat dhclient.pid) && rm dhclient.pid');
    return variablesIn(await this.run('cat bound6'));
  }

  /** The answers of the DNS server at 10.88.0.1, sorted. */
  async resolve(type: 'A' | 'AAAA' | 'PTR', name: string): Promise<string[]> {
    const { stdout } = await this.machine.run(
      `busybox nslookup ${type === 'PTR' ? '' : `-type=${type}`} ${quoted(name)} 10.88.0.1`,
    );
    assert.doesNotMatch(stdout, /timed out/);
    const answers = stdout.slice(stdout.indexOf('\n\n')).matchAll(/(?:^Address: |name = )(\S+)/gm);
    return [...answers].map(([, answer]) => String(answer)).sort();
  }
}

/**
 * Lines of shell after which dnsmasq has no DNS socket on an IPv4 address that the host has. In practice, a race with the deletion of an
 * interface causes this. Here, dnsmasq misses the return of the address, because its netlink socket overflows.
 *
 * @param address with its prefix length
 */
export function closeDnsSocket(pidFile: string, device: string, address: string): string {
  // The multicast groups of dnsmasq, and the size of the queue. Further events are lost until that is empty.
  const HAS_QUEUED_EVENTS = ' 00000550 [1-9]';
  return `ip address del ${address} dev ${device}
    while ss -uln | grep -F ${address.split('/')[0]}:53 > /dev/null; do sleep 0.1; done
    kill -STOP $(cat ${pidFile})
    seq -f 'route add blackhole 192.0.2.1 table 99 metric %g' 2000 | ip -batch -; ip route flush table 99
    ip address add ${address} dev ${device}
    kill -CONT $(cat ${pidFile})
    while grep -qE '${HAS_QUEUED_EVENTS}' /proc/net/netlink; do sleep 0.1; done`;
}

/** Reads the output of `env`. */
export function variablesIn(text: string): Record<string, string> {
  return Object.fromEntries([...text.matchAll(/^(\w+)=(.*)$/gm)].map(([, name = '', value = '']) => [name, value]));
}

/** The beginning of a command that runs an unpacked program. */
export function withLibrariesOf(root: string): string {
  const folders = ['usr/lib', 'lib'].map((lib) => `${quoted(join(root, lib))}/$(uname -m)-linux-gnu`);
  return `env LD_LIBRARY_PATH=${folders.join(':')}`;
}
