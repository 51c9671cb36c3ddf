import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';

/** Serves requests on loopback until the process ends. @returns the URL */
async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  server.on('connection', (socket) => socket.unref());
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Accepts the deliveries of webhooks. @returns its URL */
export function startReceiver(): Promise<string> {
  return serve((request, response) => request.resume().on('end', () => response.end()));
}

export interface Issuer {
  /** The flags that make ippool trust it. */
  readonly args: readonly string[];
  /** The access token of a user who may do everything. */
  tokenOf(user: string): Promise<string>;
}

/** Starts the part of an OpenID Connect provider that ippool needs to check access tokens. */
export async function startIssuer(): Promise<Issuer> {
  const { publicKey, privateKey } = await generateKeyPair('RS256');
  const keys = [await exportJWK(publicKey)];
  const issuer: string = await serve((request, response) => {
    const document = request.url === '/keys' ? { keys } : { issuer, jwks_uri: `${issuer}/keys` };
    response.setHeader('Content-Type', 'application/json').end(JSON.stringify(document));
  });
  return {
    args: ['--oidc-issuer', issuer, '--oidc-audience', 'ippool'],
    tokenOf: (user) =>
      new SignJWT({ iss: issuer, aud: 'ippool', sub: user, roles: ['admin', 'approver'] })
        .setProtectedHeader({ alg: 'RS256' })
        .setExpirationTime('1d')
        .sign(privateKey),
  };
}
