import { MINUTE_MS } from '../../../../base/time-units.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { tryParseJson } from '../../../../base/try-parse-json.ts';
import type { ProviderContext } from '../provider.ts';
import { toProviderError } from './failure.ts';
import { type AwsTransport, loadSts, openTransport } from './sdk.ts';
import type { AwsSettings } from './settings.ts';

interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** Who the provider's own credentials belong to. */
export interface AwsIdentity {
  readonly account: string;
  readonly arn: string;
}

/** The options of a client of any service. */
export interface AwsClientOptions extends AwsTransport {
  readonly region: string;
  readonly credentials: Credentials;
}

/**
 * How long the credentials of a role are reused. They are valid for an hour, the maximum for role chaining, and the remaining time must
 * outlast a listing with its retries.
 */
const ROLE_REUSE_MS = 30 * MINUTE_MS;

/** The credentials of one provider, for its own account and for others. It caches the credentials of each role that it assumes. */
export class AwsSession {
  /** The region for calls that are not specific to one. It also determines the partition, such as AWS China. */
  readonly homeRegion: string;
  readonly #settings: AwsSettings;
  readonly #context: ProviderContext;
  readonly #roles = new Map<string, { readonly credentials: Credentials; readonly until: number }>();
  #transport: AwsTransport | undefined;
  #chain: (() => Promise<Credentials>) | undefined;
  #identity: (AwsIdentity & { readonly accessKeyId: string }) | undefined;

  constructor(settings: AwsSettings, context: ProviderContext) {
    const { AWS_REGION, AWS_DEFAULT_REGION } = context.environment;
    this.homeRegion = settings.regions?.[0] ?? (AWS_REGION || AWS_DEFAULT_REGION || 'us-east-1');
    this.#settings = settings;
    this.#context = context;
  }

  /**
   * Sends one SDK request through {@link ProviderContext.call}.
   *
   * @param action the IAM action, such as `ec2:DescribeVpcs`
   * @param subject the target of the call, for error messages
   */
  call<T>(
    action: `${string}:${string}`,
    subject: string,
    signal: AbortSignal,
    send: (options: { abortSignal: AbortSignal }) => Promise<T>,
  ): Promise<T> {
    return this.#context.call(action.slice(action.indexOf(':') + 1), signal, (attempt) =>
      sendOnce(action, subject, attempt, send),
    );
  }

  /** Returns the options for a client that uses the provider's own credentials. */
  async own(region = this.homeRegion): Promise<AwsClientOptions> {
    const transport = (this.#transport ??= await openTransport(this.#context.environment));
    const { credentials: secret } = this.#settings;
    const credentials = await (secret === undefined ? this.#fromChain(transport) : this.#fromSecret(secret));
    return { ...transport, region, credentials };
  }

  /** Returns the options for a client in an account. @throws ProviderError `denied` if the role in another account cannot be assumed */
  async in(account: string, region: string, signal: AbortSignal): Promise<AwsClientOptions> {
    const own = await this.own(region);
    // If the access key has changed, it may belong to a different account.
    const isKnown = this.#identity?.accessKeyId === own.credentials.accessKeyId;
    const identity = (isKnown ? this.#identity : undefined) ?? (await this.identify(signal));
    if (account === identity.account) return own;
    const role = this.#roles.get(account);
    const isFresh = role !== undefined && this.#context.now() < role.until;
    return { ...own, credentials: isFresh ? role.credentials : await this.#assumeRole(account, identity, signal) };
  }

  /** Asks AWS who the credentials belong to. This call needs no permission. */
  async identify(signal: AbortSignal): Promise<AwsIdentity> {
    const { STSClient, GetCallerIdentityCommand } = loadSts();
    const own = await this.own();
    const sts = new STSClient(own);
    const { Account = '', Arn = '' } = await this.call('sts:GetCallerIdentity', 'the credentials', signal, (options) =>
      sts.send(new GetCallerIdentityCommand({}), options),
    );
    this.#identity = { account: Account, arn: Arn, accessKeyId: own.credentials.accessKeyId };
    return this.#identity;
  }

  async #assumeRole(account: string, { arn }: AwsIdentity, signal: AbortSignal): Promise<Credentials> {
    const { role, externalId } = this.#settings;
    if (role === undefined) {
      throw new ProviderError(
        'denied',
        `The credentials do not belong to aws:${account}: set settings.accounts and settings.role to read it`,
      );
    }
    const { STSClient, AssumeRoleCommand } = loadSts();
    const sts = new STSClient(await this.own());
    const [, partition = 'aws'] = arn.split(':');
    const RoleArn = `arn:${partition}:iam::${account}:role/${role}`;
    // Use the local clock, because `Expiration` in the response is based on the clock of AWS.
    const until = this.#context.now() + ROLE_REUSE_MS;
    const response = await this.call('sts:AssumeRole', RoleArn, signal, (options) =>
      sts.send(new AssumeRoleCommand({ RoleArn, RoleSessionName: 'ippool', ExternalId: externalId }), options),
    );
    const credentials = toCredentials(response.Credentials);
    if (!credentials) throw new ProviderError('transient', `sts:AssumeRole for ${RoleArn} returned no credentials`);
    this.#roles.set(account, { credentials, until });
    return credentials;
  }

  async #fromChain(transport: AwsTransport): Promise<Credentials> {
    const { STSClient } = loadSts();
    // Every client has the default credential chain, which caches and renews credentials. Reuse one client's chain for all clients.
    this.#chain ??= new STSClient({ ...transport, region: this.homeRegion }).config.credentials;
    return this.#chain().catch(() => {
      const remedy =
        'give the machine a role, set AWS_PROFILE or AWS_ACCESS_KEY_ID, or name a secret in settings.credentials';
      throw new ProviderError('denied', `The AWS SDK found no credentials: ${remedy}`);
    });
  }

  async #fromSecret(name: string): Promise<Credentials> {
    const credentials = toCredentials(tryParseJson(await this.#context.readSecret(name)));
    if (credentials) return credentials;
    throw new ProviderError('denied', `The secret ${name} must be JSON with AccessKeyId and SecretAccessKey`);
  }
}

/** Makes one attempt of {@link AwsSession.call}. @throws ProviderError, or the signal's reason if it is aborted */
export function sendOnce<T>(
  action: string,
  subject: string,
  abortSignal: AbortSignal,
  send: (options: { abortSignal: AbortSignal }) => Promise<T>,
): Promise<T> {
  return send({ abortSignal }).catch((error: unknown) => {
    abortSignal.throwIfAborted();
    throw error instanceof ProviderError ? error : toProviderError(error, action, subject);
  });
}

/** Parses credentials in the format of STS and of `aws configure export-credentials`. */
function toCredentials(value: unknown): Credentials | undefined {
  const { AccessKeyId, SecretAccessKey, SessionToken } = (value ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof AccessKeyId !== 'string' || typeof SecretAccessKey !== 'string') return undefined;
  const session = typeof SessionToken === 'string' && { sessionToken: SessionToken };
  return { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey, ...session };
}
