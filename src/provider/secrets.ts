import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { PoolError } from '../errors.ts';
import { decode } from '../input/decode.ts';
import { ProviderError } from './error.ts';

/** Neither a path nor a hidden file. */
const NAME = /^[A-Za-z0-9][\w.-]{0,127}$/;
/** The certificates of all public authorities have about 200 KiB. */
const MAX_BYTES = 1024 * 1024;

/**
 * The content of a file in the folder of secrets. It may be a symbolic link, as in a volume of Kubernetes.
 *
 * @param folder undefined: the server has none
 * @throws ProviderError `denied`; it does not repeat a name that is none, which may be the secret itself
 */
export async function readSecret(folder: string | undefined, name: string): Promise<string> {
  if (!NAME.test(name)) {
    throw new ProviderError('denied', 'A secret name must be a file name without a path: letters, digits, and . _ -');
  }
  if (folder === undefined) {
    throw new ProviderError(
      'denied',
      `The secret ${name} cannot be read, because no secrets folder is configured: start ippool with --secrets`,
    );
  }
  const path = join(folder, name);
  let reason = 'it is not a regular file, or is larger than 1 MiB';
  try {
    const facts = await stat(path);
    if (facts.isFile() && facts.size <= MAX_BYTES) return decode(await readFile(path), 'it').text;
  } catch (error) {
    reason = error instanceof PoolError ? error.message : ((error as NodeJS.ErrnoException).code ?? 'unknown error');
  }
  throw new ProviderError('denied', `The secret ${name} cannot be read (${reason}): check the --secrets folder`);
}
