/*
 * This folder keeps a service that was replaced by `ippool setup server --restore` from giving out addresses when its machine returns.
 *
 * A recovery (recover.ts) gives the new service a higher rank. Every service with its own CA asks its hosts' last addresses for a service
 * that outranks it (watch.ts), and accepts only answers that are signed with the key of that CA (proof.ts).
 *
 * The rank is in the store, so that all nodes of a cluster share it. Each machine also keeps a `SuccessionFile`, because it needs the
 * rank and the URLs to ask before its store is open, and while it has no quorum. No backup contains that file, so a plain restore never
 * becomes a successor.
 */

import { readFileSync } from 'node:fs';
import { mkdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { SUCCESSION_FILE } from '../../config/succession.ts';
import { PoolError } from '../../base/errors.ts';
import { syncFolder, unwritableText } from '../../base/process/folder.ts';
import { replaceFile } from '../../base/process/replace-file.ts';
import type { Recovery, Succession } from '../../core/installation/events.ts';

const VERSION = 1;

export interface Successor extends Succession {
  readonly url: string;
}

export interface SuccessionFile {
  /** This service's own rank, and the services that it has replaced. Absent if it was neither recovered nor reinstated. */
  readonly own?: Recovery | undefined;
  /** The service that has replaced this one. Present once this service has stepped down. */
  readonly successor?: Successor | undefined;
  /** The certificate of the CA whose key signed the answer about `successor`, in PEM format. It is set together with `successor`. */
  readonly ca?: string | undefined;
  /** The URLs at which a successor would answer: those of the remote hosts, and of the other nodes. */
  readonly candidates: readonly string[];
}

/** @throws PoolError `data_io`, `data_corrupt`, `data_mismatch` */
export function readSuccession(dir: string): SuccessionFile {
  const path = join(dir, SUCCESSION_FILE);
  const damaged = (reason: string, cause?: unknown) => {
    const text = `Cannot read ${path}: ${reason}. Make sure that no recovered service has replaced this one, and then delete the file`;
    return new PoolError('data_corrupt', text, {}, cause);
  };

  let parsed: unknown;
  try {
    parsed = JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    const { code, syscall, message } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') return { candidates: [] };
    if (syscall === undefined) throw damaged(message, error);
    throw new PoolError(
      'data_io',
      `Cannot read ${path} (${message}). Run ippool as the folder's owner, or as root`,
      {},
      error,
    );
  }

  const { version, own, successor, ca, candidates } = (parsed ?? {}) as Record<string, unknown>;
  if (typeof version === 'number' && version > VERSION) {
    throw new PoolError('data_mismatch', `A newer ippool has written ${path}. Install that version`);
  }

  const isValid =
    (own === undefined || isRecovery(own)) &&
    (successor === undefined || isSuccessor(successor)) &&
    (ca === undefined || typeof ca === 'string') &&
    areUrls(candidates);
  if (!isValid) throw damaged('its content is invalid');
  return { own, successor, ca, candidates };
}

/** Replaces the file atomically and durably. @throws PoolError `data_io` */
export async function writeSuccession(dir: string, content: SuccessionFile): Promise<void> {
  const text = `${JSON.stringify({ version: VERSION, ...content }, undefined, 2)}\n`;
  try {
    await mkdir(dir, { recursive: true, mode: 0o700 });
    // The service must be able to read a file that root has written.
    const { uid, gid } = await stat(dir);
    const owner = process.geteuid?.() === 0 && uid !== 0 ? { uid, gid } : undefined;
    await replaceFile(join(dir, SUCCESSION_FILE), text, { mode: 0o600, isShared: true, owner });
    await syncFolder(dir);
  } catch (cause) {
    throw new PoolError('data_io', unwritableText(SUCCESSION_FILE, dir, cause), {}, cause);
  }
}

function isSuccession(value: unknown): value is Succession {
  const { recovered_at, rank } = (value ?? {}) as Partial<Succession>;
  return Number.isSafeInteger(recovered_at) && Number.isSafeInteger(rank);
}

function isRecovery(value: unknown): value is Recovery {
  return isSuccession(value) && areUrls((value as Partial<Recovery>).replaced);
}

function isSuccessor(value: unknown): value is Successor {
  return isSuccession(value) && areUrls([(value as Partial<Successor>).url]);
}

function areUrls(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((url) => typeof url === 'string' && URL.canParse(url));
}
