/** The formats of a guest's configuration. This file loads no library, so that the command line starts fast. */
export const CONFIG_FORMATS = [
  'cloud-init',
  'cloud-init-routes',
  'meta-data',
  'netplan',
  'networkd',
  'kernel-ip',
  'proxmox',
  'firecracker',
  'env',
] as const;
export type ConfigFormat = (typeof CONFIG_FORMATS)[number];
