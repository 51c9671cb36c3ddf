import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CA_CERTIFICATE } from '../../config/auto-tls.ts';
import { PoolError } from '../../base/errors.ts';
import { unwritableText } from '../../base/process/folder.ts';
import { isSealedBy, type SealedKey } from '../../base/process/sealed-key.ts';

/** Stores the encrypted copies of the CA's key that invited nodes will fetch. Each file is named after the ID of an invitation's token. */
export class WaitingKeys {
  readonly #dir: string;
  readonly #authorityDir: string;

  constructor(dataDir: string, authorityDir: string) {
    this.#dir = join(dataDir, 'invitations');
    this.#authorityDir = authorityDir;
  }

  async isAuthentic(node: string, key: SealedKey): Promise<boolean> {
    const { publicKey } = new X509Certificate(await readFile(join(this.#authorityDir, CA_CERTIFICATE)));
    return isSealedBy(publicKey, node, key);
  }

  async ids(): Promise<string[]> {
    return existsSync(this.#dir) ? readdir(this.#dir) : [];
  }

  async save(id: string, sealedKey: string): Promise<void> {
    try {
      await mkdir(this.#dir, { recursive: true, mode: 0o700 });
      await writeFile(join(this.#dir, id), sealedKey, { mode: 0o600, flush: true });
    } catch (cause) {
      throw new PoolError('storage_full', unwritableText('the invitation', this.#dir, cause), {}, cause);
    }
  }

  async read(id: string): Promise<string | undefined> {
    const path = join(this.#dir, id);
    return existsSync(path) ? readFile(path, 'utf8') : undefined;
  }

  remove(id: string): Promise<void> {
    return rm(join(this.#dir, id), { force: true });
  }
}
