import { hash, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { connect, type DetailedPeerCertificate } from 'node:tls';
import { Unreachable } from '../../client/errors.ts';
import { type ClientTls, explainTls, TlsError } from '../../client/tls-error.ts';
import { withoutBrackets } from '../../base/net/host-name.ts';

const TIMEOUT_MS = 5000;

/**
 * Takes a CA certificate from a server's TLS handshake, and sends no request. Anyone can present that certificate, so the server is
 * checked only by a later connection that trusts nothing but the result.
 *
 * @param fingerprint the SHA-256 of the certificate in hexadecimal digits, with or without colons
 * @param tls a client certificate, if the server requires one
 * @returns the certificate in PEM format
 * @throws Unreachable also if the server presents no such certificate
 */
export async function caWithFingerprint(url: string, fingerprint: string, tls: ClientTls = {}): Promise<string> {
  const wanted = fingerprint.replaceAll(':', '').toLowerCase();
  const chain = await presentedChain(new URL(url), tls).catch((error: unknown) => {
    throw new Unreachable(url, explainTls(error as Error, new URL(url), tls));
  });
  const found = chain.find((raw) => hash('sha256', raw) === wanted);
  if (found) return new X509Certificate(found).toString();
  throw new Unreachable(
    url,
    new TlsError('untrusted', 'its CA has another fingerprint, so it is another server or has a new CA'),
  );
}

async function presentedChain({ hostname, port }: URL, tls: ClientTls): Promise<Buffer[]> {
  const host = withoutBrackets(hostname);
  const target = { host, port: Number(port || 443), ...(isIP(host) === 0 && { servername: host }) };
  const socket = connect({ ...tls, ...target, rejectUnauthorized: false });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    // Follow the issuers until one is missing. A root certificate is its own issuer, so a set is used to keep the loop from running
    // forever.
    const chain = new Set<Partial<DetailedPeerCertificate>>([socket.getPeerCertificate(true)]);
    for (const { issuerCertificate } of chain) if (issuerCertificate) chain.add(issuerCertificate);
    return [...chain].flatMap(({ raw }) => (raw ? [raw] : []));
  } finally {
    socket.destroy();
  }
}
