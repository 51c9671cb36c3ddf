import type { ProviderType } from './provider.ts';

/** Maps the name of each provider type to a function that loads it. */
export type ProviderTypes = Readonly<Record<string, () => Promise<ProviderType>>>;

/** All types of providers, by name. The code of each is loaded when it is first needed, so that it does not delay the start. */
export const PROVIDER_TYPES: ProviderTypes = {
  aws: async () => (await import('./aws/type.ts')).AWS,
  azure: async () => (await import('./azure/type.ts')).AZURE,
  fake: async () => (await import('./fake/type.ts')).FAKE,
  gcp: async () => (await import('./gcp/type.ts')).GCP,
  libvirt: async () => (await import('./libvirt/type.ts')).LIBVIRT,
  neighbor: async () => (await import('./neighbor/type.ts')).NEIGHBOR,
  neutron: async () => (await import('./neutron/type.ts')).NEUTRON,
  proxmox: async () => (await import('./proxmox/type.ts')).PROXMOX,
};
