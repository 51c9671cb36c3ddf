// How the fake of Google Cloud changes subnetworks. The protocol files give the messages; the errors follow Google's documentation.
import { formatAddress } from '../../../../../src/base/net/address.ts';
import { overlaps, parseCidr } from '../../../../../src/base/net/cidr.ts';
import type { Instance, Subnetwork } from '../../../../../src/features/clouds/provider/gcp/resources.ts';
import type { Reply } from '../fake-server.ts';
import { compute, error, json, LINK } from './fake-wire.ts';
import type { Route } from './protocol.ts';

interface Operation {
  readonly name: string;
  readonly targetLink: string;
  readonly clientOperationId?: string;
  status: 'PENDING' | 'RUNNING' | 'DONE';
}

/** Makes a change, or returns why the operation fails. */
type Work = () => { code: string; message: string } | undefined;

const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** Changes the lists of a fake. An operation takes effect when it ends: with a wait for it, or a step later with each listing. */
export class FakeSubnetworks {
  /** While this is set, no operation gets beyond RUNNING. */
  isHeld = false;
  readonly #lists: Map<string, readonly object[]>;
  readonly #work = new Map<Operation, Work>();
  #changes = 0;

  /** @param lists by their paths below `projects/` */
  constructor(lists: Map<string, readonly object[]>) {
    this.#lists = lists;
  }

  /** Moves each operation one step on. */
  advance(): void {
    for (const operation of this.#work.keys()) this.#step(operation);
  }

  /** Undefined for any other method than those that a writer uses. */
  respond({ service, method }: Route, path: string, query: URLSearchParams, body: string): Reply | undefined {
    const region = path.split('/', 3).join('/');
    const name = path.split('/')[4];
    const missing = error(404, 'notFound', `The resource 'projects/${path}' was not found`);
    if (service === 'RegionOperations') {
      const operation = this.#operations(region).find((each) => each.name === name);
      if (operation?.status === 'PENDING' && method === 'Wait') this.#step(operation);
      if (operation?.status === 'RUNNING') this.#step(operation);
      return operation ? json(200, operation) : missing;
    }
    if (service !== 'Subnetworks' || !['Get', 'Insert', 'Patch', 'Delete'].includes(method)) return undefined;
    const token = query.get('requestId');
    if (token !== null && !UUID.test(token)) return error(400, 'invalid', "Invalid value for field 'requestId'");
    const earlier = this.#operations(region).find(({ clientOperationId }) => clientOperationId === token);
    if (earlier) return json(200, earlier);

    const request = JSON.parse(body || '{}') as Subnetwork;
    compute.assertIs('Subnetwork', request);
    const target = name ?? request.name;
    const found = this.#subnetworks(region).find((each) => each.name === target);
    const begin = (work: Work) => this.#begin(region, target, token, work);
    if (method === 'Insert') {
      if (found) return error(409, 'alreadyExists', `The resource 'projects/${path}/${target}' already exists`);
      const network = request.network.replace(/^.*projects\//, '');
      const networks = (this.#lists.get(network.replace(/\/[^/]+$/, '')) ?? []) as { name: string }[];
      if (!networks.some((each) => network.endsWith(`/${each.name}`))) return error(404, 'notFound', `No ${network}`);
      const gatewayAddress = formatAddress(4, parseCidr(request.ipCidrRange!)!.base + 1n);
      return begin(() => this.#replace(region, undefined, { ...request, network: LINK + network, gatewayAddress }));
    }
    if (!found) return missing;
    if (method === 'Get') return json(200, found);
    if ([...this.#work.keys()].some(({ targetLink }) => targetLink === LINK + path)) {
      return error(400, 'resourceNotReady', `The resource 'projects/${path}' is not ready`);
    }
    if (method === 'Delete') return begin(() => this.#useOf(path) ?? this.#replace(region, found, undefined));
    if (request.fingerprint !== found.fingerprint) return error(412, 'conditionNotMet', 'Invalid fingerprint.');
    return begin(() => this.#replace(region, found, { ...found, ...request }));
  }

  #begin(region: string, target: string, token: string | null, work: Work): Reply {
    const name = `operation-${++this.#changes}`;
    const links = { selfLink: `${LINK}${region}/operations/${name}`, region: LINK + region };
    const targetLink = `${LINK}${region}/subnetworks/${target}`;
    const operation: Operation = {
      name,
      ...links,
      targetLink,
      ...(token && { clientOperationId: token }),
      status: 'PENDING',
    };
    this.#lists.set(`${region}/operations`, [...this.#operations(region), operation]);
    this.#work.set(operation, work);
    return json(200, operation);
  }

  #step(operation: Operation): void {
    if (operation.status === 'PENDING' || this.isHeld) {
      operation.status = 'RUNNING';
      return;
    }
    const failure = this.#work.get(operation)!();
    this.#work.delete(operation);
    const outcome = failure && {
      error: { errors: [failure] },
      httpErrorStatusCode: 400,
      httpErrorMessage: 'BAD REQUEST',
    };
    compute.assertIs('Operation', Object.assign(operation, { status: 'DONE' }, outcome));
  }

  #replace(region: string, before: Subnetwork | undefined, after: Subnetwork | undefined): ReturnType<Work> {
    const others = this.#subnetworks(region).filter((each) => each !== before);
    const taken = others.filter(({ network }) => network === after?.network).flatMap(rangesOf);
    const conflict = after && rangesOf(after).find((a) => taken.some((b) => overlaps(parseCidr(a)!, parseCidr(b)!)));
    if (conflict) {
      return { code: 'INVALID_USAGE', message: `Invalid IPCidrRange: ${conflict} conflicts with a subnetwork` };
    }
    const changed = after ? [{ ...after, fingerprint: btoa(String(++this.#changes)) }] : [];
    this.#lists.set(`${region}/subnetworks`, [...others, ...changed]);
    return undefined;
  }

  #useOf(path: string): ReturnType<Work> {
    const instances = [...this.#lists].flatMap(([list, items]) =>
      list.endsWith('/instances') ? (items as Instance[]) : [],
    );
    const user = instances.find((each) => each.networkInterfaces?.some((nic) => nic.subnetwork === LINK + path));
    return user && { code: 'RESOURCE_IN_USE_BY_ANOTHER_RESOURCE', message: `It is being used by ${user.name}` };
  }

  #subnetworks(region: string): readonly Subnetwork[] {
    return (this.#lists.get(`${region}/subnetworks`) ?? []) as Subnetwork[];
  }

  #operations(region: string): readonly Operation[] {
    return (this.#lists.get(`${region}/operations`) ?? []) as Operation[];
  }
}

function rangesOf({ ipCidrRange, secondaryIpRanges = [] }: Subnetwork): string[] {
  return [ipCidrRange, ...secondaryIpRanges.map((range) => range.ipCidrRange)].filter((cidr) => cidr !== undefined);
}
