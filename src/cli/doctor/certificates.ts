import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { connect } from 'node:tls';
import type { Config } from '../../config/config.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { type Diagnosis, ok, problem, warning } from './diagnosis.ts';
import { withoutBrackets } from '../../base/net/host-name.ts';

/** How long before its expiry a certificate causes a warning. The alert in config/monitoring uses the same period. */
const SOON_MS = 14 * DAY_MS;
/** Wildcard and loopback addresses, for which the names in the certificate are not checked. */
const ANY: ReadonlySet<string> = new Set(['0.0.0.0', '::', '127.0.0.1', '::1', 'localhost']);

/** Checks the expiry of the configured certificates, and the names in the service's own. @param now milliseconds since 1970 */
export function checkCertificates({ tls, etcdTls, host, advertiseUrl }: Config, now: number): Diagnosis[] {
  const files = {
    'Certificate (--tls-cert)': tls?.current.cert,
    'Authority of clients (--tls-client-ca)': tls?.current.ca,
    'Certificate for etcd (--etcd-cert)': etcdTls?.cert,
    'Authority of etcd (--etcd-ca)': etcdTls?.ca,
  };
  const findings = Object.entries(files).flatMap(([about, pem]) => (pem ? [checkExpiry(about, pem, now)] : []));
  const name = advertiseUrl === undefined ? host : withoutBrackets(new URL(advertiseUrl).hostname);
  if (tls?.current.cert && !ANY.has(name)) findings.push(...checkName(new X509Certificate(tls.current.cert), name));
  return findings;
}

/** Returns the certificate that an HTTPS service presents, whether or not it is trusted, or undefined if there is no TLS handshake. */
export async function servedCertificate(server: string, timeoutMs: number): Promise<X509Certificate | undefined> {
  if (!server.startsWith('https:')) return undefined;
  const { hostname, port } = new URL(server);
  const host = withoutBrackets(hostname);
  // Skipping verification is safe, because nothing is sent over this connection.
  const options = { host, port: Number(port || 443), rejectUnauthorized: false };
  const socket = connect(isIP(host) > 0 ? options : { ...options, servername: host });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(timeoutMs) });
    return socket.getPeerX509Certificate();
  } catch {
    return undefined;
  } finally {
    socket.destroy();
  }
}

/** Checks the expiry of the served certificate, unless it is the one in --tls-cert, which {@link checkCertificates} covers. */
export function checkServed(served: X509Certificate | undefined, { tls }: Config, now: number): Diagnosis[] {
  if (!served || (tls?.current.cert && new X509Certificate(tls.current.cert).raw.equals(served.raw))) return [];
  return [checkExpiry('Served certificate', served.raw, now)];
}

function checkExpiry(about: string, pem: Buffer, now: number): Diagnosis {
  const { validFrom, validTo } = new X509Certificate(pem);
  const from = Date.parse(validFrom);
  const to = Date.parse(validTo);
  const day = new Date(to).toISOString().slice(0, 10);
  const remedy = 'replace the file with a new certificate; ippool reloads --tls-cert without a restart';
  if (from > now) return problem(about, `valid only from ${validFrom}`, 'wait, or correct the clock');
  if (to <= now) return problem(about, `expired on ${day}`, remedy);
  const days = Math.floor((to - now) / DAY_MS);
  if (to - now < SOON_MS) return warning(about, `expires in ${days} days, on ${day}`, remedy);
  return ok(about, `valid until ${day}`);
}

function checkName(certificate: X509Certificate, name: string): Diagnosis[] {
  const isNamed = isIP(name) > 0 ? certificate.checkIP(name) : certificate.checkHost(name);
  if (isNamed !== undefined) return [];
  const names = certificate.subjectAltName ?? 'nothing';
  const remedy = `create one with the subject alternative name ${name}, or let clients use another name`;
  return [problem('Certificate (--tls-cert)', `it is for ${names}, not for ${name}`, remedy)];
}
