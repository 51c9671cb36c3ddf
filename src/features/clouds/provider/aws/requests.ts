// Translates actions into EC2 requests, and rejects in advance the actions that break EC2's rules for IDs, sizes, and tags.
import type { CreateSubnetRequest, Tag } from '@aws-sdk/client-ec2';
import { type CreateSubnet, MARK_TAG, type ProviderAction } from '../../drift/action.ts';
import { actionCidrOf, requireRouter, requireThat } from '../cloud-rules.ts';
import type { PlannedCall } from '../writer.ts';
import { AWS_REGION, type AwsSettings } from './settings.ts';

type Tags = Readonly<Record<string, string>>;

// https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/Using_Tags.html#tag-restrictions
const MAX_TAGS = 50;
const MAX_KEY_LENGTH = 128;
const MAX_VALUE_LENGTH = 256;

/** See `ProviderWriter.callsOf`. */
export function awsCallsOf(action: ProviderAction, settings: AwsSettings): PlannedCall[] {
  checkLocation(action, settings);

  if (action.kind === 'create_subnet') {
    checkCreation(action);
    const { TagSpecifications: [{ Tags = [] } = {}] = [], ...members } = subnetCreationOf(action);
    const words = Object.entries(members).map(([name, value]) => `${name}=${String(value)}`);
    return [{ operation: 'CreateSubnet', detail: `${words.join(' ')} ${formatTags(Tags)}` }];
  }

  // The ID is used in an EC2 filter, where the wildcard `*` would match every subnet.
  requireThat(/^subnet-\w+$/.test(action.subnet), 'subnet', 'the id of a subnet, such as subnet-0a1b2c3d');
  if (action.kind === 'delete_subnet') return [{ operation: 'DeleteSubnet', detail: `SubnetId=${action.subnet}` }];

  if (action.kind === 'tag_subnet') {
    const { subnet, tags = {}, untags = [] } = action;
    checkTags('tags', tags, MAX_TAGS);
    checkTags('untags', Object.fromEntries(untags.map((key) => [key, ''])), MAX_TAGS);
    requireThat(!untags.some((key) => Object.hasOwn(tags, key)), 'untags', 'disjoint from the names in tags');

    const call = (operation: string, list: Tag[]) =>
      list.length > 0 ? [{ operation, detail: `Resources=${subnet} ${formatTags(list)}` }] : [];
    return [
      ...call(
        'DeleteTags',
        untags.map((Key) => ({ Key })),
      ),
      ...call('CreateTags', toTags(tags)),
    ];
  }

  requireThat(
    actionCidrOf(action).family === 6,
    'cidr',
    'IPv6: an AWS subnet has exactly one IPv4 block, which cannot be changed',
  );
  checkSize(action);
  const operation = action.kind === 'add_range' ? 'AssociateSubnetCidrBlock' : 'DisassociateSubnetCidrBlock';
  return [{ operation, detail: `SubnetId=${action.subnet} Ipv6CidrBlock=${action.cidr}` }];
}

/**
 * Builds the request that creates a subnet. It includes the mark, so the subnet never exists without it. An IPv6 CIDR makes an IPv6-only
 * subnet.
 */
export function subnetCreationOf(action: CreateSubnet): CreateSubnetRequest {
  const { parent, cidr, zone, name, mark, tags } = action;
  return {
    VpcId: parent,
    ...(actionCidrOf(action).family === 4 ? { CidrBlock: cidr } : { Ipv6CidrBlock: cidr, Ipv6Native: true }),
    ...(zone !== undefined && { AvailabilityZone: zone }),
    TagSpecifications: [{ ResourceType: 'subnet', Tags: toTags({ ...tags, Name: name, [MARK_TAG]: mark }) }],
  };
}

/** Converts tags to EC2's format. */
export function toTags(tags: Tags): Tag[] {
  return Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));
}

function formatTags(tags: readonly Tag[]): string {
  return `Tags=${tags.map(({ Key = '', Value }) => (Value === undefined ? Key : `${Key}:${Value}`)).join(',')}`;
}

/** Refuses an action in an account or region that the provider does not read. */
function checkLocation({ account, region }: ProviderAction, { accounts, regions }: AwsSettings): void {
  const [, id] = /^aws:(\d{12})$/.exec(account) ?? [];
  const isRead = id !== undefined && (typeof accounts !== 'object' || accounts.includes(id));
  requireThat(isRead, 'account', 'an account that the provider reads, such as aws:123456789012');
  const rule = `a region that the provider reads, such as ${regions?.[0] ?? 'eu-west-1'}`;
  requireThat(regions?.includes(region) ?? AWS_REGION.test(region), 'region', rule);
}

function checkCreation(action: CreateSubnet): void {
  const { parent = '', region, zone, name, tags = {} } = action;
  requireThat(/^vpc-\w+$/.test(parent), 'parent', 'the id of a VPC, such as vpc-0a1b2c3d');
  checkSize(action);
  requireRouter(action, 'AWS');
  requireThat(zone?.startsWith(region) ?? true, 'zone', `a zone of its region, such as ${region}a`);
  requireThat(name.length <= MAX_VALUE_LENGTH, 'name', `at most ${MAX_VALUE_LENGTH} characters long`);
  requireThat((tags.Name ?? name) === name, 'tags', "set without Name, which AWS uses for the subnet's name");
  // The subnet's name and ippool's mark are stored as tags, so they use up two of the allowed tags.
  checkTags('tags', tags, MAX_TAGS - 2);
}

/** https://docs.aws.amazon.com/vpc/latest/userguide/subnet-sizing.html */
function checkSize(action: ProviderAction): void {
  const { family, prefixLength: length } = actionCidrOf(action);
  if (family === 4) {
    requireThat(length >= 16 && length <= 28, 'cidr', `a /16 to a /28 in AWS, not a /${length}`);
  } else {
    const isValid = length >= 44 && length <= 64 && length % 4 === 0;
    requireThat(isValid, 'cidr', `a /44, /48, /52, /56, /60, or /64 in AWS, not a /${length}`);
  }
}

function checkTags(field: string, tags: Tags, most: number): void {
  const entries = Object.entries(tags);
  requireThat(entries.length <= most, field, `limited to ${most} in AWS`);
  for (const [key, value] of entries) {
    // IAM conditions ignore the case of a tag key, so they would treat IPPOOL as the mark.
    const isOwn = key.toLowerCase() !== MARK_TAG && !/^aws:/i.test(key);
    requireThat(isOwn, field, `set without ${key}: ${MARK_TAG} and names that begin with aws: are reserved`);
    const fits = key !== '' && key.length <= MAX_KEY_LENGTH && value.length <= MAX_VALUE_LENGTH;
    requireThat(fits, field, `names of 1 to ${MAX_KEY_LENGTH} characters with values of up to ${MAX_VALUE_LENGTH}`);
  }
}
