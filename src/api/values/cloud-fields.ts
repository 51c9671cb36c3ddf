/** The metadata fields that say where a network is in a cloud. */
export const CLOUD_FIELDS = ['account', 'platform', 'region', 'tier'] as const;
