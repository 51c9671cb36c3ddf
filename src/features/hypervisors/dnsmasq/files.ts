import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { unwritableText } from '../../../base/process/folder.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { type Cidr, contains, formatCidr, overlaps, parseCidr } from '../../../base/net/cidr.ts';
import { DnsDomains } from '../../../base/net/host-name.ts';
import { filesPerBatch, isReloadCheaper } from './cost.ts';
import { DNS_RULES_FILE, dnsRulesText } from './dns-rules.ts';
import type { DnsmasqEntry, DnsmasqSubnet, OwnSettings } from './entry.ts';
import {
  createDnsmasqFolder,
  DnsmasqFolder,
  FILES_PER_TURN,
  isDiskFull,
  readIfExists,
  writeNoticed,
  writeUnnoticed,
} from './folder.ts';
import {
  configText,
  dhcpLine,
  hostsLine,
  includeLine,
  macInDhcpLine,
  namesInHostsLine,
  serversFileLine,
} from './format.ts';
import {
  isLeaseLabel,
  labelDhcpLine,
  leaseLabelOf,
  LABELS_ADDRESS,
  labelsHostsLine,
  MIN_LABELED_SIZE,
} from './lease-labels.ts';
import type { DnsmasqLease } from './leases.ts';
import { MacClaims, type MacConflict, type MacSurroundings } from './mac-claims.ts';
import { NameClaims, type NameFault } from './name-claims.ts';
import { bootsByHttp, nicOptionLines, optionLines } from './options.ts';
import { staticHostConflicts } from './static-hosts.ts';
import { tagOf, tagsText } from './tags.ts';

/** A change of the files, and the follow-up that it needs in dnsmasq, such as a reload. */
export interface DnsmasqChange {
  /** The address whose lease is out of date, if there is one. */
  readonly ip?: string;
  /** The MAC to which DHCP has offered the address until now. */
  readonly formerMac?: string | undefined;
  /** dnsmasq reads a new file by itself, but forgets DHCP lines and options only when it reloads. */
  readonly needsReload?: boolean;
  /** Whether a name has been removed or replaced. */
  readonly dropsName?: boolean;
}

interface FileSurroundings extends MacSurroundings {
  /** Whether dnsmasq is known to have a `servers-file` besides the one in our configuration file. */
  readonly hasOtherServersFile: () => boolean;
  /** Waits until dnsmasq has read the changed files and answered the waiting queries. Resolves with false if it does not answer soon. */
  readonly catchUp: () => Promise<boolean>;
}

/** The new text of a file, or undefined if the file is to be removed. */
interface Edit {
  readonly folder: DnsmasqFolder;
  readonly key: string;
  readonly text: string | undefined;
}

/**
 * Holds the subnets and entries that dnsmasq should serve, and writes them to these files:
 *
 *     DIR/ippool.conf    the subnets, and the paths below
 *     DIR/tags.conf      the tags of MACs and firmware; only an upgrade of ippool changes it
 *     DIR/dns.nft        who may send DNS queries; see dns-rules.ts
 *     DIR/local-names    the names that dnsmasq does not forward; see local-names.ts
 *     DIR/options/       a file for each subnet, and for each address whose NIC has options of its own
 *     DIR/dhcp/          a file for each address that DHCP offers
 *     DIR/hosts/         files of names, each for a few addresses
 */
export class Files {
  readonly configPath: string;
  readonly tagsPath: string;
  readonly localNamesPath: string;
  readonly #dir: string;
  readonly #own: OwnSettings;
  readonly #dhcp: DnsmasqFolder;
  readonly #hosts: DnsmasqFolder;
  readonly #options: DnsmasqFolder;
  #subnets: readonly DnsmasqSubnet[] = [];
  /** The CIDRs that still have a file of options, but no longer belong to a subnet. */
  #formerCidrs: readonly Cidr[] = [];
  #domains = new DnsDomains();
  readonly #claims = new NameClaims();
  readonly #macs = new MacClaims();
  readonly #surroundings: FileSurroundings;
  #entries = new Map<string, DnsmasqEntry>();
  /** The addresses whose files may be out of date. */
  readonly #dirty = new Set<string>();
  #isAllDirty = true;
  #needsScan = true;
  #unwritten: readonly string[] = [];
  /** Whether the last scan found that dnsmasq has a `servers-file` besides ours. */
  #hasOtherServersFile = false;
  #resolverFamilies: readonly Cidr['family'][] = [];
  #omittedTags: readonly string[] = [];
  /** Whether dnsmasq's configuration allows lease labels. Undefined until a running dnsmasq has been seen. */
  #allowsLabels: boolean | undefined;
  /** Whether leases get labels. After a restart, this is read back from the files. */
  #usesLabels = false;

