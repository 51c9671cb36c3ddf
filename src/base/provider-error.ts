/**
 * Why a call failed, which decides what happens next. `throttled` and `transient` are retried after a backoff. `denied` needs an operator
 * to fix credentials, a permission, a setting, or a missing package. `gone` means that the requested object no longer exists.
 */
export type ProviderFailure = 'throttled' | 'denied' | 'gone' | 'transient';

/**
 * A failed call to a provider, or to a program such as virsh. The message is stored and shown, so it must not contain credentials. For
 * the same reason, it has no `cause`.
 */
export class ProviderError extends Error {
  override readonly name = 'ProviderError';
  readonly failure: ProviderFailure;
  /** How long the provider asks to wait; milliseconds. */
  readonly retryAfterMs: number | undefined;
  /** The provider's own id of the request, if it has responded with one. */
  readonly requestId: string | undefined;

  constructor(failure: ProviderFailure, message: string, retryAfterMs?: number, requestId?: string) {
    super(message);
    this.failure = failure;
    this.retryAfterMs = retryAfterMs;
    this.requestId = requestId;
  }
}

/** Whether a later attempt may succeed. */
export function isTemporary(error: unknown): error is ProviderError & { readonly failure: 'throttled' | 'transient' } {
  return error instanceof ProviderError && (error.failure === 'throttled' || error.failure === 'transient');
}

/** Classifies an HTTP status, for responses whose body says no more. See RFC 9110 section 15, and RFC 6585 section 4. */
export function failureOfStatus(status: number): ProviderFailure {
  if (status === 429) return 'throttled';
  if (status === 404 || status === 410) return 'gone';
  return status >= 500 || status === 408 ? 'transient' : 'denied';
}
