// Estimates how long a change of its files keeps dnsmasq busy; it serves no clients meanwhile. The unit is one step through its table of
// names, about 35 ns. See inotify_check, lease_update_from_configs, and cache_find_by_addr in its source.

/** The approximate number of lines in a file of names. For each line, dnsmasq scans all the names that it knows. */
const LINES_PER_FILE = 16;
/** The fixed cost of a reload, which reads all names again, empties the DNS cache, and runs libvirt's script for each lease. */
const RELOAD_STEPS = 20_000_000;
/** A dnsmasq with lease labels runs no script, so its reload costs only this, plus {@link RELOAD_STEPS_PER_NAME} for each name. */
const LABELED_RELOAD_STEPS = 1_000_000;
const RELOAD_STEPS_PER_NAME = 80;
/** dnsmasq gets at most this much work at once, unless a single file costs more. */
const BATCH_STEPS = 500_000;

interface Load {
  /** How many files change. */
  readonly files: number;
  readonly names: number;
  /** The IPv4 leases without a label; see {@link ./lease-labels.ts}. */
  readonly leases: number;
  readonly dhcpLines: number;
  readonly usesLabels?: boolean;
}

/**
 * Whether one reload is cheaper than letting dnsmasq pick up each changed file by itself. After each such file, and after a reload, dnsmasq
 * scans all names once for each unlabeled lease. A reload also compares each DHCP line with all earlier ones.
 */
export function isReloadCheaper(load: Load): boolean {
  const { files, names, dhcpLines, usesLabels } = load;
  const reload = usesLabels ? LABELED_RELOAD_STEPS + RELOAD_STEPS_PER_NAME * names : RELOAD_STEPS;
  return (files - 1) * stepsPerFile(load) > reload + dhcpLines ** 2 / 2;
}

/** Returns how many files may change at once. dnsmasq reads all changed files before it answers the next query. */
export function filesPerBatch(load: Load): number {
  return Math.max(1, Math.floor(BATCH_STEPS / stepsPerFile(load)));
}

function stepsPerFile({ names, leases }: Load): number {
  return (leases + LINES_PER_FILE) * names;
}
