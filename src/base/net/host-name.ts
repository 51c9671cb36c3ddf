const LABEL = /^(?!-)[a-z\d-]{1,63}(?<!-)$/i;
const MAX_LENGTH = 253;
/** The maximum number of aliases of one address. */
export const MAX_ALIASES = 16;

/** Whether a text is a host name without a dot. */
export function isLabel(text: string): boolean {
  return LABEL.test(text);
}

/** Whether a text is a host name of RFC 1123, without a final dot. */
export function isHostName(text: string): boolean {
  return text.length <= MAX_LENGTH && text.split('.').every(isLabel);
}

/**
 * Returns a valid host name unchanged, and converts any other text to a similar host name, such as `My VM_1` to `My-VM-1`. Returns
 * undefined if the text has no ASCII letter or digit, even after its accents are removed.
 */
export function nearestHostName(text: string): string | undefined {
  if (isHostName(text)) return text;
  const words = text
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .match(/[a-z\d]+/gi);
  return words?.join('-').slice(0, 63).replace(/-$/, '');
}

/** Returns the spelling that all equal host names share: lower case, without a final dot. The name need not be valid. */
export function canonicalHost(name: string): string {
  return (name.endsWith('.') ? name.slice(0, -1) : name).toLowerCase();
}

/** Normalizes a name to lower case without a final dot. Returns undefined if it is not a valid host name (RFC 1123). */
export function dnsName(text = ''): string | undefined {
  const name = text.toLowerCase().replace(/\.$/, '');
  return isHostName(name) ? name : undefined;
}

/** Whether two names are equal, or one is the first label of the other. Case and a final dot are ignored. */
export function isSameHostOrShortName(one: string, other: string): boolean {
  const [a = '', b = ''] = [one, other].map((name) => name.toLowerCase().replace(/\.$/, ''));
  const labelOf = (name: string) => name.replace(/\..*/s, '');
  return a === b || labelOf(a) === b || a === labelOf(b);
}

/** Returns the known host that a name stands for, or undefined if there is none or more than one. */
export function hostMeantBy(name: string, known: readonly string[]): string | undefined {
  if (known.includes(name)) return name;
  const inOtherCase = known.filter((host) => host.toLowerCase() === name.toLowerCase());
  const [only, another] =
    inOtherCase.length > 0 ? inOtherCase : known.filter((host) => isSameHostOrShortName(host, name));
  return another === undefined ? only : undefined;
}

/** Whether `name` equals `domain` or lies below it. Both must be normalized by {@link dnsName}. */
export function isInDomain(name: string, domain: string): boolean {
  return `.${name}`.endsWith(`.${domain}`);
}

/** The DNS domain and the tenant that a network's host names belong to. */
export interface NameSpace {
  readonly domain?: string | undefined;
  /** Identifies the network's tenant: all networks of one tenant have the same value. Undefined for a network without a tenant. */
  readonly realm?: string | undefined;
}

/** The host name and the aliases of an address, as a user has entered them. */
export interface GivenNames {
  /** Any text. Only a valid host name is served by DNS. */
  readonly name?: string | undefined;
  readonly aliases?: readonly string[] | undefined;
}

/** The distinct names that DNS serves for an address, unless another address already uses them. */
export interface QualifiedNames {
  readonly name: string | undefined;
  readonly aliases: readonly string[];
}

/** The domains of the networks that one DNS server serves. */
export class DnsDomains {
  /** Maps each valid domain, normalized by {@link dnsName}, to the tenants ({@link NameSpace.realm}) whose networks use it. */
  readonly #realms = new Map<string, Set<string | undefined>>();

  constructor(networks: readonly NameSpace[] = []) {
    for (const { domain: text, realm } of networks) {
      const domain = dnsName(text);
      if (domain !== undefined) this.#realms.set(domain, new Set(this.#realms.get(domain)).add(realm));
    }
  }

  get all(): Iterable<string> {
    return this.#realms.keys();
  }

  /**
   * Returns the full name that DNS serves for a host name, or undefined if it serves none. The name must lie in its network's domain, but
   * not in a subdomain that another network uses. If the network has no domain, the name must be a single label; otherwise it could
   * override any name on the internet.
   */
  qualify(hostName: string | undefined, network: NameSpace): string | undefined {
    const host = dnsName(hostName);
    const domain = dnsName(network.domain);
    if (host === undefined || (domain === undefined && host.includes('.'))) return undefined;
    // A single label is relative even if it equals the domain: `lab` in the domain `lab` is lab.lab.
    if (host === domain && host.includes('.')) return host;
    const full = domain === undefined || host.endsWith(`.${domain}`) ? host : dnsName(`${host}.${domain}`);
    // Refuse a name that equals the domain of one of this tenant's networks. A name that equals another tenant's domain is allowed, so that
    // a tenant cannot displace somebody else's host by choosing its name as a domain.
    if (full === undefined || full === 'localhost' || this.#realms.get(full)?.has(network.realm)) return undefined;
    const parents = full.split('.').map((_, index, labels) => labels.slice(index + 1).join('.'));
    const closest = parents.find((parent) => parent === domain || this.#realms.has(parent));
    return closest === domain ? full : undefined;
  }

  /** Applies {@link qualify} to a host name and its aliases. */
  qualifyAll(given: GivenNames, network: NameSpace): QualifiedNames {
    const name = this.qualify(given.name, network);
    // If the host name equals the domain, such as vm.test, also serve vm.test.vm.test. Earlier releases served that name, and clients may
    // rely on it.
    const isApex = name !== undefined && name === network.domain?.toLowerCase().replace(/\.$/, '');
    const texts = isApex ? [...(given.aliases ?? []), `${name}.${name}`] : given.aliases;
    if (!texts) return { name, aliases: [] };
    const aliases = new Set(texts.flatMap((alias) => this.qualify(alias, network) ?? []));
    return { name, aliases: [...aliases].filter((alias) => alias !== name) };
  }
}

/** Removes the brackets that a URL puts around an IPv6 address. */
export function withoutBrackets(host: string): string {
  return host.replace(/^\[|\]$/g, '');
}
