import type { Location } from '../../../observed/resource.ts';
import type { ProviderError } from '../../../../base/provider-error.ts';

/** After this many consecutive listings have failed, each after all its retries, the account or region counts as unreachable. */
const MAX_FAILURES = 16;

/** Tracks unreachable accounts and regions, so that their thousands of listings do not delay the other listings for hours. */
export class Outages {
  /** The temporary failures since the last listing that succeeded, by account and by region. */
  readonly #failures = new Map<string, ProviderError[]>();

  /** Returns the error that made the location's account or region count as unreachable, or undefined if it is worth calling. */
  find(location: Location): ProviderError | undefined {
    return keysOf(location)
      .map((key) => this.#failures.get(key)?.[MAX_FAILURES - 1])
      .find((error) => error !== undefined);
  }

  /** Records that a listing was throttled or got no response. */
  failed(location: Location, error: ProviderError): void {
    for (const key of keysOf(location)) this.#failures.getOrInsert(key, []).push(error);
  }

  responded(location: Location): void {
    for (const key of keysOf(location)) this.#failures.delete(key);
  }
}

const keysOf = ({ account, region }: Location): string[] => [`account ${account}`, `region ${region}`];
