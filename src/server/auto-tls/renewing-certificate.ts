import type { ServedTls } from '../../config/server-tls.ts';
import type { Tls } from '../../config/tls.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { type Authority, keyText, newKey, serverCertificate } from './x509.ts';

/** The lifetime is far longer than the renewal interval, so that a wrong clock on either side does not keep VMs from starting. */
const LIFETIME_MS = 3 * 365 * DAY_MS;
const RENEWAL_MS = 30 * DAY_MS;
/** How often the names are checked for changes. Listing the addresses is slow on a host with many VMs. */
const CHECK_MS = 10_000;

interface Options {
  readonly authority: Authority;
  /** The names and addresses to cover at this moment. */
  readonly names: () => readonly string[];
  /** Provides the CAs of `--tls-client-ca`. */
  readonly files?: ServedTls;
  /** Whether the certificate is for an etcd member. */
  readonly isMember?: boolean;
  /** The wall clock, which may jump in either direction. */
  readonly now: () => number;
}

/** A server certificate from the service's own CA. It writes neither the certificate nor its key to a file. */
export class RenewingCertificate implements ServedTls {
  readonly #options: Options;
  #pair: Tls = {};
  #names: ReadonlySet<string> = new Set();
  #issuedAt = -Infinity;
  #checkedAt = -Infinity;

  private constructor(options: Options) {
    this.#options = options;
  }

  static async issue(options: Options): Promise<RenewingCertificate> {
    const certificate = new RenewingCertificate(options);
    await certificate.#renewIfDue();
    return certificate;
  }

  get current(): Tls {
    return { ...this.#options.files?.current, ...this.#pair };
  }

  async changed(): Promise<Tls | undefined> {
    return (await this.#renewIfDue()) || (await this.#options.files?.changed()) ? this.current : undefined;
  }

  async #renewIfDue(): Promise<boolean> {
    const { authority, isMember } = this.#options;
    const now = this.#options.now();
    if (Math.abs(now - this.#checkedAt) < CHECK_MS) return false;
    this.#checkedAt = now;
    const names = [...new Set(this.#options.names())];
    // Do not renew because an address has disappeared. Its link may be down for a moment, and clients need it as soon as the link is back.
    const isCovered = names.every((name) => this.#names.has(name));
    if (isCovered && Math.abs(now - this.#issuedAt) < RENEWAL_MS) return false;

    const key = newKey();
    const certificate = await serverCertificate(authority, key, names, now + LIFETIME_MS, isMember);
    // The chain includes the CA, because a new client knows only its fingerprint.
    this.#pair = { cert: Buffer.from(certificate + authority.certificate), key: Buffer.from(keyText(key)) };
    this.#names = new Set(names);
    this.#issuedAt = now;
    return true;
  }
}
