import { join } from 'node:path';
import { cached } from './cache.ts';
import { missingProgram, missingTools, pathOf } from './tools.ts';

/** The path of etcd: from the PATH, otherwise from the cache. @throws Error when it is missing */
export function etcdBinary(): string {
  return pathOf('etcd') ?? join(cached('etcd'), 'usr/bin/etcd');
}

/**
 * For the `skip` of a test that needs etcd: what to install, or false when nothing is missing.
 *
 * @throws Error with the same text when CI is set: no test is skipped there
 */
export function missingEtcd(): string | false {
  // setpriv ensures that no member outlives its test.
  const missing = missingTools({ setpriv: 'util-linux' });
  if (missing !== false) return missing;
  return missingProgram(etcdBinary);
}
