/*
 * The provider for AWS, built on the optional AWS SDK (sdk.ts). An `AwsSession` holds the credentials and assumes roles in other accounts,
 * which accounts.ts lists. An `AwsRegion` makes the EC2 calls for one account and region, and resources.ts translates the responses.
 * writer.ts changes subnets with the requests from requests.ts, changes.ts receives change events from SQS, and failure.ts classifies the
 * SDK's errors.
 */

import type { Resource } from '../../../observed/resource.ts';
import type { ListingRequest, Provider, ProviderContext, ProviderType } from '../provider.ts';
import { type ListingStep, pagesOf } from '../steps.ts';
import { listAccounts } from './accounts.ts';
import { receiveChanges } from './changes.ts';
import { AwsRegion } from './region.ts';
import { AwsSession } from './session.ts';
import { AWS_SETTINGS, type AwsSettings, parseAwsSettings } from './settings.ts';
import { awsWriter } from './writer.ts';

/** Amazon Web Services: the VPCs of one account, of several, or of an organization. */
export const AWS: ProviderType = {
  name: 'aws',
  settings: AWS_SETTINGS,
  create: (settings, context) => awsProvider(parseAwsSettings(settings), context),
};

function awsProvider(settings: AwsSettings, context: ProviderContext): Provider {
  const { accounts, hasIpam, queue } = settings;
  const session = new AwsSession(settings, context);
  // AWS shares a VPC only within an organization, so if the whole organization is read, every account that uses the VPC is read too.
  const isRead = (account: string) => accounts === 'organization' || accounts?.includes(account) === true;

  async function* list<R extends Resource>(listing: ListingRequest, stepsOf: (region: AwsRegion) => ListingStep<R>[]) {
    yield* pagesOf(stepsOf(await AwsRegion.open(session, listing)), listing.checkpoint);
  }

  return {
    name: 'aws',
    capabilities: ['networks', 'subnets', 'addresses', ...(queue ? (['events'] as const) : [])],
    async validate(signal) {
      const { arn } = await session.identify(signal);
      // The identity call needs no permission, so also read one page of the first account to test the permissions.
      for await (const { key } of listAccounts(session, settings, signal)) {
        const region = await AwsRegion.open(session, { account: key, region: session.homeRegion, signal });
        await region.vpcs().read(undefined);
        break;
      }
      return arn;
    },
    accounts: (signal) => listAccounts(session, settings, signal),
    listNetworks: (listing) => list(listing, (region) => [region.vpcs(), ...(hasIpam ? [region.pools()] : [])]),
    listSubnets: (listing) => list(listing, (region) => [region.subnets()]),
    listAddresses: (listing) => list(listing, (region) => [region.interfaces(isRead), region.elasticAddresses()]),
    writer: awsWriter(session, settings),
    ...(queue && { waitForChanges: (signal) => receiveChanges(session, queue, signal) }),
  };
}
