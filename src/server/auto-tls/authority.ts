// The service's own CA. It is kept in two files and never in the store, so no backup or export of the store can contain its key.
import { createPrivateKey, randomUUID, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { link, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { CA_CERTIFICATE, CA_KEY } from '../../config/auto-tls.ts';
import { PoolError } from '../../base/errors.ts';
import { foreignFileAdvice, syncFolder, unwritableText } from '../../base/process/folder.ts';
import { type Authority, authorityCertificate, CURVE, keyText, newKey } from './x509.ts';

const REMEDY = `Restore ${CA_KEY} and ${CA_CERTIFICATE} from your copy, or delete both to get a new CA, after which every host must join again`;

/**
 * Reads the CA in a folder, or creates it. It never replaces an existing file, because every host trusts that CA.
 *
 * @throws PoolError `usage`
 */
export async function openAuthority(dir: string): Promise<Authority & { readonly isNew: boolean }> {
  const keyPath = resolve(dir, CA_KEY);
  const certificatePath = resolve(dir, CA_CERTIFICATE);
  const hasCertificate = existsSync(certificatePath);
  const isNew = !hasCertificate && !existsSync(keyPath);
  if (isNew) await create(keyPath, keyText(newKey()), 0o600);
  const key = await read(keyPath, (pem) => createPrivateKey(pem));
  if (key.asymmetricKeyDetails?.namedCurve !== CURVE) {
    throw unusable(`${keyPath} is not a P-256 key. To use certificates from another CA, set --tls-cert and --tls-key`);
  }

  if (!hasCertificate) await create(certificatePath, await authorityCertificate(key), 0o644);
  const certificate = await read(certificatePath, (pem) => new X509Certificate(pem));
  if (!certificate.ca || !certificate.checkPrivateKey(key)) {
    throw unusable(`${certificatePath} is not the CA certificate for ${keyPath}. ${REMEDY}`);
  }
  return { key, certificate: certificate.toString(), isNew };
}

async function read<T>(path: string, parse: (pem: Buffer) => T): Promise<T> {
  try {
    return parse(await readFile(path));
  } catch (cause) {
    const { code, syscall, message } = cause as NodeJS.ErrnoException;
    if (code === 'ENOENT') throw unusable(`${path} is missing. ${REMEDY}`, cause);
    if (syscall === undefined) throw unusable(`${path} is damaged. ${REMEDY}`, cause);
    const remedy = foreignFileAdvice(cause) ?? 'Make it readable for the user who runs ippool';
    throw unusable(`Cannot read ${path} (${message}). ${remedy}`, cause);
  }
}

/** Creates a file atomically and durably. If several nodes share the folder, the first one wins. */
async function create(path: string, text: string, mode: number): Promise<void> {
  const dir = dirname(path);
  const temporary = `${path}.${randomUUID()}.tmp`;
  try {
    const firstCreated = await mkdir(dir, { recursive: true, mode: 0o700 });
    try {
      await writeFile(temporary, text, { mode, flush: true });
      await link(temporary, path);
    } catch (error) {
      if (!existsSync(path)) throw error;
    } finally {
      await rm(temporary, { force: true });
    }
    // Sync the parent folder of the file and of each newly created folder, which may include the data folder itself.
    for (let entry = path; entry.length >= (firstCreated ?? path).length; entry = dirname(entry)) {
      await syncFolder(dirname(entry));
    }
  } catch (cause) {
    throw unusable(`${unwritableText('the CA', dir, cause)}, or choose another folder with --tls-dir`, cause);
  }
}

function unusable(message: string, cause?: unknown): PoolError {
  return new PoolError('usage', message, { field: 'tls-dir' }, cause);
}
