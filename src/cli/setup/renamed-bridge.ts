// A plain bridge that has been renamed keeps its segment, with all its settings.
import type { AgentSettings, Binding } from '../../features/hypervisors/agent/settings.ts';
import { type HostInterface, readHostInterfaces } from '../../base/linux/links.ts';
import { isInRanges } from '../../base/net/range.ts';
import { checksumRemovalSteps } from './checksums.ts';
import { dnsmasqRemovalSteps } from './dnsmasq.ts';
import { removeSteps } from './files.ts';
import type { Programs } from './programs.ts';
import { bindingOf, type SetupRecord } from './record.ts';
import type { SetupStep } from './steps.ts';

interface Renaming {
  readonly record: SetupRecord;
  readonly settings: AgentSettings;
  /** Stop what serves the old name. They run before the other steps of the setup. */
  readonly before: readonly SetupStep[];
  /** Remove the old files, once the agent has left them. */
  readonly after: readonly SetupStep[];
}

/** Returns the bridge that has an address in the networks of a plain bridge which no longer exists. */
export function successorOf(binding: Binding, links: readonly HostInterface[]): string | undefined {
  const { libvirt_network, bridge, vlan, networks = [] } = binding;
  if (libvirt_network !== undefined || vlan || links.some(({ name }) => name === bridge)) return undefined;
  return links.find(({ isBridge, addresses }) => isBridge && addresses.some(({ ip }) => isInRanges(networks, ip)))
    ?.name;
}

/** Moves a segment to the bridge that `--bridge` names, if that is the successor of the segment's own. */
export async function followRenamedBridge(
  record: SetupRecord,
  settings: AgentSettings,
  selected: Pick<Binding, 'bridge'> | undefined,
  programs: Programs,
): Promise<Renaming> {
  const unchanged = { record, settings, before: [], after: [] };
  const bridge = selected?.bridge;
  if (bridge === undefined || record.segments.some((each) => each.bridge === bridge)) return unchanged;
  const links = await readHostInterfaces(programs);
  const old = record.segments.find((each) => successorOf(bindingOf(each), links) === bridge);
  if (!old) return unchanged;
  const renamed = { ...old, bridge };
  const from = bindingOf(old).dnsmasq;
  const to = bindingOf(renamed).dnsmasq;
  const bindings = settings.bindings.map((each) => (each.dnsmasq === from ? { ...each, bridge, dnsmasq: to } : each));
  return {
    record: { ...record, segments: record.segments.map((each) => (each === old ? renamed : each)) },
    settings: { ...settings, bindings },
    before: [...(await dnsmasqRemovalSteps(old, programs)), ...(await checksumRemovalSteps(old, programs))],
    after: removeSteps(from),
  };
}
