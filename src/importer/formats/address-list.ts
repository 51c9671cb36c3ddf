import { addressIn, parseLooseMac } from './spelling.ts';

const NO_ADDRESS =
  /^(?:\(?(?:(?:via )?dhcp(?:v?[46])?(?:[ /-][a-z ()]+)?|0\.0\.0\.0|dynamic|auto(?:matic)?|slaac|none|null|unknown|unassigned|not (?:set|assigned|available|running)|no (?:ip(?: address)?|address|(?:guest )?agent)|stopped|powered ?off|off(?:line)?|tb[ad]|#?n\/?a)\)?|<none>|[-?\u2013\u2014]+|\{\}|\[\])$/i;

/** Whether a cell says that there is no fixed address, as `DHCP` does. */
export function saysNoAddress(cell: string): boolean {
  return NO_ADDRESS.test(cell);
}

/** Returns the MACs in a cell, or an empty list if the cell contains anything else. */
export function macsIn(cell: string): string[] {
  const macs = (parseLooseMac(cell) === undefined ? (cell.match(/[^\s,;{}]+/g) ?? []) : [cell]).map((word) =>
    parseLooseMac(word),
  );
  return macs.every((mac) => mac !== undefined) ? macs : [];
}

export function isLinkLocal(ip: string): boolean {
  return /^(?:169\.254\.|fe[89ab][\da-f]:)/i.test(ip);
}

/**
 * The addresses of a cell such as `10.0.1.5, fd00::5/64`, `{10.0.1.5}`, or `10.0.1.5 (eth0)`, with their prefix lengths. The list is
 * empty if the cell has anything else, such as a range or a netmask.
 */
export function addressesIn(cell: string): string[] {
  const words = cell.replaceAll(/\([a-z][\w .@-]{0,30}\)|%\w+|\s\/\s/gi, ' ').match(/[^\s,;|{}[\]"']+/g) ?? [];
  const isAddress = (word: string) => !word.startsWith('255.') && addressIn(word.replace(/\/\d+$/, '')) !== undefined;
  return words.every(isAddress) ? [...new Set(words)] : [];
}
