import type { ProviderSettings } from '../provider.ts';
import { secretSetting } from '../secret-setting.ts';
import { invalidSetting, listSetting, textSetting } from '../setting.ts';

export const AWS_SETTINGS = {
  regions: 'comma-separated regions; default: all that are enabled in each account',
  accounts: 'comma-separated account IDs, or organization; default: the account of the credentials',
  role: 'the name of the role to assume in each other account',
  external_id: 'the external id that the role requires',
  credentials: "the name of a secret with AccessKeyId and SecretAccessKey as JSON; default: the SDK's credential chain",
  ipam: 'true: also read VPC IPAM pools',
  queue: 'the URL of an SQS queue to which EventBridge sends changes',
} as const;

export interface AwsSettings {
  readonly regions: readonly string[] | undefined;
  /** If undefined, only the account that the credentials belong to is read. */
  readonly accounts: readonly string[] | 'organization' | undefined;
  readonly role: string | undefined;
  readonly externalId: string | undefined;
  readonly credentials: string | undefined;
  readonly hasIpam: boolean;
  readonly queue: { readonly url: string; readonly region: string } | undefined;
}

/** A region becomes a part of the host to which requests are sent, so it must not have a dot or a slash. */
export const AWS_REGION = /^[a-z]{2,4}(?:-[a-z]+)+-\d+$/;
const QUEUE = /^https:\/\/sqs\.([a-z]{2,4}(?:-[a-z]+)+-\d+)\.amazonaws\.com(?:\.cn)?\/\d{12}\/[\w-]{1,80}$/;

/** @throws PoolError `invalid_request`, which names the setting */
export function parseAwsSettings(settings: ProviderSettings): AwsSettings {
  const accounts =
    settings.accounts === 'organization'
      ? 'organization'
      : listSetting(settings, 'accounts', /^\d{12}$/, 'comma-separated 12-digit account IDs, or organization');
  const role = textSetting(settings, 'role', /^[\w+=,.@-][\w+=,.@/-]{0,575}$/, 'the name of a role, not its ARN');
  const externalId = textSetting(settings, 'external_id', /^[\w+=,.@:/-]{2,1224}$/, '2 to 1,224 characters, no spaces');
  if (accounts !== undefined && role === undefined) {
    throw invalidSetting(
      'role',
      'set together with settings.accounts: name the role that ippool assumes in those accounts',
    );
  }
  if (accounts === undefined && (role ?? externalId) !== undefined) {
    throw invalidSetting('accounts', 'set together with a role: list the accounts in which ippool assumes it');
  }

  const url = textSetting(
    settings,
    'queue',
    QUEUE,
    'a URL such as https://sqs.eu-west-1.amazonaws.com/123456789012/ippool',
  );

  return {
    regions: listSetting(settings, 'regions', AWS_REGION, 'comma-separated regions, such as eu-west-1,us-east-1'),
    accounts,
    role,
    externalId,
    credentials: secretSetting(settings, 'credentials'),
    hasIpam: textSetting(settings, 'ipam', /^(true|false)$/, 'true or false') === 'true',
    queue: url === undefined ? undefined : { url, region: QUEUE.exec(url)?.[1] ?? '' },
  };
}
