// The tags that show a VM's IPv4 addresses in Proxmox. They are output only: nothing reads an address from a tag.
import { createHash } from 'node:crypto';
import { runProgram } from '../../../../base/linux/program.ts';
import { parseAddress } from '../../../../base/net/address.ts';
import type { ProxmoxFiles } from './cluster.ts';
import { parseConfig, tagsOf, type VmConfig } from './config.ts';

const PREFIX = 'ippool-';
/** `qm set` waits ten seconds for the VM's lock. */
const QM_MS = 60_000;

/** Returns the tags for some addresses. IPv6 gets none, because Proxmox refuses colons in a tag. */
export function addressTagsFor(ips: readonly string[]): string[] {
  return [...new Set(ips.map((ip) => PREFIX + ip))].filter(isAddressTag);
}

/** Whether ippool owns a tag. All other tags are the user's, also `ippool-ignore`. */
export function isAddressTag(tag: string): boolean {
  return tag.startsWith(PREFIX) && parseAddress(tag.slice(PREFIX.length))?.family === 4;
}

/** Whether a node's agent writes tags. The setting is an empty file in /etc/pve, so that a node that joins can read it. */
export async function writesTags({ shared }: ProxmoxFiles, node: string): Promise<boolean> {
  return (await shared.read(node, 'setting', 'tags')) !== undefined;
}

/**
 * Replaces the address tags of a VM of this node, and keeps all other tags. It writes nothing if the VM has these tags already.
 *
 * @throws Error if the VM's options differ from `config`, or if Proxmox refuses, as it does for a locked VM
 */
export async function setAddressTags(
  files: ProxmoxFiles,
  config: VmConfig,
  tags: readonly string[],
  { PATH, signal }: { readonly PATH?: string | undefined; readonly signal?: AbortSignal },
): Promise<void> {
  const before = tagsOf(config);
  const kept = before.filter((tag) => !isAddressTag(tag) || tags.includes(tag));
  const added = tags.filter((tag) => !before.includes(tag));
  if (kept.length === before.length && added.length === 0) return;
  // With the digest of the file, Proxmox refuses the call if somebody else changes the VM first.
  const bytes = await files.readVmFile(config);
  if (JSON.stringify(parseConfig(bytes.toString()).options) !== JSON.stringify(config.options)) {
    throw new Error(`VM ${config.vmid} has just been changed`);
  }
  const text = [...kept, ...added].join(';');
  const change = text === '' ? ['--delete', 'tags'] : ['--tags', text];
  const { isSuccess, stderr } = await runProgram({
    program: 'qm',
    args: ['set', config.vmid, ...change, '--digest', createHash('sha1').update(bytes).digest('hex')],
    package: 'qemu-server',
    environment: { PATH },
    signal: AbortSignal.any([AbortSignal.timeout(QM_MS), ...(signal ? [signal] : [])]),
  });
  if (!isSuccess) throw new Error(`qm set ${config.vmid} failed: ${stderr.trim()}`);
}
