// Writes X.509 certificates. All keys use the curve P-256.
import 'reflect-metadata'; // @peculiar/x509 needs it while it loads
import * as x509 from '@peculiar/x509';
import { createPublicKey, generateKeyPairSync, type KeyObject, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';

export interface Authority {
  readonly key: KeyObject;
  /** In PEM format. */
  readonly certificate: string;
}

export const CURVE = 'prime256v1';
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
/** Certificates are backdated, so that they work for a client whose clock is behind the server's. */
const NOT_BEFORE = '1970-01-02T00:00:00Z';
/** The date for "no expiry" in RFC 5280, section 4.1.2.5. */
const NO_EXPIRY = '9999-12-31T23:59:59Z';

export function newKey(): KeyObject {
  return generateKeyPairSync('ec', { namedCurve: CURVE }).privateKey;
}

export function keyText(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' });
}

/** The subject depends only on the key, so clients also trust a certificate that is created again from the same key. */
export async function authorityCertificate(key: KeyObject): Promise<string> {
  const publicKey = publicKeyOf(key);
  const identifier = await x509.SubjectKeyIdentifierExtension.create(publicKey);
  const name = `CN=ippool CA ${identifier.keyId.slice(0, 8)}`;
  return sign(key, {
    subject: name,
    issuer: name,
    publicKey,
    notAfter: new Date(NO_EXPIRY),
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      identifier,
    ],
  });
}

/**
 * @param expiresAt milliseconds since 1970
 * @param isMember whether it is for an etcd member, which also presents it as a client of the other members
 */
export function serverCertificate(
  authority: Authority,
  key: KeyObject,
  names: readonly string[],
  expiresAt: number,
  isMember = false,
): Promise<string> {
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
  return issue(authority, key, isMember ? 'CN=ippool member' : 'CN=ippool service', new Date(expiresAt), [
    new x509.ExtendedKeyUsageExtension(isMember ? [serverAuth, clientAuth] : [serverAuth]),
    new x509.SubjectAlternativeNameExtension(names.map((value) => ({ type: isIP(value) ? 'ip' : 'dns', value }))),
  ]);
}

/** Returns a certificate for a client of etcd. It does not expire, so its key must exist only in the memory of one process. */
export function clientCertificate(authority: Authority, key: KeyObject): Promise<string> {
  return issue(authority, key, 'CN=ippool node', new Date(NO_EXPIRY), [
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth]),
  ]);
}

async function issue(
  authority: Authority,
  key: KeyObject,
  subject: string,
  notAfter: Date,
  purposes: readonly x509.Extension[],
): Promise<string> {
  return sign(authority.key, {
    subject,
    issuer: new x509.X509Certificate(authority.certificate).subjectName,
    publicKey: publicKeyOf(key),
    notAfter,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      ...purposes,
      await x509.AuthorityKeyIdentifierExtension.create(publicKeyOf(authority.key)),
    ],
  });
}

async function sign(
  key: KeyObject,
  fields: Omit<x509.X509CertificateCreateWithKeyParams, 'signingKey'>,
): Promise<string> {
  const der = key.export({ type: 'pkcs8', format: 'der' });
  const certificate = await x509.X509CertificateGenerator.create({
    ...fields,
    notBefore: new Date(NOT_BEFORE),
    signingAlgorithm: ALGORITHM,
    signingKey: await webcrypto.subtle.importKey('pkcs8', der, ALGORITHM, false, ['sign']),
  });
  return `${certificate.toString('pem')}\n`;
}

function publicKeyOf(key: KeyObject): x509.PublicKey {
  return new x509.PublicKey(createPublicKey(key).export({ type: 'spki', format: 'pem' }));
}
