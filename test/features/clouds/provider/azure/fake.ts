import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { contains, overlaps, parseCidr } from '../../../../../src/base/net/cidr.ts';
import type {
  AzureSubnet,
  NetworkInterface,
  VirtualNetwork,
} from '../../../../../src/features/clouds/provider/azure/resources.ts';
import { makeCertificates } from '../../../../support/programs/certificates.ts';
import { type Reply, serve } from '../fake-server.ts';

export const SUBSCRIPTION = '0b1f6471-1bf0-4dda-aec3-111122223333';
export const PRINCIPAL = {
  tenantId: 'shop.example',
  clientId: 'ippool-app',
  clientSecret: 'fake~client&secret',
} as const;
export const TOKEN = 'fake-access-token';

export interface Call {
  /** What a role must have for it, such as `Microsoft.Network/virtualNetworks/read`; or `token`. */
  readonly permission: string;
  readonly path: string;
}

/** An operation is InProgress when it is first read, and then ends. */
interface Operation {
  status: string;
  error?: { readonly code: string; readonly message: string };
  end?: () => void;
}

const LIST = /^\/subscriptions\/([^/]+)\/providers\/Microsoft\.Network\/(virtualNetworks|networkInterfaces)$/;
const ITEM = /^(\/subscriptions\/.+\/virtualNetworks\/[^/]+)(?:\/subnets\/([^/]+))?$/;

/**
 * A fake of the token endpoint, and of the calls of the Resource Manager that ippool makes. It is written from Microsoft's
 * documentation; fake.integration.test.ts has Microsoft's client use it. Like Azure, it ignores case, and a PUT replaces a
 * subnet that exists.
 */
export class FakeAzure {
  networks: VirtualNetwork[] = [];
  interfaces: NetworkInterface[] = [];
  pageSize = 2;
  /** The one that it gives out and accepts. */
  token = TOKEN;
  /** The federated token that it accepts in place of the client secret. */
  assertion: string | undefined;
  /** The next operation ends with this error. */
  failure: Operation['error'];
  /** Links in responses begin with this. */
  origin = '';
  /** Called for each request for a token, and for each with a valid one. `cut` breaks off the response. */
  intercept: (call: Call) => 'throttled' | 'transient' | 'denied' | 'cut' | Reply | undefined = () => undefined;
  readonly #operations: Operation[] = [];
  #requests = 0;

  /** Serves it over TLS. @returns the secrets that lead a provider to it */
  async open() {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-azure-'));
    const files = makeCertificates(folder);
    const ca = readFileSync(files.ca, 'utf8');
    const cert = readFileSync(files.cert);
    const key = readFileSync(files.key);
    rmSync(folder, { recursive: true });
    const server = await serve(
      (request, body) => {
        const reply = this.#respond(request, body);
        return {
          ...reply,
          headers: { ...reply.headers, 'x-ms-correlation-request-id': `request-${++this.#requests}` },
        };
      },
      { cert, key },
    );
    this.origin = server.url;
    const addresses = { activeDirectoryEndpointUrl: server.url, resourceManagerEndpointUrl: `${server.url}/` };
    return { secrets: { principal: JSON.stringify({ ...PRINCIPAL, ...addresses }), ca }, close: () => server.close() };
  }

  /** Ends all operations. */
  settle(): void {
    for (const operation of this.#operations) operation.end?.();
  }

  #respond({ method = '', url = '', headers }: IncomingMessage, body: string): Reply {
    const { pathname, searchParams } = new URL(url, 'https://fake');
    const path = decodeURIComponent(pathname);
    if (path.endsWith('/v2.0/.well-known/openid-configuration')) {
      const tenant = `${this.origin}/${PRINCIPAL.tenantId}`;
      return json(200, {
        issuer: `${tenant}/v2.0`,
        authorization_endpoint: `${tenant}/oauth2/v2.0/authorize`,
        token_endpoint: `${tenant}/oauth2/v2.0/token`,
        jwks_uri: `${tenant}/discovery/v2.0/keys`,
      });
    }
    const permission = permissionOf(method, path);
    if (permission !== 'token' && headers.authorization !== `Bearer ${this.token}`) {
      return error(401, 'InvalidAuthenticationToken', `The token ${headers.authorization ?? ''} is invalid`);
    }
    const fault = this.intercept({ permission, path });
    if (typeof fault === 'object') return fault;
    if (fault === 'throttled') return error(429, 'TooManyRequests', 'The request is being throttled');
    if (fault === 'transient') return error(500, 'InternalServerError', 'An error occurred');
    if (fault === 'denied') return error(403, 'AuthorizationFailed', `The client may not perform '${permission}'`);
    if (permission === 'token') return this.#issue(path, new URLSearchParams(body), `https://${headers.host!}`);
    if (!searchParams.has('api-version')) return error(400, 'MissingApiVersionParameter', 'api-version is required');
    return { ...this.#manage(method, path, searchParams, body), cut: fault === 'cut' };
  }

  #issue(path: string, form: URLSearchParams, origin: string): Reply {
    const { tenantId, clientId, clientSecret } = PRINCIPAL;
    const expected = {
      grant_type: 'client_credentials',
      client_id: clientId,
      ...(this.assertion === undefined ? { client_secret: clientSecret } : { client_assertion: this.assertion }),
      scope: `${origin}/.default`,
    };
    if (
      path.startsWith(`/${tenantId}/`) &&
      Object.entries(expected).every(([name, value]) => form.get(name) === value)
    ) {
      return json(200, { token_type: 'Bearer', expires_in: 3599, access_token: this.token });
    }
    const error_description = `AADSTS7000215: Invalid client secret ${form.get('client_secret') ?? ''}`;
    return json(401, { error: 'invalid_client', error_description });
  }

