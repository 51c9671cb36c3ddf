/** Whether a server with this host listens on all of the machine's addresses. */
export function isWildcardHost(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

/**
 * Returns the URL at which a server's own machine reaches it. A server on `::` accepts IPv4 too, and 127.0.0.1 also works where IPv6 is
 * switched off, as in many containers.
 */
export function serviceUrlOf(scheme: 'http' | 'https', host: string, port: number | string): string {
  const name = isWildcardHost(host) ? '127.0.0.1' : host;
  return `${scheme}://${name.includes(':') ? `[${name}]` : name}:${port}`;
}
