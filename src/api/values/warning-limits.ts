/** The maximum number of warnings of each kind in a response. Warnings are sent as headers, which may take only a few KiB in total. */
export const WARNING_LIMITS = {
  /** Addresses that another device was using. Warnings of other kinds that the response already has count, too. */
  obstacles: 10,
  /** Networks that overlap a special-use range. */
  specialUse: 10,
  /** Addresses and access that are lost when an import replaces a network. */
  losses: 5,
  /** Settings that do not reach a guest. */
  guestSettings: 5,
  /** Problems with host names. */
  names: 3,
  /** Reasons why DHCP will not serve a VM. */
  unservedVm: 4,
  /** Reasons why the server's own dnsmasq may be out of date. The log has all of them. */
  dnsmasq: 4,
} as const;

/** Returns the first `limit` warnings. If there are more, it adds one that says how many were omitted. */
export function limitWarnings(
  texts: readonly string[],
  limit: number,
  describeRest: (rest: number) => string,
): string[] {
  const rest = texts.length - limit;
  return [...texts.slice(0, limit), ...(rest > 0 ? [describeRest(rest)] : [])];
}
