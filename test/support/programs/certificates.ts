import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Certificates {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** A CA and a certificate that it signed for 127.0.0.1 and localhost, made by openssl. Valid for one day by default. */
export function makeCertificates(
  folder: string,
  {
    names: subjects = 'IP:127.0.0.1,DNS:localhost',
    days = 1,
    rsaBits,
  }: { names?: string; days?: number; rsaBits?: number } = {},
): Certificates {
  mkdirSync(folder, { recursive: true });
  const at = (name: string) => join(folder, name);
  const openssl = (...args: string[]) => execFileSync('openssl', args, { stdio: 'pipe' });
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  openssl('req', '-x509', ...curve, '-days', '1', '-subj', '/CN=ca', '-keyout', at('ca.key'), '-out', at('ca.pem'));
  const ownKey = rsaBits === undefined ? curve : ['-newkey', `rsa:${rsaBits}`, '-nodes'];
  openssl('req', ...ownKey, '-subj', '/CN=ippool', '-keyout', at('key.pem'), '-out', at('request.pem'));
  const names = `subjectAltName=${subjects}\nextendedKeyUsage=serverAuth,clientAuth\n`;
  writeFileSync(at('names'), names);
  const signer = ['-CA', at('ca.pem'), '-CAkey', at('ca.key'), '-CAcreateserial', '-days', String(days)];
  openssl('x509', '-req', '-in', at('request.pem'), ...signer, '-extfile', at('names'), '-out', at('cert.pem'));
  return { ca: at('ca.pem'), cert: at('cert.pem'), key: at('key.pem') };
}

/** As {@link makeCertificates}, but `ca` has signed only `intermediate`, which has signed `cert`. Each file has one certificate. */
export function makeChain(folder: string): Certificates & { readonly intermediate: string } {
  const { ca } = makeCertificates(join(folder, 'root'));
  const { cert, key, ca: intermediate } = makeCertificates(folder);
  const openssl = (words: string) => execFileSync('openssl', words.split(' '), { cwd: folder, stdio: 'pipe' });
  openssl('req -x509 -key ca.key -subj /CN=intermediate -CA root/ca.pem -CAkey root/ca.key -days 1 -out ca.pem');
  openssl('x509 -req -in request.pem -CA ca.pem -CAkey ca.key -days 1 -extfile names -out cert.pem');
  return { ca, cert, key, intermediate };
}
