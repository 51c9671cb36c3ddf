import type * as Library from '@azure/identity';
import { Check } from 'typebox/schema';
import { ProviderError } from '../../../../base/provider-error.ts';
import { loadOptional } from '../optional-package.ts';
import type { ProviderContext } from '../provider.ts';
import { type Access, type AzureCredentials, AzureOriginUrl, originOf, RESOURCE_MANAGER } from './credentials.ts';
import type { IdentityKind } from './settings.ts';

const REMEDIES: Readonly<Record<IdentityKind, string>> = {
  managed: 'assign one to this machine, and set AZURE_CLIENT_ID if it is user-assigned',
  workload: 'check its federated credential, AZURE_TENANT_ID, AZURE_CLIENT_ID, and AZURE_FEDERATED_TOKEN_FILE',
};

/**
 * The managed or workload identity that Azure gives the server. The library caches and renews the token. The Resource Manager's URL comes
 * from the environment, because a setting would let an admin send the token anywhere.
 */
export class ServerIdentity implements AzureCredentials {
  readonly #kind: IdentityKind;
  readonly #caName: string | undefined;
  readonly #context: ProviderContext;
  #credential: Library.TokenCredential | undefined;

  constructor(kind: IdentityKind, caName: string | undefined, context: ProviderContext) {
    this.#kind = kind;
    this.#caName = caName;
    this.#context = context;
  }

  async access(signal: AbortSignal): Promise<Access> {
    const { AZURE_CLIENT_ID: clientId, AZURE_RESOURCE_MANAGER_ENDPOINT: endpoint } = this.#context.environment;
    if (endpoint && !Check(AzureOriginUrl, endpoint)) {
      throw new ProviderError('denied', `AZURE_RESOURCE_MANAGER_ENDPOINT must be a URL such as ${RESOURCE_MANAGER}`);
    }
    const origin = originOf(endpoint || RESOURCE_MANAGER);
    const ca = this.#caName === undefined ? undefined : await this.#context.readSecret(this.#caName);
    const who = `${this.#kind} identity${clientId ? ` ${clientId}` : ''}`;
    try {
      this.#credential ??= this.#create(clientId, ca);
      const { token = '' } = (await this.#credential.getToken(`${origin}/.default`, { abortSignal: signal })) ?? {};
      return { who, origin, token, ca };
    } catch (error) {
      signal.throwIfAborted();
      this.forget();
      throw error instanceof ProviderError ? error : refusalOf(error, who, REMEDIES[this.#kind]);
    }
  }

  forget(): void {
    this.#credential = undefined;
  }

  /** Avoids `DefaultAzureCredential`, which would also run Azure's command-line tools. */
  #create(clientId: string | undefined, ca: string | undefined): Library.TokenCredential {
    const library = loadOptional('@azure/identity', '@azure/identity@4') as typeof Library;
    if (this.#kind === 'managed') return new library.ManagedIdentityCredential(clientId ? { clientId } : {});
    // Instance discovery is disabled because it would ask Azure's public cloud about AZURE_AUTHORITY_HOST, which the cluster sets.
    const options = { disableInstanceDiscovery: true, ...(ca !== undefined && { tlsOptions: { ca } }) };
    return new library.WorkloadIdentityCredential(options);
  }
}

/** Only the code of the library's error is shown: its message may quote the request. */
function refusalOf(error: unknown, who: string, remedy: string): ProviderError {
  const message = error instanceof Error ? error.message : '';
  const isTemporary = /network_error|unreachable|temporarily_unavailable|ECONN|ETIMEDOUT/i.test(message);
  const code = /AADSTS\d+/.exec(message)?.[0] ?? (isTemporary ? 'no response' : undefined);
  const text = `Could not get a token for the ${who}${code ? ` (${code})` : ''}: ${remedy}`;
  return new ProviderError(isTemporary ? 'transient' : 'denied', text);
}
