import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { NetworkInterface } from '@aws-sdk/client-ec2';
import type { Account } from '@aws-sdk/client-organizations';
import { without } from '../environment.ts';
import type { Reply } from '../fake-server.ts';
import { FakeSubnets } from './fake-subnets.ts';
import { type Call, failure, Refusal, refusalOf, type RegionContent, success } from './fake-wire.ts';

/** The account of {@link KEY}; that of moto, too. */
export const HOME = '123456789012';
export const KEY = { AccessKeyId: 'AKIAFAKE', SecretAccessKey: 'fake-secret-key' } as const;
export const ROLE = { role: 'ippool-read', external_id: 'site-1' } as const;
export const SESSION_TOKEN = 'fake-session-token';
export const QUEUE = `https://sqs.eu-west-1.amazonaws.com/${HOME}/ippool`;
export const PAGE_SIZES = { min: 5, max: 1000 } as const;

/** The variables that lead the SDK to an emulator and nowhere else. */
export function awsEnvironment(url: string): Record<string, string | undefined> {
  return {
    ...without(/^AWS_/),
    AWS_ENDPOINT_URL: url,
    AWS_ACCESS_KEY_ID: KEY.AccessKeyId,
    AWS_SECRET_ACCESS_KEY: KEY.SecretAccessKey,
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
  };
}

/**
 * A fake of the calls that ippool makes, with what moto lacks: pages, throttling, permissions, IPAM, shared VPCs, and states that
 * last only a moment. It knows an account by its access key, and checks no signature.
 */
export class FakeAws {
  /** The members of the organization. */
  accounts: Account[] = [{ Id: HOME, Name: 'home', State: 'ACTIVE' }];
  regions = ['eu-west-1', 'us-east-1'];
  /** Regions that only some accounts have enabled, with those accounts. */
  optIns: Record<string, string[]> = {};
  content: (account: string, region: string) => RegionContent | undefined = () => undefined;
  /** No page is longer, whatever a request asks for. AWS, too, may send less. */
  pageSize: number = PAGE_SIZES.max;
  /** The bodies of the messages in {@link QUEUE}. They are received until they are deleted. */
  messages: string[] = [];
  /** Called for each request of a known key. `cut` breaks off the response. */
  intercept: (call: Call) => 'throttled' | 'transient' | 'denied' | 'cut' | Reply | undefined = () => undefined;
  readonly subnets = new FakeSubnets();
  #requests = 0;

  readonly respond = (request: IncomingMessage, body: string): Reply => {
    const reply = this.#reply(request, body);
    return { ...reply, headers: { ...reply.headers, 'x-amzn-requestid': `request-${++this.#requests}` } };
  };

  #reply(request: IncomingMessage, body: string): Reply {
    const [, key = '', region = '', service = ''] =
      /Credential=(\w+)\/\d+\/([\w-]+)\/(\w+)\//.exec(request.headers.authorization ?? '') ?? [];
    const target = request.headers['x-amz-target'];
    const input = (target ? JSON.parse(body) : Object.fromEntries(new URLSearchParams(body))) as Call['input'];
    const name = String(target ?? input.Action).replace(/^.*\./, '');
    let fault: ReturnType<FakeAws['intercept']>;
    try {
      const account = accountOf(key, request.headers['x-amz-security-token']);
      const call = { action: `${service}:${name}`, account, region, input };
      fault = this.intercept(call);
      if (typeof fault === 'object') return fault;
      if (fault !== undefined && fault !== 'cut') throw refusalOf(fault, service);
      if (!this.#regionsOf(account).includes(region)) throw new Refusal(401, 'AuthFailure');
      return { ...success(service, name, this.resultOf(call)), cut: fault === 'cut' };
    } catch (error) {
      if (error instanceof Refusal) return { ...failure(service, error), cut: fault === 'cut' };
      throw error;
    }
  }

