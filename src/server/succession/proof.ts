// How one service asks another for its rank. The question is a header of GET /livez, which answers in every phase and needs no token.
import { type KeyObject, randomBytes, sign, verify, X509Certificate } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { request } from 'node:https';
import { createSecureContext, type SecureContext } from 'node:tls';
import { sleep } from '../../base/timing/retry.ts';
import type { Succession } from '../../core/installation/events.ts';
import type { Successor } from './file.ts';

export const CHALLENGE_HEADER = 'x-succession-challenge';
export const PROOF_HEADER = 'x-succession-proof';
const CHALLENGE = /^[\da-f]{32}$/;
/** Part of every signed text, so that the signature is not valid for anything else that the CA signs, such as a certificate. */
const CONTEXT = 'ippool succession 1';

/** How long a machine may take to accept the connection; milliseconds. It is the delay that a dead host adds to a start. */
const CONNECT_MS = 3000;
/** How long a machine that has accepted the connection may take to answer; milliseconds. */
const ANSWER_MS = 8000;
const RETRY_MS = 250;
/** These errors may mean that this machine's network is still coming up. */
const NO_ROUTE: ReadonlySet<string | undefined> = new Set(['ENETUNREACH', 'EHOSTUNREACH', 'ENETDOWN']);

/** A service's signed answer about its own rank. */
export interface SuccessionStatement extends Succession {
  /** Set if the service's data is a plain restore of a successor's backup. Such a service makes no other service step down. */
  readonly is_copy?: true | undefined;
  /** The service that has replaced this one, if this one has stepped down. */
  readonly successor?: Successor | undefined;
}

/** The answer of a server with a certificate from the CA. */
export interface ProofAnswer {
  readonly url: string;
  /** Undefined unless the server has proved that it has the CA's key. */
  readonly statement: SuccessionStatement | undefined;
}

/** Returns the value of {@link PROOF_HEADER}, or undefined if the challenge is malformed. */
export function prove(statement: SuccessionStatement, challenge: unknown, key: KeyObject): string | undefined {
  if (typeof challenge !== 'string' || !CHALLENGE.test(challenge)) return undefined;
  const payload = Buffer.from(JSON.stringify(statement)).toString('base64url');
  return `${payload}.${sign('sha256', signedText(challenge, payload), key).toString('base64url')}`;
}

/** Asks all URLs at once, and returns the answers in their order. @param ca the CA's certificate, in PEM format */
export async function askAll(urls: Iterable<string>, ca: string, signal?: AbortSignal): Promise<ProofAnswer[]> {
  const { publicKey } = new X509Certificate(ca);
  const secureContext = createSecureContext({ ca });
  if (signal) setMaxListeners(0, signal);
  const ask = async (url: string): Promise<ProofAnswer[]> => {
    const challenge = randomBytes(16).toString('hex');
    const late = AbortSignal.timeout(CONNECT_MS);
    while (!late.aborted && !signal?.aborted) {
      try {
        const proof = await proofAt(url, { secureContext, challenge, late, signal });
        return [{ url, statement: statementIn(proof, challenge, publicKey) }];
      } catch (error) {
        if (!NO_ROUTE.has((error as NodeJS.ErrnoException).code)) break;
        await sleep(RETRY_MS, signal);
      }
    }
    return [];
  };
  return (await Promise.all([...new Set(urls)].map(ask))).flat();
}

interface Question {
  /** Trusts the CA. All questions share it, because it costs more than a failed connection. */
  readonly secureContext: SecureContext;
  readonly challenge: string;
  /** The connect timeout: it aborts the request only if that has not connected yet. */
  readonly late: AbortSignal;
  readonly signal: AbortSignal | undefined;
}

function proofAt(url: string, { secureContext, challenge, late, signal }: Question): Promise<string> {
  return new Promise((resolve, reject) => {
    // Skip the check of the host name, because behind NAT a successor's certificate lacks the address. The signature identifies the service.
    const tls = { secureContext, checkServerIdentity: () => undefined };
    const call = request(new URL('/livez', url), {
      ...tls,
      agent: false,
      headers: { [CHALLENGE_HEADER]: challenge },
      ...(signal && { signal }),
    });
    const giveUp = () => call.destroy(new Error('no answer'));
    const timer = setTimeout(giveUp, ANSWER_MS);
    // After a long pause of this process, the timer fires before Node.js handles a connection that has completed meanwhile. setImmediate
    // lets Node.js handle the connection first.
    late.addEventListener('abort', () => setImmediate(() => call.socket?.connecting !== false && giveUp()));
    call.on('close', () => clearTimeout(timer));
    call.on('error', reject);
    call.on('response', (response) => {
      resolve(String(response.headers[PROOF_HEADER] ?? ''));
      response.destroy();
    });
    call.end();
  });
}

function statementIn(proof: string, challenge: string, key: KeyObject): SuccessionStatement | undefined {
  const [payload = '', signature = ''] = proof.split('.');
  if (!verify('sha256', signedText(challenge, payload), key, Buffer.from(signature, 'base64url'))) return undefined;
  return JSON.parse(Buffer.from(payload, 'base64url').toString()) as SuccessionStatement;
}

function signedText(challenge: string, payload: string): Buffer {
  return Buffer.from(`${CONTEXT}\n${challenge}\n${payload}`);
}
