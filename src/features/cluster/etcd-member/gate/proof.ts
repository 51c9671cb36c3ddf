import { createHmac, timingSafeEqual } from 'node:crypto';

/** The header with which a request names a member and a proof: `HOST:PORT PROOF`. */
export const MEMBER_HEADER = 'ippool-member';
/** Marks a response that has passed a gate. A member of 2.0.0 admits everybody while another member's responses lack it. */
export const GATE_HEADER = 'ippool-gate';
/** Where a gate says whether a proof is its own. The header names the member that has received the proof. */
export const CONFIRM_PATH = '/ippool/confirm';

/** A member, and the key from which it derives its proofs. The key never leaves the machine. */
export interface GateIdentity {
  /** As {@link hostOf} returns it. */
  readonly host: string;
  readonly key: string;
}

/** Returns the `HOST:PORT` of a peer URL, in one spelling. etcd also lists a mistyped address such as 10.1.0.256, which is no URL. */
export function hostOf(url: string): string {
  return URL.parse(url)?.host ?? url;
}

/** Each receiver gets another proof, so that it cannot pose as the sender elsewhere. */
export function headersFor({ host, key }: GateIdentity, receiver: string): Record<string, string> {
  return { [MEMBER_HEADER]: `${host} ${proofFor(key, receiver)}` };
}

export function isOwnProof({ key }: GateIdentity, receiver: string, proof: string): boolean {
  return isSameProof(proofFor(key, receiver), proof);
}

export function isSameProof(known: string, given: string): boolean {
  const a = Buffer.from(known);
  const b = Buffer.from(given);
  return a.length === b.length && timingSafeEqual(a, b);
}

function proofFor(key: string, receiver: string): string {
  return createHmac('sha256', key).update(receiver).digest('hex');
}
