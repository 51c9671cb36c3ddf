/** Why ippool gives a free address to no new VM, each with its title for people. */
export const WITHHELD_TITLES = {
  device: 'Unknown device',
  pin: 'Pinned by a static host of dnsmasq',
  static_address: 'Static address of a guest',
  server: 'Address of the machine that runs ippool',
  inactive: 'The network is not active',
  quota: 'The quota is reached',
} as const;
export type WithheldCause = keyof typeof WITHHELD_TITLES;
