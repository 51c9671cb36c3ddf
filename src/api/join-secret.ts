/** What a new host needs to find the service, check it, and identify itself. Users copy it as one word. */
export interface JoinSecret {
  readonly host: string;
  /** The secret of the join token. */
  readonly token: string;
  /** For each node of the service, the URLs at which it may be reachable, in order of preference. */
  readonly nodes: readonly (readonly string[])[];
  /** The SHA-256 of the CA's certificate, in hexadecimal digits. */
  readonly fingerprint?: string;
  /** CA certificates that the service does not present, in PEM format. Without either field, the host trusts the public CAs. */
  readonly ca?: string;
}

const PREFIX = 'ippjoin_';
export const MAX_JOIN_CA_LENGTH = 16_384;

export function formatJoinSecret(secret: JoinSecret): string {
  return PREFIX + btoa(JSON.stringify(secret)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** @returns undefined if the text is incomplete, or not a join secret */
export function parseJoinSecret(text: string): JoinSecret | undefined {
  if (!text.startsWith(PREFIX)) return undefined;
  try {
    const value: unknown = JSON.parse(atob(text.slice(PREFIX.length).replaceAll('-', '+').replaceAll('_', '/')));
    return isJoinSecret(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function isJoinSecret(value: unknown): value is JoinSecret {
  const { host, token, nodes, fingerprint = '', ca = '' } = (value ?? {}) as Record<string, unknown>;
  const isWord = (each: unknown) => typeof each === 'string' && /^[!-~]+$/.test(each);
  const isListOf = (list: unknown, isItem: (item: unknown) => boolean) =>
    Array.isArray(list) && list.length > 0 && list.every(isItem);
  return (
    [host, token].every(isWord) &&
    [fingerprint, ca].every((each) => typeof each === 'string') &&
    isListOf(nodes, (urls) => isListOf(urls, (url) => typeof url === 'string' && isJoinUrl(url)))
  );
}

/** Whether a secret may be sent to a URL. Without TLS, a host cannot tell who answers on another machine. */
export function isJoinUrl(text: string): boolean {
  if (!/^https?:\/\/[^\s,?#@]+$/.test(text) || !URL.canParse(text)) return false;
  return text.startsWith('https:') || isLoopbackUrl(text);
}

export function isLoopbackUrl(url: string): boolean {
  return /^(?:127\.[\d.]+|localhost|\[::1\])$/.test(new URL(url).hostname);
}
