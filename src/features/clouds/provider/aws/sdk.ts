import { readFile } from 'node:fs/promises';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type * as Ec2 from '@aws-sdk/client-ec2';
import type * as Organizations from '@aws-sdk/client-organizations';
import type * as Sqs from '@aws-sdk/client-sqs';
import type * as Sts from '@aws-sdk/client-sts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { loadOptional } from '../optional-package.ts';
import type { ProviderContext } from '../provider.ts';
import { proxyAgent } from '../proxy.ts';

/** The packages that the error for a missing SDK tells the operator to install, all in one step. Each is loaded only when it is used. */
const PACKAGES = '@aws-sdk/client-ec2 @aws-sdk/client-sts @aws-sdk/client-organizations @aws-sdk/client-sqs';
/** An idle connection is closed after this time, because a sync opens connections to every region. */
const IDLE_MS = 30_000;

export const loadEc2 = () => loadOptional('@aws-sdk/client-ec2', PACKAGES) as typeof Ec2;
export const loadSts = () => loadOptional('@aws-sdk/client-sts', PACKAGES) as typeof Sts;
export const loadOrganizations = () => loadOptional('@aws-sdk/client-organizations', PACKAGES) as typeof Organizations;
export const loadSqs = () => loadOptional('@aws-sdk/client-sqs', PACKAGES) as typeof Sqs;

/** The options that all clients of one provider share. The SDK itself reads `AWS_ENDPOINT_URL` and similar variables. */
export interface AwsTransport {
  /** Disables the SDK's retries, because {@link ProviderContext.call} retries. */
  readonly maxAttempts: 1;
  /** The provider owns the HTTP agents, so an SDK client leaves no connections of its own behind when its listing ends. */
  readonly requestHandler: { readonly httpAgent: HttpAgent; readonly httpsAgent: HttpsAgent };
}

/**
 * Honors `AWS_CA_BUNDLE` and `HTTPS_PROXY`, as the other tools of AWS do; its SDK for JavaScript ignores both.
 *
 * @throws ProviderError `denied` if the CA bundle cannot be read, or if `HTTPS_PROXY` is invalid
 */
export async function openTransport(environment: ProviderContext['environment']): Promise<AwsTransport> {
  const { AWS_CA_BUNDLE: bundle } = environment;
  const options = { keepAlive: true, timeout: IDLE_MS };
  const ca = bundle ? await readBundle(bundle) : undefined;
  const httpsAgent = proxyAgent(environment, { ...options, ca }) ?? new HttpsAgent({ ...options, ca });
  return {
    maxAttempts: 1,
    requestHandler: { httpAgent: new HttpAgent(options), httpsAgent },
  };
}

function readBundle(path: string): Promise<Buffer> {
  return readFile(path).catch(() => {
    throw new ProviderError('denied', `AWS_CA_BUNDLE is ${path}, which cannot be read: correct it, or unset it`);
  });
}
