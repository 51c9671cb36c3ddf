import { createRequire } from 'node:module';
import { join } from 'node:path';
import { cached } from '../../../support/programs/cache.ts';

/** Returns a function that loads the packages of azure/clients or gcp/clients, which scripts/test-setup.sh installs. */
export function clientsOf(vendor: 'azure' | 'google'): NodeJS.Require {
  return createRequire(join(cached(`${vendor}-clients`), 'package.json'));
}
