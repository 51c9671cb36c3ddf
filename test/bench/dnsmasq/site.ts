import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Dnsmasq } from '../../../src/features/hypervisors/dnsmasq/dnsmasq.ts';
import type { DnsmasqEntry, DnsmasqSubnet } from '../../../src/features/hypervisors/dnsmasq/entry.ts';
import { formatAddress } from '../../../src/base/net/address.ts';
import { parseCidr } from '../../../src/base/net/cidr.ts';
import { macOf } from '../../features/hypervisors/agent/libvirt/xml.ts';
import { withLibrariesOf } from '../../features/hypervisors/dnsmasq/host.ts';
import { cached } from '../../support/programs/cache.ts';
import { quoted } from '../../support/programs/machine.ts';
import { cpuMicroseconds } from '../machine.ts';

/** The addresses in a file of names. One of them stays free, so that a new VM can change a full file. */
const BLOCK = 16;
const MAX_RETRIES = 10;

export interface Size {
  readonly names: number;
  readonly leases: number;
}

/** A real dnsmasq on a bridge of its own, whose files are kept as an agent keeps them. It ends with the PID namespace. */
export class Site {
  /** The address on which dnsmasq answers. */
  readonly server: string;
  readonly #subnet: DnsmasqSubnet;
  readonly #dnsmasq: Dnsmasq;
  readonly #blocks: number;
  #pid = 0;
  #added = 0;
  #appended = 0;

  private constructor(number: number, dnsmasq: Dnsmasq, { names }: Size) {
    this.server = `10.${number}.0.1`;
    this.#subnet = { cidr: parseCidr(`10.${number}.0.0/16`)!, gateway: this.server, domain: 'vm.test' };
    this.#dnsmasq = dnsmasq;
    this.#blocks = Math.floor(names / (BLOCK - 1));
  }

  /** @param number unique in the network namespace */
  static async start(number: number, size: Size, flags: string): Promise<Site> {
    const dir = mkdtempSync('/run/dnsmasq-');
    chmodSync(dir, 0o755);
    const dnsmasq = await Dnsmasq.open(dir);
    const site = new Site(number, dnsmasq, size);
    const entries = Array.from({ length: size.names }, (_, index) =>
      site.#entry(BLOCK + index + Math.floor(index / (BLOCK - 1)), index % (size.names / size.leases) === 0),
    );
    dnsmasq.files.replace([site.#subnet], entries);
    await dnsmasq.sync();
    const expiry = Math.floor(Date.now() / 1000) + 3600;
    const leases = entries.map(({ ip, mac }) => (mac ? `${expiry} ${mac} ${ip} * *\n` : ''));
    writeFileSync(join(dir, 'leases'), leases.join(''));
    const root = cached('dnsmasq');
    execFileSync('sh', [
      '-ec',
      `ip link add br${number} up type bridge; ip address add ${site.server}/16 dev br${number}
      ${withLibrariesOf(root)} ${quoted(join(root, 'usr/sbin/dnsmasq'))} --conf-file=${dir}/ippool.conf \
        --interface=br${number} --except-interface=lo --bind-dynamic --log-facility=${dir}/log ${flags}`,
    ]);
    site.#pid = Number(readFileSync(join(dir, 'pid'), 'utf8'));
    // The list of the names that dnsmasq does not forward is written only after many idle passes.
    while (readFileSync(join(dir, 'local-names')).length === 0) await site.sync();
    assert.equal(dnsmasq.leases().length, size.leases);
    return site;
  }

  /** Adds a VM on another host, each time to another file of names. */
  add(): void {
    assert.ok(++this.#added <= this.#blocks, 'no file of names has a free address left');
    const entry = this.#lastEntry(false);
    this.#dnsmasq.files.set(entry.ip, entry);
  }

  /** Makes the VM of the last {@link add} a guest of this host. */
  addMac(): void {
    const entry = this.#lastEntry(true);
    this.#dnsmasq.files.set(entry.ip, entry);
  }

  /** Removes the VM of the last {@link add}. */
  remove(): void {
    this.#dnsmasq.files.set(this.#lastEntry(false).ip, undefined);
  }

  /** Adds a VM on another host at the next address after all others, as the default strategy does. */
  append(): void {
    const entry = this.#entry(BLOCK * (this.#blocks + 2) + this.#appended++, false);
    this.#dnsmasq.files.set(entry.ip, entry);
  }

  /** Waits until dnsmasq has caught up. A full socket can lose the query with which a pass waits, so a silent dnsmasq is asked again. */
  async sync(): Promise<void> {
    let problem = await this.#dnsmasq.sync();
    for (let retry = 0; retry < MAX_RETRIES && this.#dnsmasq.isSilent; retry++) problem = await this.#dnsmasq.sync();
    assert.equal(problem, undefined);
  }

  /** Returns the milliseconds of CPU time that dnsmasq needs to follow a change. */
  async costOf(change: () => void): Promise<number> {
    const before = cpuMicroseconds(this.#pid);
    change();
    await this.sync();
    return (cpuMicroseconds(this.#pid) - before) / 1000;
  }

  /** A clock in milliseconds that stops while dnsmasq waits for a core, so that other work on the machine does not count. */
  now(): number {
    const waitedNs = Number(readFileSync(`/proc/${this.#pid}/schedstat`, 'latin1').split(' ')[1]);
    return performance.now() - waitedNs / 1e6;
  }

  #lastEntry(isLocal: boolean): DnsmasqEntry {
    return this.#entry(BLOCK * this.#added + BLOCK - 1, isLocal);
  }

  #entry(offset: number, isLocal: boolean): DnsmasqEntry {
    const ip = formatAddress(4, this.#subnet.cidr.base + BigInt(offset));
    return { ip, subnet: this.#subnet, name: `vm${offset}`, mac: isLocal ? macOf(offset) : undefined };
  }
}
