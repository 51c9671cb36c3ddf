// The certificates of a node whose cluster file has `tls_auto`. The service's own CA signs them.
import { openAuthority } from '../auto-tls/authority.ts';
import { RenewingCertificate } from '../auto-tls/renewing-certificate.ts';
import { clientCertificate, keyText, newKey } from '../auto-tls/x509.ts';
import { hostsOf } from '../../config/cluster-settings.ts';
import { machineAddresses } from '../../config/machine-names.ts';
import type { MemberSettings } from '../../config/member-settings.ts';
import type { Tls } from '../../config/tls.ts';
import { replaceFile } from '../../base/process/replace-file.ts';

const CHECK_MS = 10_000;

/** Returns a new certificate with which this process connects to its own member. @throws PoolError `usage` */
export async function clientTlsFrom(authorityDir: string): Promise<Tls> {
  const authority = await openAuthority(authorityDir);
  const key = newKey();
  return {
    ca: Buffer.from(authority.certificate),
    cert: Buffer.from(await clientCertificate(authority, key)),
    key: Buffer.from(keyText(key)),
  };
}

/**
 * Writes the member's certificate, and renews it until the returned function is called. etcd reads the file for each new connection, so it
 * needs no restart. The key is in the same file, so that both change at once.
 *
 * @throws PoolError `usage` if the CA cannot be used
 */
export async function keepMemberCertificate(
  settings: MemberSettings,
  warn: (facts: object, message: string) => void,
  now: () => number,
): Promise<() => void> {
  const { authorityDir, tls } = settings;
  if (authorityDir === undefined || !tls) return () => undefined;
  const certificate = await RenewingCertificate.issue({
    authority: await openAuthority(authorityDir),
    // A member accepts a peer only from an address in the peer's certificate, and routing may choose any address of this machine.
    names: () => [...hostsOf(settings), ...machineAddresses()],
    isMember: true,
    now,
  });
  let written = '';
  const renew = async () => {
    await certificate.changed();
    const text = [certificate.current.cert, certificate.current.key].join('');
    if (text === written) return;
    await replaceFile(tls.cert, text, { mode: 0o600 });
    written = text;
  };
  await renew();
  const report = (error: unknown) => warn({ err: error }, `cannot renew the certificate in ${tls.cert}; will retry`);
  const timer = setInterval(() => void renew().catch(report), CHECK_MS).unref();
  return () => clearInterval(timer);
}
