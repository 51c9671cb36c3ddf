import { fileURLToPath } from 'node:url';

/**
 * Written by `ippool backup` of the first release with backups, and never written again: every kind of state of
 * test/server/migration/full-folder.ts, a tenant, and two tokens. Each further version of the format gets a file of its own.
 */
export const FIXTURE = fileURLToPath(new URL('fixture-v1.gz', import.meta.url));

/** A minute after it was written; milliseconds since 1970. */
export const FIXTURE_TIME = 1_797_861_240_000;

/** The secret of its token `root`, an admin. */
export const FIXTURE_TOKEN = 'ipp_8JFjCFNMiHOKwSygl004f7vycoKpcvMS4VMe9aAm9K037a07ee5';

export const FIXTURE_SUMMARY = {
  networks: 3,
  reservations: 2,
  remembered: 2,
  allocations: 7,
  tenants: 1,
  tokens: 2,
  allocationsSum: '810ca5805a07bdafd5790c41bd2d70e061f204672d27e440e3b070af245bdfef',
  othersSum: '07b4036c64d41ad018c6c63494793e0091b0015bd55c07aee42d0ca0d70b3a27',
};
