import { isInDomain } from '../../../base/net/host-name.ts';
import type { Configuration } from './configuration.ts';
import type { Files } from './files.ts';
import { isDiskFull, readIfExists, writeNoticed } from './folder.ts';

/** The minimum minor version of dnsmasq. Some earlier versions would also stop forwarding the subdomains of a listed name. */
const MIN_VERSION = 90;
/** An update of the list waits one idle pass per this many names, because a reload takes longer with more names. */
const NAMES_PER_PASS = 50;

/**
 * Keeps dnsmasq from forwarding the AAAA query for a name that has only IPv4 addresses, or the A query for one that has only IPv6
 * addresses. The names are listed one by one, because the upstream server may have other names in the same domain. Each change of the list
 * costs a reload of dnsmasq, so the list is updated with a delay.
 */
export class LocalNames {
  readonly #path: string;
  readonly #files: Pick<Files, 'names' | 'subnets'>;
  /** The number of idle passes since the list may have become outdated, or undefined if the list is current. */
  #waited: number | undefined;

  constructor(files: Pick<Files, 'names' | 'subnets' | 'localNamesPath'>) {
    this.#path = files.localNamesPath;
    this.#files = files;
  }

  /** Notes that the names, the file, or dnsmasq may have changed. */
  distrust(): void {
    this.#waited ??= 0;
  }

  /**
   * Writes the list if it is due. Call it in each pass that has no other change.
   *
   * @param version the minor version of dnsmasq
   * @returns whether dnsmasq must reload
   */
  update({ serverFiles, servers }: Configuration, version: number): boolean {
    if (this.#waited === undefined || !serverFiles.includes(this.#path)) return false;
    if (++this.#waited * NAMES_PER_PASS < this.#files.names.size) return false;
    const text = version >= MIN_VERSION ? this.#text(servers) : '';
    const isChanged = text !== readIfExists(this.#path);
    try {
      if (isChanged) writeNoticed(this.#path, text);
    } catch (error) {
      // DHCP works without this file, and the next pass tries again.
      if (isDiskFull(error)) return false;
      throw error;
    }
    this.#waited = undefined;
    return isChanged;
  }

  /** @param servers the operator's own rules, such as `/vm.test/10.0.0.53`, whose domains are left alone */
  #text(servers: readonly string[]): string {
    const { names, subnets } = this.#files;
    const ruled = servers.flatMap((rule) => rule.toLowerCase().split('/').slice(1, -1));
    const ruledDomains = ruled.map((domain) => domain.replaceAll(/^[*.]+|\.$/g, ''));
    const apexes = new Set(subnets.map(({ domain }) => domain?.toLowerCase()));
    // A single label, such as `dev`, or the domain itself may be a zone, whose other records must stay visible.
    const isListed = (name: string) =>
      name.includes('.') && !apexes.has(name) && !ruledDomains.some((domain) => isInDomain(name, domain));
    const listed = names.ofOneFamily().filter(isListed).sort();
    // The second line restores forwarding to the usual servers for the name's subdomains.
    return listed.map((name) => `server=/${name}/\nserver=/*.${name}/#\n`).join('');
  }
}
