import { createRequire } from 'node:module';
import { ProviderError } from '../../../base/provider-error.ts';

/**
 * Loads an optional peer dependency. These packages are not bundled, because each is larger than the rest of ippool. This uses `require`,
 * because `import` first scans a CommonJS module for its exports, which takes 40 MB more memory for the EC2 client.
 *
 * @param packages what to pass to `npm install`
 * @throws ProviderError `denied` with the line that installs it
 */
export function loadOptional(name: string, packages: string): unknown {
  try {
    return createRequire(import.meta.url)(name);
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND';
    const problem = isMissing ? 'is not installed' : `cannot be loaded on Node ${process.versions.node}`;
    throw new ProviderError('denied', `${name} ${problem}: run npm install ${packages} next to ippool, and restart it`);
  }
}