  /** @param dir an absolute path */
  constructor(dir: string, own: OwnSettings, surroundings: FileSurroundings) {
    this.#surroundings = surroundings;
    this.#dir = dir;
    this.#own = own;
    this.configPath = join(dir, 'ippool.conf');
    this.tagsPath = join(dir, 'tags.conf');
    this.localNamesPath = join(dir, 'local-names');
    this.#dhcp = new DnsmasqFolder(join(dir, 'dhcp'));
    this.#hosts = new DnsmasqFolder(join(dir, 'hosts'));
    this.#options = new DnsmasqFolder(join(dir, 'options'));
  }

  get subnets(): readonly DnsmasqSubnet[] {
    return this.#subnets;
  }

  /** Whether some options depend on the file at {@link tagsPath}. */
  get needsTags(): boolean {
    const isWithheld = (ip: string) => this.#entries.get(ip)?.defaultRoute === 'withheld';
    return (
      this.#subnets.some((subnet) => subnet.boot_file_uefi !== undefined || bootsByHttp(subnet)) ||
      [...this.#options.keys].some(isWithheld)
    );
  }

  /** The DNS names, as of the last {@link write}. */
  get names(): Pick<NameClaims, 'size' | 'ofOneFamily'> {
    return this.#claims;
  }

  /** The MAC conflicts, as of the last {@link write}. */
  get conflicts(): MacConflict[] {
    return this.#macs.conflicts;
  }

  /** The addresses whose DHCP files the last {@link write} could not write, because the disk was full. */
  get unwritten(): readonly string[] {
    return this.#unwritten;
  }

  /** Finds the entries that conflict with `hosts`, the static hosts that dnsmasq has from other sources. */
  conflictsWith(hosts: readonly string[]): MacConflict[] {
    return staticHostConflicts(hosts, this.#macs);
  }

  /** See {@link NameClaims.faultOf}. Returns undefined for an address whose changes are still waiting for a {@link write}. */
  nameFaultAt(ip: string, own: readonly string[]): NameFault | undefined {
    const entry = this.#isAllDirty || this.#dirty.has(ip) ? undefined : this.#entries.get(ip);
    return entry && this.#claims.faultOf(entry, own);
  }

  get(ip: string): DnsmasqEntry | undefined {
    return this.#entries.get(ip);
  }

  /** Sets the entry of an address. An undefined entry stops serving the address. */
  set(ip: string, entry: DnsmasqEntry | undefined): void {
    if (entry) this.#entries.set(ip, entry);
    else this.#entries.delete(ip);
    this.#dirty.add(ip);
  }

  /** Replaces everything. @param subnets must not overlap */
  replace(subnets: readonly DnsmasqSubnet[], entries: readonly DnsmasqEntry[]): void {
    this.#subnets = subnets;
    this.#domains = new DnsDomains(subnets);
    this.#entries = new Map(entries.map((entry) => [entry.ip, entry]));
    this.#isAllDirty = true;
  }

  /** Omits our default resolvers for the families in which dnsmasq is configured with its own, which our tagged option would override. */
  omitDefaultResolvers(families: readonly Cidr['family'][]): void {
    this.#isAllDirty ||= families.join() !== this.#resolverFamilies.join();
    this.#resolverFamilies = families;
  }

  /** Writes the options of these subnets without their tags; see `needsUntaggedOptions`. */
  omitTags(subnets: readonly DnsmasqSubnet[]): void {
    const tags = subnets.map(({ cidr }) => tagOf(cidr));
    this.#isAllDirty ||= tags.join() !== this.#omittedTags.join();
    this.#omittedTags = tags;
  }

  /** See {@link ./lease-labels.ts}. Until the first call, the files keep the labels that they have. */
  allowLabels(isAllowed: boolean): void {
    this.#allowsLabels = isAllowed;
  }

  /** Whether a file of names has the lease label of an address. */
  hasLabel(ip: string): boolean {
    return this.#hosts.get(blockOf(ip))?.includes(` ${leaseLabelOf(ip)}\n`) ?? false;
  }

  /** Makes the next {@link write} reread the files from disk instead of relying on their cached contents. */
  distrust(): void {
    this.#needsScan = true;
  }

  /**
   * Writes the files that are out of date. After an error, the next call continues. Only one call may run at a time.
   *
   * @param readLeases returns the leases that dnsmasq has
   * @returns the problem if the disk is too full for some files. Even then, no file keeps a DHCP entry that was removed
   */
  async write(
    onChange: (change: DnsmasqChange) => void,
    readLeases: () => readonly DnsmasqLease[],
  ): Promise<string | undefined> {
    const unwritten: string[] = [];
    let problem: string | undefined;
    try {
      if (this.#needsScan) await this.#scan();
      this.#decideOnLabels();
      const edits = await this.#findEdits(onChange);
      if (edits.length === 0) return undefined;
      const leases = readLeases();
      const load = {
        files: edits.length,
        names: this.#entries.size + edits.length,
        leases: leases.filter((lease) => 'mac' in lease && !lease.isLabeled).length,
        dhcpLines: this.#dhcp.size,
        usesLabels: this.#usesLabels,
      };
      const needsReload =
        edits.some(({ folder, key }) => folder !== this.#hosts && folder.get(key) !== undefined) ||
        // If the PTR record of an address comes from the name of its lease, a label in a changed file could get a second one.
        leases.some(({ ip }) => this.#getsLabel(ip) && !this.hasLabel(ip)) ||
        isReloadCheaper(load);
      onChange({ needsReload });
      // Pause for dnsmasq's clients only if nothing but names change, because a VM's start waits for its DHCP and option files.
      let isPaced = !needsReload && edits.every(({ folder }) => folder === this.#hosts);
      const batch = filesPerBatch(load);
      for (const [index, { folder, key, text }] of edits.entries()) {
        if (isPaced && index > 0 && index % batch === 0) isPaced = await this.#surroundings.catchUp();
        const write = needsReload ? writeUnnoticed : writeNoticed;
        try {
          folder.set(key, text, write);
        } catch (cause) {
          if (!isDiskFull(cause)) throw cause;
          if (folder === this.#dhcp && macInDhcpLine(folder.get(key)) !== macInDhcpLine(text)) {
            folder.set(key, undefined, write);
          }
          if (folder !== this.#hosts) unwritten.push(key);
          problem ??= unwritable(this.#dir, cause);
          this.#isAllDirty = true;
        }
        if (index % FILES_PER_TURN === FILES_PER_TURN - 1) await nextTurn();
      }
      if (edits.some(({ folder }) => folder === this.#options)) this.#updateConfig();
      return problem;
    } catch (cause) {
      this.#needsScan = true; // a folder may have been removed
      this.#isAllDirty = true;
      throw new Error(unwritable(this.#dir, cause), { cause });
    } finally {
      this.#unwritten = unwritten;
    }
  }

  /** Once the files have labels, they keep them at any size, so that a network near the threshold does not cause a reload at each change. */
  #decideOnLabels(): void {
    if (this.#allowsLabels === undefined) return;
    const usesLabels = this.#allowsLabels && (this.#usesLabels || this.#entries.size >= MIN_LABELED_SIZE);
    this.#isAllDirty ||= usesLabels !== this.#usesLabels;
    this.#usesLabels = usesLabels;
  }

  /** Whether an address gets a lease label. dnsmasq selects a label by the MAC alone, so the MAC must have no other IPv4 line. */
  #getsLabel(ip: string): boolean {
    const mac = this.#usesLabels ? this.#macs.servedAt(ip)?.mac : undefined;
    if (mac === undefined || this.#claims.grantedTo(ip).length === 0) return false;
    const served = this.#macs.entriesOf(mac, 4).filter((entry) => this.#macs.servedAt(entry.ip));
    return served.length === 1 && served[0]?.ip === ip;
  }

  async #findEdits(onChange: (change: DnsmasqChange) => void): Promise<Edit[]> {
    const edits: Edit[] = [];
    const blocks = new Map<string, string[]>();
    if (this.#isAllDirty) {
      this.#writeSubnets(onChange);
      for (const block of this.#hosts.keys) blocks.set(block, []);
    }

    const addToBlock = (ip: string) => {
      const block = blockOf(ip);
      if (blocks.has(block)) blocks.get(block)?.push(ip);
      else blocks.set(block, [ip]);
    };
    const dirty = [...this.#dirty];
    for (const [index, ip] of dirty.entries()) {
      this.#dirty.delete(ip);
      this.#macs.set(ip, this.#entries.get(ip));
      this.#claims.set(ip, this.#entries.get(ip), this.#domains);
      addToBlock(ip);
      if (index % FILES_PER_TURN === FILES_PER_TURN - 1) await nextTurn();
    }

    const rivals = await this.#macs.settle(
      ({ ip, mac }) => macInDhcpLine(this.#dhcp.get(ip)) === mac,
      this.#surroundings,
    );
    const renamed = this.#claims.settle((ip, name) =>
      namesInHostsLine(this.#hostsLines(blockOf(ip)).get(ip)).includes(name),
    );
    [...rivals, ...renamed].forEach(addToBlock);

    // The names come first, because a DHCP line must not have a label before the file of names has it.
    for (const [index, [block, ips]] of [...blocks].entries()) {
      edits.push(...this.#hostsEdit(block, ips, onChange));
      if (index % FILES_PER_TURN === FILES_PER_TURN - 1) await nextTurn();
    }
    for (const [index, ip] of [...new Set([...dirty, ...rivals, ...renamed])].entries()) {
      edits.push(...this.#optionsEdit(ip), ...this.#dhcpEdit(ip, onChange));
      if (index % FILES_PER_TURN === FILES_PER_TURN - 1) await nextTurn();
    }
    return edits;
  }

  async #scan(): Promise<void> {
    createDnsmasqFolder(this.#dir);
    this.#hasOtherServersFile = this.#surroundings.hasOtherServersFile();
    const tags = tagsText();
    if (readIfExists(this.tagsPath) !== tags) writeNoticed(this.tagsPath, tags);
    if (!existsSync(this.localNamesPath)) writeNoticed(this.localNamesPath, '');
    for (const folder of [this.#dhcp, this.#hosts, this.#options]) {
      // A running dnsmasq does not watch a new folder. Rewriting the configuration file makes us report that it needs a restart.
      if (folder.create()) writeNoticed(this.configPath, this.#configAfter(readIfExists(this.configPath)));
      if (await folder.scan()) this.#isAllDirty = true;
    }
    this.#usesLabels ||= [...this.#dhcp.keys].some((ip) => this.#dhcp.get(ip)?.includes(leaseLabelOf(ip)));
    this.#needsScan = false;
    if (!this.#isAllDirty) this.#updateConfig();
  }

  /**
   * Returns the new text of the configuration file. dnsmasq does not start with two `servers-file` settings, and we may not see all of its
   * configuration. So that line is written to a new file, but never added to an existing file.
   */
  #configAfter(current: string | undefined): string {
    const line = serversFileLine(this.localNamesPath);
    const hasLine = !this.#hasOtherServersFile && (current?.includes(line) ?? true);
    return configText(this.#dir, this.#subnets, this.#own) + (hasLine ? line : '') + includeLine(this.tagsPath);
  }

  /**
   * Updates the configuration file. A file from an earlier release does not include the tags, and is left unchanged until they are needed,
   * so that an upgrade needs no restart of dnsmasq.
   */
  #updateConfig(): void {
    this.#updateDnsRules();
    const current = readIfExists(this.configPath);
    if (current === configText(this.#dir, this.#subnets, this.#own) && !this.needsTags) return;
    const text = this.#configAfter(current);
    if (text !== current) writeNoticed(this.configPath, text);
  }

  #updateDnsRules(): void {
    const { bridge } = this.#own;
    if (bridge === undefined) return;
    const path = join(this.#dir, DNS_RULES_FILE);
    const text = dnsRulesText(bridge, this.#subnets);
    if (text !== readIfExists(path)) writeNoticed(path, text);
  }

  #writeSubnets(onChange: (change: DnsmasqChange) => void): void {
    this.#updateConfig();
    const options = new Map<string, string | undefined>(
      this.#subnets.map((subnet) => [formatCidr(subnet.cidr), this.#optionLines(subnet)]),
    );
    this.#formerCidrs = [...this.#options.keys]
      .sort()
      .flatMap((key) => (options.has(key) ? [] : (parseCidr(key) ?? [])));
    for (const cidr of this.#formerCidrs) options.set(formatCidr(cidr), this.#formerOptions(cidr));
    for (const key of new Set([...this.#options.keys, ...options.keys()])) {
      if (parseAddress(key)) this.#dirty.add(key);
      else if (this.#options.set(key, options.get(key))) onChange({ needsReload: true });
    }
    for (const ips of [this.#dhcp.keys, this.#claims.addresses, this.#macs.addresses, this.#entries.keys()]) {
      for (const ip of ips) this.#dirty.add(ip);
    }
    this.#isAllDirty = false;
  }

  #optionsEdit(ip: string): Edit[] {
    const entry = this.#macs.servedAt(ip);
    const text =
      entry &&
      nicOptionLines(
        entry,
        this.#formerCidrs.filter((cidr) => overlaps(cidr, entry.subnet.cidr)),
        this.#tagsOf(entry.subnet),
      );
    return text === this.#options.get(ip) ? [] : [{ folder: this.#options, key: ip, text }];
  }

  /**
   * Returns the options for a subnet's former CIDR. Until it restarts, dnsmasq selects options by that CIDR, and without any it would
   * announce itself as the router.
   */
  #formerOptions(cidr: Cidr): string | undefined {
    const [subnet, another] = this.#subnets.filter((each) => overlaps(each.cidr, cidr));
    if (!subnet) return undefined;
    const gateway = parseAddress(subnet.gateway ?? '');
    const isOutOfReach = gateway !== undefined && contains(subnet.cidr, gateway) && !contains(cidr, gateway);
    // After a split or a merge, the current options may not suit guests with the old netmask.
    return another || isOutOfReach ? this.#options.get(formatCidr(cidr)) : this.#optionLines({ ...subnet, cidr });
  }

  #optionLines(subnet: DnsmasqSubnet): string {
    const hasOwnResolvers = this.#resolverFamilies.includes(subnet.cidr.family);
    return optionLines(hasOwnResolvers ? { ...subnet, other_resolvers: [] } : subnet, this.#tagsOf(subnet));
  }

  #tagsOf({ cidr }: DnsmasqSubnet): string[] {
    return [tagOf(cidr)].filter((tag) => !this.#omittedTags.includes(tag));
  }

  #dhcpEdit(ip: string, onChange: (change: DnsmasqChange) => void): Edit[] {
    const entry = this.#macs.servedAt(ip);
    const former = this.#dhcp.get(ip);
    const line = entry && dhcpLine(entry);
    const mac = macInDhcpLine(line);
    const text = line && mac && this.#getsLabel(ip) ? line + labelDhcpLine(ip, mac) : line;
    if (text === former) return [];
    // A guest keeps its lease when only the lease time changes.
    if (macInDhcpLine(former) !== mac) onChange({ ip, formerMac: macInDhcpLine(former) });
    return [{ folder: this.#dhcp, key: ip, text }];
  }

  /** The lines of a file of names, by address. */
  #hostsLines(block: string): Map<string, string> {
    const lines = this.#hosts.get(block)?.match(/.*\n/g) ?? [];
    const byAddress = new Map(lines.map((line) => [line.split(' ', 1).join(), line]));
    byAddress.delete(LABELS_ADDRESS);
    return byAddress;
  }

  #namesOf(ip: string): string[] {
    return [...this.#claims.grantedTo(ip), ...(this.#getsLabel(ip) ? [leaseLabelOf(ip)] : [])];
  }

  /** @param ips the addresses of the block that may be missing from its file */
  #hostsEdit(block: string, ips: readonly string[], onChange: (change: DnsmasqChange) => void): Edit[] {
    const former = this.#hostsLines(block);
    const all = [...new Set([...former.keys(), ...ips])].sort();
    const names = all.map((ip) => (blockOf(ip) === block ? this.#namesOf(ip) : []));
    const lines = all.map((ip, index) => hostsLine(ip, names[index] ?? []));
    const text = lines.join('') + labelsHostsLine(names.flat().filter(isLeaseLabel)) || undefined;
    if (text === this.#hosts.get(block)) return [];
    for (const [index, ip] of all.entries()) {
      const before = namesInHostsLine(former.get(ip));
      const after = namesInHostsLine(lines[index]);
      if (!former.has(ip) || before.join() === after.join()) continue;
      onChange({ dropsName: true });
      if (before[0] === after[0]) continue;
      // dnsmasq copies the first name into an IPv4 lease, and serves it from there even after the file has changed.
      if (parseAddress(ip)?.family === 4) onChange({ ip, formerMac: macInDhcpLine(this.#dhcp.get(ip)) });
    }
    return [{ folder: this.#hosts, key: block, text }];
  }
}

/**
 * Returns the key of the file that holds the names of an address. For dnsmasq, the cost of a changed file is its size times the number of
 * all names, and the cost of a reload is the square of the number of files. So 16 neighboring addresses share a file, and a /64 has at most
 * 1024 files, however its addresses are scattered.
 */
function blockOf(ip: string): string {
  const address = parseAddress(ip);
  if (!address) return ip;
  const { family, value } = address;
  if (family === 4) return formatCidr({ family, base: value & ~0xfn, prefixLength: 28 });
  return formatCidr({ family, base: ((value >> 64n) << 64n) | (value & 0x3ff0n), prefixLength: 124 });
}

/** The message for an error of the file system. */
export function unwritable(dir: string, cause: unknown): string {
  return unwritableText('the files for dnsmasq', dir, cause);
}