  /** With the names of the SDK. */
  resultOf(call: Call): object {
    const { action, account, region, input } = call;
    const content = () => this.content(account, region) ?? {};
    switch (action) {
      case 'ec2:DescribeVpcs':
        return this.#page(call, 'Vpcs', content().Vpcs);
      case 'ec2:DescribeSubnets':
        return this.#page(call, 'Subnets', this.subnets.describe(filtered(call, content().Subnets)));
      case 'ec2:DescribeNetworkInterfaces': {
        const isShown = (nic: NetworkInterface) => !nic.Operator?.Managed || input.IncludeManagedResources === 'true';
        return this.#page(call, 'NetworkInterfaces', filtered(call, content().NetworkInterfaces).filter(isShown));
      }
      case 'ec2:DescribeAddresses':
        return { Addresses: content().Addresses ?? [] };
      case 'ec2:DescribeIpamPools':
        return this.#page(call, 'IpamPools', content().IpamPools);
      case 'ec2:GetIpamPoolCidrs': {
        const cidrs = content().IpamPoolCidrs?.[String(input.IpamPoolId)];
        if (!cidrs) throw new Refusal(400, 'InvalidIpamPoolId.NotFound');
        return this.#page(call, 'IpamPoolCidrs', cidrs);
      }
      case 'ec2:DescribeRegions':
        return {
          Regions: this.#regionsOf(input.AllRegions === 'true' ? undefined : account).map((RegionName) => ({
            RegionName,
          })),
        };
      case 'sts:GetCallerIdentity':
        return { Account: account, Arn: `arn:aws:iam::${account}:user/ippool` };
      case 'sts:AssumeRole':
        return { Credentials: this.#assumeRole(call) };
      case 'organizations:ListAccounts':
        return this.#page(call, 'Accounts', this.accounts, 20);
      case 'sqs:ReceiveMessage':
      case 'sqs:DeleteMessageBatch':
        return this.#queue(call);
      default: {
        const result = this.subnets.change(call, content());
        if (!result) throw new Refusal(400, 'InvalidAction');
        return result;
      }
    }
  }

  #regionsOf(account: string | undefined): string[] {
    const enabled = Object.entries(this.optIns).filter(([, ids]) => account === undefined || ids.includes(account));
    return [...this.regions, ...enabled.map(([region]) => region)];
  }

  /** A token is valid only for the call, account, and region that it is from. */
  #page({ action, account, region, input }: Call, member: string, all: readonly object[] = [], most = Infinity) {
    const { MaxResults, NextToken } = input as { MaxResults?: string; NextToken?: string };
    const wanted = Number(MaxResults ?? PAGE_SIZES.max);
    if (wanted < PAGE_SIZES.min || wanted > PAGE_SIZES.max) throw new Refusal(400, 'InvalidParameterValue');
    const prefix = `${action}+${account}/${region}=`;
    if (NextToken !== undefined && !NextToken.startsWith(prefix)) throw new Refusal(400, 'InvalidPaginationToken');
    const start = Number(NextToken?.slice(prefix.length) ?? 0);
    const end = start + Math.min(wanted, most, this.pageSize);
    return { [member]: all.slice(start, end), ...(end < all.length && { NextToken: `${prefix}${end}` }) };
  }

  #assumeRole({ account, input }: Call) {
    const target = this.accounts.find(({ Id }) => input.RoleArn === `arn:aws:iam::${Id!}:role/${ROLE.role}`);
    const isTrusted = account === HOME && input.ExternalId === ROLE.external_id;
    if (target?.State !== 'ACTIVE' || !isTrusted) throw refusalOf('denied', 'sts');
    return { ...KEY, AccessKeyId: `ASIA${target.Id!}`, SessionToken: SESSION_TOKEN };
  }

  #queue({ action, region, input }: Call): object {
    if (input.QueueUrl !== QUEUE || !QUEUE.includes(region)) throw new Refusal(400, 'QueueDoesNotExist');
    if (action === 'sqs:ReceiveMessage') {
      const bodies = this.messages.slice(0, Number(input.MaxNumberOfMessages ?? 1));
      return { Messages: bodies.map((Body) => ({ Body, ReceiptHandle: Body, MD5OfBody: md5(Body) })) };
    }
    const entries = input.Entries as { Id: string; ReceiptHandle: string }[];
    this.messages = this.messages.filter((body) => !entries.some(({ ReceiptHandle }) => ReceiptHandle === body));
    return { Successful: entries.map(({ Id }) => ({ Id })), Failed: [] };
  }
}

/** It knows one filter with one value. */
function filtered<T extends Pick<NetworkInterface, 'SubnetId' | 'VpcId'>>({ input }: Call, all: readonly T[] = []) {
  const { 'Filter.1.Name': name, 'Filter.1.Value.1': value } = input;
  if (name === undefined) return all;
  if (name !== 'subnet-id' && name !== 'vpc-id') throw new Refusal(400, 'InvalidParameterValue');
  return all.filter(({ SubnetId, VpcId }) => (name === 'vpc-id' ? VpcId : SubnetId) === value);
}

function accountOf(key: string, token: string | string[] | undefined): string {
  if (key === KEY.AccessKeyId) return HOME;
  if (key.startsWith('ASIA') && token === SESSION_TOKEN) return key.slice(4);
  // Like AWS, it quotes the request.
  throw new Refusal(403, 'SignatureDoesNotMatch', `The canonical string has x-amz-security-token:${String(token)}`);
}

const md5 = (text: string) => createHash('md5').update(text).digest('hex');
