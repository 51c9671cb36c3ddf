import type { ConnectionOptions, PeerCertificate } from 'node:tls';
import { WEAK_CERTIFICATE } from '../base/remedy.ts';

/** How a client checks the server, and the certificate that it presents. */
export interface ClientTls extends ConnectionOptions {
  /** The files that `ca`, `cert`, and `key` were read from, for error messages. */
  readonly files?: { readonly [name in 'ca' | 'cert' | 'key']?: string | undefined };
  /** The advice for the user if the server's certificate is not trusted. */
  readonly trustRemedy?: string;
}

type Fault = 'untrusted' | 'name' | 'dates' | 'plain' | 'weak' | 'client_weak' | 'client_files' | 'client_refused';
type HandshakeError = NodeJS.ErrnoException & { readonly cert?: PeerCertificate };

/** A failed handshake. The message names the file or the name that is wrong, and the remedy. */
export class TlsError extends Error {
  override readonly name = 'TlsError';
  readonly fault: Fault;
  /** The end of the message, after a colon. */
  readonly remedy: string | undefined;

  constructor(fault: Fault, problem: string, remedy?: string) {
    super(remedy === undefined ? problem : `${problem}: ${remedy}`);
    this.remedy = remedy;
    this.fault = fault;
  }
}

/** Maps the error codes of Node and OpenSSL to faults. The first match wins. */
const FAULTS: readonly (readonly [Fault, RegExp])[] = [
  ['name', /^ERR_TLS_CERT_ALTNAME_INVALID$/],
  ['dates', /^CERT_(?:HAS_EXPIRED|NOT_YET_VALID)$/],
  ['untrusted', /^(?:UNABLE_TO_|CERT_|INVALID_(?:CA|PURPOSE)$|PATH_LENGTH_)|SELF_SIGNED_CERT/],
  ['client_refused', /^ERR_SSL_.*_ALERT_.*(?:CERTIFICATE|UNKNOWN_CA)/],
  ['client_weak', /^ERR_SSL_(?:EE|CA)_\w+_TOO_(?:SMALL|WEAK)$/],
  ['client_files', /^ERR_OSSL_/],
];

/** @returns a {@link TlsError}, or the same error if TLS is not its cause */
export function explainTls(error: HandshakeError, url: URL, tls: ClientTls): Error {
  const fault = faultOf(error);
  return fault === undefined ? error : new TlsError(fault, ...messageOf(fault, error, url, tls));
}

function faultOf({ code = '', message }: HandshakeError): Fault | undefined {
  if (/wrong version number|packet length too long/.test(message)) return 'plain';
  // Node has no code of its own for these results of a verification.
  if (code === 'UNSPECIFIED' && message.includes('too weak')) return 'weak';
  return FAULTS.find(([, codes]) => codes.test(code))?.[0];
}

function messageOf(
  fault: Fault,
  error: HandshakeError,
  { host, hostname }: URL,
  tls: ClientTls,
): [problem: string, remedy?: string] {
  const { files = {}, trustRemedy = 'use the certificate of its CA' } = tls;
  switch (fault) {
    case 'name': {
      const names = error.cert?.subjectaltname?.replaceAll(/(?:DNS|IP Address):/g, '') ?? 'another name';
      return [
        `its certificate is for ${names}, not for ${hostname}`,
        `use a name that it covers, or add ${hostname} to it`,
      ];
    }
    case 'dates': {
      const authority = files.ca === undefined ? '' : `, or the CA in ${files.ca},`;
      const [problem, renew] =
        error.code === 'CERT_HAS_EXPIRED' ? ['has expired', 'renew it, or '] : ['is not valid yet', ''];
      return [`the certificate of ${hostname}${authority} ${problem}`, `${renew}check the clocks of both machines`];
    }
    case 'untrusted': {
      if (files.ca !== undefined && !String(tls.ca).includes('CERTIFICATE-----')) {
        return [`${files.ca} contains no certificate in PEM format`, trustRemedy];
      }
      const authority = files.ca === undefined ? 'any known CA' : `the CA in ${files.ca}`;
      const [reason = ''] = error.message.split(';'); // Node appends advice about its own flags
      return [`the certificate of ${hostname} cannot be verified with ${authority} (${reason})`, trustRemedy];
    }
    case 'plain':
      return [`${host} does not use TLS`, 'check the port, or write http:// instead of https://'];
    case 'weak':
      return [`the certificate of ${hostname}, or its CA, ${WEAK_CERTIFICATE.problem}`, WEAK_CERTIFICATE.remedy];
    case 'client_weak':
      return [`${files.cert ?? 'the client certificate'} ${WEAK_CERTIFICATE.problem}`, WEAK_CERTIFICATE.remedy];
    case 'client_refused':
      return files.cert === undefined
        ? [`${hostname} requires a client certificate`, 'provide one, with its key']
        : [`${hostname} refuses the client certificate in ${files.cert}`, 'use a valid one from a CA that it trusts'];
    case 'client_files': {
      const { cert = 'the client certificate', key = 'the key' } = files;
      if (String(error.code).endsWith('_MISMATCH')) {
        return [`${key} does not match ${cert}`, 'use the key of that certificate'];
      }
      return String(error.code).includes('_PEM_')
        ? [`${cert} must contain a certificate in PEM format`]
        : [`${key} must contain a key in PEM format, without a passphrase`];
    }
  }
}
