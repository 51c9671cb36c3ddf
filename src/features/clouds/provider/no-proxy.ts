// Interprets NO_PROXY as curl and Go do. The usual package, proxy-from-env, matches neither CIDRs nor the subdomains of a plain name. It
// would therefore send requests for a hypervisor through the proxy, although other tools on the same server connect directly.
import { parseAddress } from '../../../base/net/address.ts';
import { contains, enclosingNetwork } from '../../../base/net/cidr.ts';
import { withoutBrackets } from '../../../base/net/host-name.ts';

/** Whether a value of NO_PROXY covers a host. @param host a name, or an address without brackets */
export function isExempt(noProxy: string, host: string, port: number): boolean {
  const address = parseAddress(host);
  return (noProxy.toLowerCase().match(/[^\s,]+/g) ?? []).some((entry) => {
    if (entry === '*') return true;
    const [, name = entry, only = port] = /^(\[.*\]|[^:]*)(?::(\d+))?$/.exec(entry) ?? [];
    if (Number(only) !== port) return false;
    if (!address) return `.${host.toLowerCase()}`.endsWith(`.${name.replace(/^\*?\./, '')}`);
    const cidr = enclosingNetwork(name);
    if (cidr) return contains(cidr, address);
    const other = parseAddress(withoutBrackets(name));
    return other?.family === address.family && other.value === address.value;
  });
}
