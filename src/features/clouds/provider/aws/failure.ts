import { failureOfStatus, ProviderError, type ProviderFailure } from '../../../../base/provider-error.ts';

/** An error from the SDK: either an AWS error, whose `name` is its code, or a Node.js error. */
interface SdkError extends NodeJS.ErrnoException {
  readonly $metadata?: {
    readonly httpStatusCode?: number;
    readonly clockSkewCorrected?: boolean;
    readonly requestId?: string;
  };
}

// Errors are classified by code, because the HTTP status is unreliable: EC2 throttles with 503, and the other services with 400.
// See https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html, and "Common Errors" of the other services.
const THROTTLED = /^(RequestLimitExceeded|RequestThrottled|Throttling|TooManyRequests)(Exception)?$/;
const GONE = /^(InvalidPaginationToken|InvalidNextToken|.*\.NotFound)$/;
const FORBIDDEN = /^(UnauthorizedOperation|AccessDenied(Exception)?)$/;
const REFUSED = /^(AuthFailure|InvalidClientTokenId|SignatureDoesNotMatch|ExpiredToken|RequestExpired|Unrecognized)/;
/** The errors whose message is safe to show: it explains what is wrong with a change, and quotes only the change's parameters. */
const EXPLAINED = /^(InvalidSubnet\..*|InvalidParameterValue|DependencyViolation|\w+LimitExceeded|TagPolicyViolation)$/;
const MAX_MESSAGE_LENGTH = 300;
const UNTRUSTED = /CERT|UNABLE_TO_VERIFY/;

/**
 * Classifies an error from the SDK. Most AWS messages are omitted, because the message for a wrong signature quotes the session token.
 *
 * @param action the IAM action, such as `ec2:DescribeVpcs`
 * @param subject the target of the call, such as an account and a region
 */
export function toProviderError(thrown: unknown, action: string, subject: string): ProviderError {
  const { name, message, code = name, $metadata = {} } = thrown as SdkError;
  const { httpStatusCode: status, clockSkewCorrected, requestId } = $metadata;
  const failed = (failure: ProviderFailure, reason: string) =>
    new ProviderError(failure, `${action} for ${subject} failed: ${reason}`, undefined, requestId);
  if (status === undefined || code === 'ECONNRESET') {
    if (UNTRUSTED.test(code)) return failed('denied', `${code}; set AWS_CA_BUNDLE to a file with the CA certificate`);
    return failed('transient', `no complete response (${code})`);
  }
  if (THROTTLED.test(name)) return failed('throttled', name);
  // The SDK has corrected its clock offset from the response, so the next attempt is signed with the time of AWS.
  if (clockSkewCorrected) return failed('transient', `${name}; correct the clock of this machine`);
  if (GONE.test(name)) return failed('gone', name);
  if (FORBIDDEN.test(name)) return failed('denied', explainDenial(name, message));
  if (REFUSED.test(name)) return failed('denied', `${name}; check the credentials, and that the region is enabled`);
  if (status === 400 && EXPLAINED.test(name)) {
    return failed('denied', `${name}: ${message.slice(0, MAX_MESSAGE_LENGTH)}`);
  }
  if (status < 300) return failed('transient', 'the response is incomplete');
  // A 404 comes from a server other than AWS, so it does not mean that a resource is gone.
  return failed(status === 404 ? 'denied' : failureOfStatus(status), `${name} (status ${status})`);
}

/**
 * Explains a denied request. From AWS's message, it keeps only the part that names the kind of policy, because the caller's ARN and the
 * encoded details are long.
 */
function explainDenial(name: string, message: string): string {
  const [reason] = /\b(?:with an explicit deny|because no) .*?(?=\.(?: |$)|$)/.exec(message) ?? [];
  const remedy = reason?.includes('service control policy')
    ? 'if the organization denies this region, list the allowed ones in settings.regions'
    : 'allow this action in the policy';
  return `${name}${reason ? ` ${reason.slice(0, MAX_MESSAGE_LENGTH)}` : ''}; ${remedy}`;
}
