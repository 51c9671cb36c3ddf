/** The data with which a new host finds the service, verifies its certificate, and authenticates. Users copy it as one encoded word. */
export interface JoinSecret {
  readonly host: string;
  /** The secret of the join token. */
  readonly token: string;
  /** For each node of the service, the URLs at which it may be reachable, in order of preference. */
  readonly nodes: readonly (readonly string[])[];
  /** The SHA-256 of the CA's certificate, in hexadecimal digits. */
  readonly fingerprint?: string;
  /** CA certificates that the service does not present, in PEM format. Without these or `fingerprint`, the host trusts public CAs. */
  readonly ca?: string;
}

/** The secret of a new node. `host` is the node's name, and `nodes` has only the node that has made the invitation. */
export interface NodeSecret extends JoinSecret {
  readonly fingerprint: string;
  /** Decrypts the CA's key. It is never sent to the service. */
  readonly password: string;
}

const PREFIX = 'ippjoin_';
const NODE_PREFIX = 'ippnode_';
export const NODE_NAME = /^(?!\d+$)[A-Za-z0-9][\w.-]{0,63}$/;
export const NODE_NAME_RULE = '1 to 64 letters, digits, and . _ -, such as hv2, and not a number';
export const MAX_JOIN_CA_LENGTH = 16_384;

export function formatJoinSecret(secret: JoinSecret): string {
  return encode(PREFIX, secret);
}

export function formatNodeSecret(secret: NodeSecret): string {
  return encode(NODE_PREFIX, secret);
}

/** @returns undefined if the text is incomplete, or not a join secret */
export function parseJoinSecret(text: string): JoinSecret | undefined {
  const value = decode(PREFIX, text);
  return isJoinSecret(value) ? value : undefined;
}

/** @returns undefined if the text is incomplete, or not the secret of a node */
export function parseNodeSecret(text: string): NodeSecret | undefined {
  const value = decode(NODE_PREFIX, text);
  return isNodeSecret(value) ? value : undefined;
}

function encode(prefix: string, secret: JoinSecret): string {
  return prefix + btoa(JSON.stringify(secret)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

function decode(prefix: string, text: string): unknown {
  if (!text.startsWith(prefix)) return undefined;
  try {
    return JSON.parse(atob(text.slice(prefix.length).replaceAll('-', '+').replaceAll('_', '/')));
  } catch {
    return undefined;
  }
}

function isNodeSecret(value: unknown): value is NodeSecret {
  if (!isJoinSecret(value)) return false;
  const hasPassword = 'password' in value && typeof value.password === 'string';
  return hasPassword && value.fingerprint !== undefined && NODE_NAME.test(value.host);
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

/** Whether a secret may be sent to a URL. It must use HTTPS or be a loopback URL, because only TLS proves a remote server's identity. */
export function isJoinUrl(text: string): boolean {
  if (!/^https?:\/\/[^\s,?#@]+$/.test(text) || !URL.canParse(text)) return false;
  return text.startsWith('https:') || isLoopbackUrl(text);
}

export function isLoopbackUrl(url: string): boolean {
  return /^(?:127\.[\d.]+|localhost|\[::1\])$/.test(new URL(url).hostname);
}
