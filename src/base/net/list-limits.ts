// The maximum numbers of entries in a network's lists.

/** For its ranges, and for its exclusions. */
export const MAX_RANGES = 1000;
export const MAX_ROUTES = 64;
export const MAX_FIXED_MACS = 256;
