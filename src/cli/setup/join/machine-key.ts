import { createHmac, randomBytes } from 'node:crypto';
import { ApiError, type Client } from '../../../client/client.ts';
import { readTextIfExists, writeSetupFile } from '../files.ts';

/** A random key that stays on this machine. A join derives its new secrets from it, and so can be repeated if a response was lost. */
export class MachineKey {
  readonly #path: string;
  readonly #machine: readonly string[];
  readonly #key: string;

  /** @param machine the identifiers of the hardware, so that a clone of this disk, which has the same key, derives different secrets */
  constructor(path: string, machine: readonly string[]) {
    this.#path = path;
    this.#machine = machine;
    this.#key = readTextIfExists(path)?.trim() || randomBytes(32).toString('hex');
  }

  /** @param token the secret of the join token */
  derive(purpose: string, token: string): string {
    return `ipp_${createHmac('sha256', this.#key)
      .update([purpose, token, ...this.#machine].join(' '))
      .digest('base64url')}`;
  }

  /** Saves the key. Call it before a claim that should register a derived secret, so that a crash cannot lose that secret. */
  save(): void {
    writeSetupFile(this.#path, `${this.#key}\n`, 0o600);
  }
}

/** Whether the service knows a client's token. */
export async function isAccepted(client: Client): Promise<boolean> {
  try {
    await client.networks.list();
    return true;
  } catch (error) {
    if (error instanceof ApiError && error.code === 'unauthorized') return false;
    throw error;
  }
}
