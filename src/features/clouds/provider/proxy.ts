import type { ClientRequest } from 'node:http';
import type { Agent, AgentOptions } from 'node:https';
import type { Socket } from 'node:net';
import { checkServerIdentity, connect, type ConnectionOptions } from 'node:tls';
import { HttpsProxyAgent } from 'https-proxy-agent';
import { failureOfStatus, ProviderError } from '../../../base/provider-error.ts';
import { isExempt } from './no-proxy.ts';
import type { ProviderContext } from './provider.ts';

type Target = Parameters<HttpsProxyAgent<string>['connect']>[1];

export interface ProxyOptions extends Pick<AgentOptions, 'keepAlive' | 'timeout'> {
  /** CA certificates to trust for the target hosts, instead of the system's. */
  readonly ca: string | Buffer | undefined;
  /** Ends a connection to the proxy, even while it waits for its tunnel. */
  readonly signal?: AbortSignal;
}

/**
 * An agent that tunnels through `HTTPS_PROXY` to every host that is not in `NO_PROXY`; undefined if no proxy is set.
 *
 * @throws ProviderError `denied`, without the value, which may contain a password
 */
export function proxyAgent(environment: ProviderContext['environment'], options: ProxyOptions): Agent | undefined {
  const text = environment.https_proxy || environment.HTTPS_PROXY;
  if (!text) return undefined;
  const url = text.includes('://') ? text : `http://${text}`;
  if (!/^https?:/i.test(url) || !URL.canParse(url)) {
    throw new ProviderError('denied', 'HTTPS_PROXY must be a URL such as http://proxy.example:3128');
  }
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- it extends http.Agent, and makes TLS connections
  return new TunnelAgent(url, environment.no_proxy || environment.NO_PROXY || '', options);
}

class TunnelAgent extends HttpsProxyAgent<string> {
  readonly #noProxy: string;
  readonly #ca: ProxyOptions['ca'];

  constructor(url: string, noProxy: string, { ca, ...options }: ProxyOptions) {
    super(url, options);
    this.#noProxy = noProxy;
    this.#ca = ca;
  }

  override async connect(request: ClientRequest, target: Target): Promise<Socket> {
    const { host = '', port } = target;
    // Check the certificate against the target host. In a tunnel to an IP address, Node would check it against the proxy's name.
    const trust: ConnectionOptions = {
      ca: this.#ca,
      checkServerIdentity: (_, peer) => checkServerIdentity(host, peer),
    };
    if (isExempt(this.#noProxy, host, port)) return connect({ ...target, ...trust });

    let status = 0;
    request.once('proxyConnect', ({ statusCode }: { statusCode: number }) => (status = statusCode));
    const socket = await super.connect(request, { ...target, ...trust, port }).catch((error: unknown) => {
      if (status !== 0 && status !== 200) throw this.#refusal(status, host);
      const { code = 'no response' } = error as NodeJS.ErrnoException;
      throw new ProviderError(
        'transient',
        `The proxy ${this.proxy.host} cannot be reached (${code}): check HTTPS_PROXY`,
      );
    });
    if (status === 200) return socket;

    // The library would present an error status as the target's response, where 404 means that a resource is gone.
    socket.destroy();
    throw this.#refusal(status, host);
  }

  #refusal(status: number, host: string): ProviderError {
    const failure = failureOfStatus(status);
    return new ProviderError(
      failure === 'gone' ? 'denied' : failure,
      `The proxy ${this.proxy.host} responded with ${status} for ${host}: check HTTPS_PROXY, or add the host to NO_PROXY`,
    );
  }
}
