// Estimates how long a change of its files keeps dnsmasq busy; it serves no clients meanwhile. The unit is one step through its table of
// names, about 35 ns. See inotify_check, lease_update_from_configs, and cache_find_by_addr in its source.

/** The approximate number of lines in a file of names. For each line, dnsmasq scans all the names that it knows. */
const LINES_PER_FILE = 16;
/** The fixed cost of a reload, which reads all names again, empties the DNS cache, and runs libvirt's script for each lease. */
const RELOAD_STEPS = 20_000_000;

interface Load {
  /** How many files change. */
  readonly files: number;
  readonly names: number;
  readonly leases: number;
  readonly dhcpLines: number;
}

/**
 * Whether one reload is cheaper than letting dnsmasq pick up each changed file by itself. After each such file, and after a reload, dnsmasq
 * scans all names once for each lease. A reload also compares each DHCP line with all earlier ones.
 */
export function isReloadCheaper({ files, names, leases, dhcpLines }: Load): boolean {
  return (files - 1) * (leases + LINES_PER_FILE) * names > RELOAD_STEPS + dhcpLines ** 2 / 2;
}
