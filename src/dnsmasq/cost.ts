// What a change of its files costs dnsmasq, which serves nobody meanwhile. The unit is one step through its table of names, about
// 35 ns. See inotify_check, lease_update_from_configs, and cache_find_by_addr in its source.

/** dnsmasq goes through all names for each line of a file of names, which has about this many. */
const LINES_PER_FILE = 16;
/** A reload reads all names again, empties the DNS cache, and runs libvirt's script for each lease. */
const RELOAD_STEPS = 20_000_000;

interface Load {
  /** How many files change. */
  readonly files: number;
  readonly names: number;
  readonly leases: number;
  readonly dhcpLines: number;
}

/**
 * Whether dnsmasq should reload once instead of noticing each file. After each file that it notices, and after a reload, it goes
 * through all names for each lease. A reload also compares each DHCP line with all earlier ones.
 */
export function isReloadCheaper({ files, names, leases, dhcpLines }: Load): boolean {
  return (files - 1) * (leases + LINES_PER_FILE) * names > RELOAD_STEPS + dhcpLines ** 2 / 2;
}
