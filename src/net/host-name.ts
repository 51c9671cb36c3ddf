const LABEL = /^(?!-)[a-z\d-]{1,63}(?<!-)$/i;
const MAX_LENGTH = 253;

/** Whether a text is a host name of RFC 1123, without a final dot. */
export function isHostName(text: string): boolean {
  return text.length <= MAX_LENGTH && text.split('.').every((label) => LABEL.test(label));
}

/** A text if it is a host name, or else a similar one, such as `My-VM-1` for `My VM_1`; undefined if it has no letter or digit. */
export function nearestHostName(text: string): string | undefined {
  if (isHostName(text)) return text;
  const words = text
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .match(/[a-z\d]+/gi);
  return words?.join('-').slice(0, 63).replace(/-$/, '');
}

/** In lower case and without a final dot; undefined unless the text is a valid host name (RFC 1123). */
export function dnsName(text = ''): string | undefined {
  const name = text.toLowerCase().replace(/\.$/, '');
  return isHostName(name) ? name : undefined;
}

/** Whether a name is a domain, or lies below it. Both must be in the form of {@link dnsName}. */
export function isInDomain(name: string, domain: string): boolean {
  return `.${name}`.endsWith(`.${domain}`);
}

/**
 * The name that DNS serves for a host name, if any. A name stays in the domain of its network, and out of the other domains inside
 * that one. Without a domain it must be a single label, or it could replace any name on the internet.
 *
 * @param domains of all served networks, in the form of {@link dnsName}
 */
export function qualifiedName(
  hostName: string | undefined,
  networkDomain: string | undefined,
  domains: ReadonlySet<string>,
): string | undefined {
  const host = dnsName(hostName);
  const domain = dnsName(networkDomain);
  if (host === undefined || (domain === undefined && host.includes('.'))) return undefined;
  const full = domain === undefined || host.endsWith(`.${domain}`) ? host : dnsName(`${host}.${domain}`);
  if (full === undefined || full === 'localhost') return undefined;
  const suffixes = full.split('.').map((_, index, labels) => labels.slice(index).join('.'));
  const closest = suffixes.find((suffix) => suffix === domain || domains.has(suffix));
  return closest === domain ? full : undefined;
}
