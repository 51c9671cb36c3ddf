import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { PoolError } from '../../../base/errors.ts';
import { decode } from '../../../base/input/decode.ts';
import { ProviderError } from '../../../base/provider-error.ts';
import { SECRET_FILE_NAME } from './secret-setting.ts';

/** The maximum size of a secret. A bundle of all public CA certificates is about 200 KiB. */
const MAX_BYTES = 1024 * 1024;

/**
 * Reads a file from the secrets folder. The file may be a symbolic link, as in a Kubernetes volume.
 *
 * @param folder undefined if no secrets folder is configured
 * @throws ProviderError `denied`; the message does not quote an invalid name, which may be the secret itself
 */
export async function readSecretFile(folder: string | undefined, name: string): Promise<string> {
  if (!SECRET_FILE_NAME.test(name)) {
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
    if (facts.isFile() && facts.size <= MAX_BYTES) return decode(await readFile(path), 'it');
  } catch (error) {
    reason = error instanceof PoolError ? error.message : ((error as NodeJS.ErrnoException).code ?? 'unknown error');
  }
  throw new ProviderError('denied', `The secret ${name} cannot be read (${reason}): check the --secrets folder`);
}
