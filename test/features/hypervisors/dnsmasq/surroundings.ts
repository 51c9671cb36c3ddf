import assert from 'node:assert/strict';

/** The surroundings of `Files` on a host without a running dnsmasq, for entries whose MACs do not compete. */
export const NO_DNSMASQ = {
  ownAddresses: assert.fail,
  leaseEnds: assert.fail,
  hasOtherServersFile: () => false,
  catchUp: () => Promise.resolve(false),
};
