/*
 * This folder computes the network configuration of a VM's guest. settings.ts derives the gateways, routes, and DNS settings of one
 * interface from its addresses. guest.ts combines all NICs of a VM into a `GuestNetworking`, and `renderConfig`, below, passes that to the
 * renderer of a format, such as cloud-init (yaml.ts). dhcp.ts derives DHCP options from the same settings. A setting that cannot reach the
 * guest is reported through a `WarnAboutGuest` callback.
 */

import { renderEnv } from './env.ts';
import { renderFirecracker } from './firecracker.ts';
import { type GuestNetworking, guestOf, type GuestVm, type Selection } from './guest.ts';
import { renderKernelIp } from './kernel-ip.ts';
import { renderNetworkd } from './networkd.ts';
import { renderProxmox } from './proxmox.ts';
import type { WarnAboutGuest } from './settings.ts';
import { renderCloudInit, renderCloudInitRoutes, renderMetaData, renderNetplan } from './yaml.ts';

/** The renderer of each format, which returns the lines of the output. */
const RENDERERS = {
  'cloud-init': renderCloudInit,
  'cloud-init-routes': renderCloudInitRoutes,
  'meta-data': renderMetaData,
  netplan: renderNetplan,
  networkd: renderNetworkd,
  'kernel-ip': renderKernelIp,
  proxmox: renderProxmox,
  firecracker: renderFirecracker,
  env: renderEnv,
} as const satisfies Record<string, (guest: GuestNetworking, warn: WarnAboutGuest) => string[]>;

/**
 * Renders the network configuration of a VM's guest. A setting that the format cannot hold is left out with a warning; an address never is.
 * The exception is `meta-data`, which has only the VM's ID and host name.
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
