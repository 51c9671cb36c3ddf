import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { SettingValues } from './setting-values.ts';
import { checkAuthorities, checkedPair, refused, type Tls } from './tls.ts';

/** Paths of PEM files. */
export interface CertificateFiles {
  /** The certificate and the key are undefined with `--tls-auto`. */
  readonly cert: string | undefined;
  readonly key: string | undefined;
  /** The CAs that sign client certificates. If undefined, clients need no certificate. */
  readonly clientCa: string | undefined;
}

/** The TLS certificate that a listening port presents. It may change while the service runs. */
export interface ServedTls {
  readonly current: Tls;
  /** Returns the new certificate and key once after each change, and otherwise undefined. */
  changed(): Promise<Tls | undefined>;
}

const SETTINGS = { cert: 'tls-cert', key: 'tls-key', ca: 'tls-client-ca' } as const;
const ON_SOCKET = 'has no effect on a Unix socket: omit either this flag or --socket';

/**
 * Returns the certificate files that the settings name, or undefined without TLS.
 *
 * @throws PoolError `usage` if the settings conflict or are incomplete
 */
export function certificateFiles(values: SettingValues): CertificateFiles | undefined {
  const socket = values.get('socket');
  const cert = values.get(SETTINGS.cert);
  const key = values.get(SETTINGS.key);
  const clientCa = values.get(SETTINGS.ca);
  if (values.get('tls-auto')) {
    if ((cert ?? key) !== undefined) {
      throw refused(
        'tls-auto',
        'cannot be combined with --tls-cert and --tls-key: omit it to use your own certificate',
      );
    }
    if (socket !== undefined) throw refused('tls-auto', ON_SOCKET);
    return { cert, key, clientCa };
  }
  if ((cert ?? key ?? clientCa) === undefined) return undefined;
  if (cert === undefined) throw refused(SETTINGS.cert, 'is missing: TLS needs --tls-cert and --tls-key');
  if (key === undefined) throw refused(SETTINGS.key, 'is missing: TLS needs --tls-cert and --tls-key');
  if (socket !== undefined) throw refused(SETTINGS.cert, ON_SOCKET);
  return { cert, key, clientCa };
}

/** The certificate of the server. Its files may be replaced at any time, also one after the other. */
export class ServerTls implements ServedTls {
  readonly #paths: readonly (readonly [keyof Tls, string])[];
  /** The contents of the files when they were last read, and when they were last validated. */
  #seen: Tls;
  #checked: Tls;
  #current: Tls;

  /** @throws PoolError `usage` */
  constructor({ cert, key, clientCa }: CertificateFiles) {
    const paths = Object.entries({ cert, key, ca: clientCa });
    this.#paths = paths.filter((entry): entry is [keyof Tls, string] => entry[1] !== undefined);
    this.#current = checked(Object.fromEntries(this.#paths.map(([name, path]) => [name, contentOf(name, path)])));
    this.#seen = this.#checked = this.#current;
  }

  /** The last valid contents of the files. */
  get current(): Tls {
    return this.#current;
  }

  /**
   * Reads the files again. Returns new contents once two calls in a row have read the same bytes, which suggests that the files are no
   * longer being written. Otherwise returns undefined.
   *
   * @throws PoolError `usage`, once, if the new contents are invalid; {@link current} then keeps its value
   */
  async changed(): Promise<Tls | undefined> {
    const entries = this.#paths.map(
      async ([name, path]) => [name, await readFile(path).catch(() => undefined)] as const,
    );
    const found = Object.fromEntries(await Promise.all(entries)) as Tls;
    const isSettled = isSame(found, this.#seen);
    this.#seen = found;
    if (!isSettled || isSame(found, this.#checked)) return undefined;
    this.#checked = found;
    this.#current = checked(found);
    return this.#current;
  }
}

function contentOf(name: keyof Tls, path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    throw refused(SETTINGS[name], `${JSON.stringify(path)} must be a readable file in PEM format`, cause);
  }
}

function checked(files: Tls): Tls {
  const { cert, key, ca } = files;
  const missing = (Object.keys(files) as (keyof Tls)[]).find((name) => !files[name]);
  if (missing) throw refused(SETTINGS[missing], 'must be a readable file in PEM format');
  if (cert && key) checkedPair({ cert, key }, SETTINGS.cert, SETTINGS.key);
  if (ca) checkAuthorities(ca, SETTINGS.ca);
  return files;
}

function isSame(one: Tls, other: Tls): boolean {
  return (Object.keys(one) as (keyof Tls)[]).every((name) => {
    const a = one[name];
    const b = other[name];
    return a && b ? a.equals(b) : a === b;
  });
}
