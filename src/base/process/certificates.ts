import { X509Certificate } from 'node:crypto';

/** The certificates in a PEM text, without anything else, such as a private key. */
export function pemCertificates(text = ''): string[] {
  return text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
}

/** Parses the certificates in a PEM text. Returns an empty list if any of them is damaged. */
export function certificatesIn(pem = ''): X509Certificate[] {
  try {
    return pemCertificates(pem).map((block) => new X509Certificate(block));
  } catch {
    return [];
  }
}