  #manage(method: string, path: string, query: URLSearchParams, body: string): Reply {
    if (path === `/subscriptions/${SUBSCRIPTION}/locations`) {
      return json(200, { value: ['eastus', 'northeurope', 'westeurope'].map((name) => ({ name })) });
    }
    const [, subscription, collection] = LIST.exec(path) ?? [];
    if (collection) {
      if (subscription !== SUBSCRIPTION) return error(404, 'SubscriptionNotFound', 'It could not be found');
      const all = collection === 'virtualNetworks' ? this.networks : this.interfaces;
      const end = Number(query.get('$skiptoken')) + this.pageSize;
      const nextLink = `${this.origin}${path}?api-version=${query.get('api-version')!}&%24skiptoken=${end}`;
      return json(200, { value: all.slice(end - this.pageSize, end), ...(end < all.length && { nextLink }) });
    }
    const operation = this.#operations[Number(/\/operations\/(\d+)$/.exec(path)?.[1])];
    if (operation) {
      const reply = json(200, operation, { 'retry-after': '0' });
      operation.end?.();
      return reply;
    }
    const [, parent = '', name] = ITEM.exec(path) ?? [];
    const network = this.networks.find(({ id }) => id.toLowerCase() === parent.toLowerCase());
    if (!network) return error(404, 'ResourceNotFound', `${parent} was not found`);
    if (name === undefined) return method === 'GET' ? json(200, network) : error(501, 'NotImplemented', method);
    const subnet = network.properties.subnets?.find((each) => each.name.toLowerCase() === name.toLowerCase());
    if (method === 'GET') return subnet ? json(200, subnet) : error(404, 'NotFound', `${path} was not found`);
    if (this.#operations.some(({ end }) => end)) return error(409, 'AnotherOperationInProgress', 'Try again later');
    return method === 'PUT'
      ? this.#put(network, subnet, name, JSON.parse(body) as AzureSubnet)
      : this.#delete(network, subnet);
  }

  #put(network: VirtualNetwork, before: AzureSubnet | undefined, name: string, { properties }: AzureSubnet): Reply {
    const { addressSpace, subnets = [] } = network.properties;
    const prefix = parseCidr(properties.addressPrefix ?? '');
    if (!prefix || !addressSpace?.addressPrefixes?.some((cidr) => contains(parseCidr(cidr)!, prefix))) {
      return error(400, 'NetcfgSubnetRangeOutsideVnet', `Subnet '${name}' is outside the range of the network`);
    }
    const others = subnets.filter((each) => each !== before);
    if (
      others.some(({ properties: { addressPrefix } }) => addressPrefix && overlaps(parseCidr(addressPrefix)!, prefix))
    ) {
      return error(400, 'NetcfgSubnetRangesOverlap', `Subnet '${name}' overlaps with another one`);
    }
    const subnet = {
      id: `${network.id}/subnets/${name}`,
      name,
      // In this version of the API, VMs reach the internet unless the request says otherwise.
      properties: { defaultOutboundAccess: true, ...properties, provisioningState: 'Updating' },
    };
    network.properties.subnets = [...others, subnet];
    return json(
      before ? 200 : 201,
      subnet,
      this.#begin(subnet, () => undefined),
    );
  }

  #delete({ properties }: VirtualNetwork, subnet: AzureSubnet | undefined): Reply {
    if (!subnet) return { status: 204, headers: {}, body: '' };
    if (subnet.properties.ipConfigurations?.length) return error(400, 'InUseSubnetCannotBeDeleted', 'It is in use');
    subnet.properties.provisioningState = 'Deleting';
    const headers = this.#begin(
      subnet,
      () => (properties.subnets = properties.subnets!.filter((each) => each !== subnet)),
    );
    return { status: 202, headers, body: '' };
  }

  /** @returns the headers that lead to the operation */
  #begin(subnet: AzureSubnet, succeed: () => unknown): Reply['headers'] {
    const { failure } = this;
    this.failure = undefined;
    const operation: Operation = {
      status: 'InProgress',
      end() {
        delete operation.end;
        subnet.properties.provisioningState = operation.status = failure ? 'Failed' : 'Succeeded';
        if (failure) operation.error = failure;
        else succeed();
      },
    };
    const path = `/subscriptions/${SUBSCRIPTION}/providers/Microsoft.Network/locations/westeurope/operations`;
    const link = `${this.origin}${path}/${this.#operations.push(operation) - 1}?api-version=2024-10-01`;
    return { 'azure-asyncoperation': link, 'retry-after': '0' };
  }
}

function permissionOf(method: string, path: string): string {
  if (path.endsWith('/oauth2/v2.0/token')) return 'token';
  if (path.endsWith('/locations')) return 'Microsoft.Resources/subscriptions/locations/read';
  const types =
    path
      .split('/Microsoft.Network/')[1]
      ?.split('/')
      .filter((_, index) => index % 2 === 0) ?? [];
  return `Microsoft.Network/${types.join('/')}/${{ PUT: 'write', DELETE: 'delete' }[method] ?? 'read'}`;
}

function json(status: number, body: object, headers: Reply['headers'] = {}): Reply {
  return { status, headers: { 'content-type': 'application/json', ...headers }, body: JSON.stringify(body) };
}

function error(status: number, code: string, message: string): Reply {
  return json(status, { error: { code, message } });
}
