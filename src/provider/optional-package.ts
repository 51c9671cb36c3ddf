import { ProviderError } from './error.ts';

/**
 * Waits for the import of optional peer dependencies. They are not a part of ippool: each is larger than everything else.
 *
 * @param packages what to pass to `npm install`
 * @throws ProviderError `denied` with the line that installs them
 */
export async function optionalPackages<T>(packages: string, importing: Promise<T>): Promise<T> {
  try {
    return await importing;
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ERR_MODULE_NOT_FOUND';
    const problem = isMissing ? 'is not installed' : `cannot be loaded on Node ${process.versions.node}`;
    const remedy = `run npm install ${packages} next to ippool, and restart it`;
    throw new ProviderError('denied', `A package that this provider needs ${problem}: ${remedy}`);
  }
}
