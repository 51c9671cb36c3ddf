// What the fake of AWS gets, and how it writes its responses.
// fake.integration.test.ts compares the names with the models of the SDK and of botocore.
import type { Address, IpamPool, IpamPoolCidr, NetworkInterface, Subnet, Vpc } from '@aws-sdk/client-ec2';
import type { Reply } from '../fake-server.ts';

/** What an account sees in a region. */
export interface RegionContent {
  Vpcs?: Vpc[];
  Subnets?: Subnet[];
  NetworkInterfaces?: NetworkInterface[];
  Addresses?: Address[];
  IpamPools?: IpamPool[];
  /** By pool. One without an entry has been deleted, although it is still listed. */
  IpamPoolCidrs?: Record<string, IpamPoolCidr[]>;
}

export interface Call {
  /** As a policy names it, such as `ec2:DescribeVpcs`. */
  readonly action: string;
  readonly account: string;
  readonly region: string;
  readonly input: Readonly<Record<string, unknown>>;
}

/** An error of AWS. */
export class Refusal extends Error {
  readonly status: number;
  readonly code: string;

  constructor(status: number, code: string, message = code) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** The elements of EC2 that are not named as their member with a small first letter. */
const ELEMENTS: Readonly<Record<string, string>> = {
  Addresses: 'addressesSet',
  IpamPoolCidrs: 'ipamPoolCidrSet',
  IpamPools: 'ipamPoolSet',
  Ipv4Prefixes: 'ipv4PrefixSet',
  Ipv6Addresses: 'ipv6AddressesSet',
  NetworkInterfaces: 'networkInterfaceSet',
  PrivateIpAddresses: 'privateIpAddressesSet',
  Regions: 'regionInfo',
  Subnets: 'subnetSet',
  Tags: 'tagSet',
  Vpcs: 'vpcSet',
};

export const elementOf = (member: string): string => ELEMENTS[member] ?? member.replace(/^./, (c) => c.toLowerCase());

function xml(value: unknown, nameOf = (member: string) => member): string {
  if (Array.isArray(value)) return value.map((item) => `<item>${xml(item, nameOf)}</item>`).join('');
  if (typeof value === 'string') return value.replace(/[<>&]/g, (c) => `&#${c.charCodeAt(0)};`);
  if (typeof value !== 'object') return JSON.stringify(value);
  return Object.entries(value ?? {})
    .filter(([, member]) => member !== undefined)
    .map(([name, member]) => `<${nameOf(name)}>${xml(member, nameOf)}</${nameOf(name)}>`)
    .join('');
}

const asXml = (status: number, body: string): Reply => ({ status, headers: { 'content-type': 'text/xml' }, body });
const asJson = (status: number, body: object): Reply => ({
  status,
  headers: { 'content-type': 'application/x-amz-json-1.1' },
  body: JSON.stringify(body),
});

/** EC2 and STS each have their own XML; the other services speak JSON. */
export function success(service: string, action: string, result: object): Reply {
  if (service === 'ec2') return asXml(200, `<${action}Response>${xml(result, elementOf)}</${action}Response>`);
  if (service === 'sts') return asXml(200, xml({ [`${action}Response`]: { [`${action}Result`]: result } }));
  return asJson(200, result);
}

export function failure(service: string, { status, code: Code, message: Message }: Refusal): Reply {
  if (service === 'ec2') return asXml(status, xml({ Response: { Errors: { Error: { Code, Message } } } }));
  if (service === 'sts') return asXml(status, xml({ ErrorResponse: { Error: { Code, Message } } }));
  return asJson(status, { __type: Code, message: Message });
}

/** What each service responds in each case. */
export function refusalOf(fault: 'throttled' | 'transient' | 'denied', service: string): Refusal {
  if (fault === 'transient') return new Refusal(500, 'InternalError');
  if (service === 'ec2') {
    return fault === 'denied' ? new Refusal(403, 'UnauthorizedOperation') : new Refusal(503, 'RequestLimitExceeded');
  }
  if (service === 'sts') return fault === 'denied' ? new Refusal(403, 'AccessDenied') : new Refusal(400, 'Throttling');
  return new Refusal(400, fault === 'denied' ? 'AccessDeniedException' : 'TooManyRequestsException');
}
