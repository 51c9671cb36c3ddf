import { ProviderError } from '../../../../base/provider-error.ts';
import type { ProviderAccount } from '../provider.ts';
import { loadEc2, loadOrganizations } from './sdk.ts';
import type { AwsClientOptions, AwsSession } from './session.ts';
import type { AwsSettings } from './settings.ts';

interface Account {
  readonly id: string;
  readonly name?: string | undefined;
}

/** Lists the accounts that the settings select, each with its regions. */
export async function* listAccounts(
  session: AwsSession,
  settings: AwsSettings,
  signal: AbortSignal,
): AsyncGenerator<ProviderAccount> {
  const accounts: AsyncIterable<Account> | Account[] =
    settings.accounts === 'organization'
      ? members(session, signal)
      : (settings.accounts ?? [(await session.identify(signal)).account]).map((id) => ({ id }));
  for await (const { id, name } of accounts) {
    const regions = settings.regions ?? (await regionsOf(session, id, signal));
    yield { key: `aws:${id}`, ...(name && { name }), regions };
  }
}

async function* members(session: AwsSession, signal: AbortSignal): AsyncGenerator<Account> {
  const { OrganizationsClient, ListAccountsCommand } = loadOrganizations();
  const client = new OrganizationsClient(await session.own());
  let NextToken: string | undefined;
  do {
    const page = await session.call('organizations:ListAccounts', 'the organization', signal, (options) =>
      client.send(new ListAccountsCommand({ NextToken }), options),
    );
    for (const { Id, Name, State, Status } of page.Accounts ?? []) {
      // No role can be assumed in a suspended or closed account. `State` replaces `Status`, which emulators still send.
      if (Id && ['ACTIVE', 'PENDING_CLOSURE'].includes(State ?? Status ?? '')) yield { id: Id, name: Name };
    }
    NextToken = page.NextToken;
  } while (NextToken);
}

/**
 * Returns the enabled regions of an account. If the account denies access, it returns all regions that exist, and the account's listings
 * then report the error. That way, one account neither ends the sync of the others nor appears to have lost its regions.
 */
async function regionsOf(session: AwsSession, account: string, signal: AbortSignal): Promise<string[]> {
  const { EC2Client, DescribeRegionsCommand } = loadEc2();
  const describe = async (client: AwsClientOptions, AllRegions: boolean) => {
    const ec2 = new EC2Client(client);
    const { Regions = [] } = await session.call('ec2:DescribeRegions', `aws:${account}`, signal, (options) =>
      ec2.send(new DescribeRegionsCommand({ AllRegions }), options),
    );
    if (Regions.length === 0) throw new ProviderError('transient', `AWS returned no regions for aws:${account}`);
    return Regions.flatMap(({ RegionName }) => RegionName ?? []).sort();
  };
  try {
    return await describe(await session.in(account, session.homeRegion, signal), false);
  } catch (error) {
    if (!(error instanceof ProviderError) || error.failure !== 'denied') throw error;
    return describe(await session.own(), true);
  }
}
