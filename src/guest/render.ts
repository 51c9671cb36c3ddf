import { renderEnv } from './env.ts';
import { renderFirecracker } from './firecracker.ts';
import { type Guest, guestOf, type GuestVm, type Selection } from './guest.ts';
import { renderKernelIp } from './kernel-ip.ts';
import { renderNetworkd } from './networkd.ts';
import { renderProxmox } from './proxmox.ts';
import type { Warn } from './settings.ts';
import { renderCloudInit, renderMetaData, renderNetplan } from './yaml.ts';

/** Each returns the lines of its format. */
const RENDERERS = {
  'cloud-init': renderCloudInit,
  'meta-data': renderMetaData,
  netplan: renderNetplan,
  networkd: renderNetworkd,
  'kernel-ip': renderKernelIp,
  proxmox: renderProxmox,
  firecracker: renderFirecracker,
  env: renderEnv,
} as const satisfies Record<string, (guest: Guest, warn: Warn) => string[]>;

/**
 * The network configuration of a VM's guest. A setting that the format cannot hold is left out with a warning; an address never is.
 *
 * @throws PoolError `invalid_request` if the format cannot express the addresses
 */
export function renderConfig(
  vm: GuestVm,
  format: keyof typeof RENDERERS,
  selection: Selection = {},
): { readonly text: string; readonly warnings: readonly string[] } {
  const warnings: string[] = [];
  const warn = (text: string) => void warnings.push(text);
  const lines = RENDERERS[format](guestOf(vm, selection, warn), warn);
  return { text: `${lines.join('\n')}\n`, warnings };
}
