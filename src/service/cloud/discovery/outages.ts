import type { Location } from '../../../drift/resource.ts';
import type { ProviderError } from '../../../provider/error.ts';

/** Listings in a row, each of which has had all its attempts. */
const MAX_FAILURES = 16;

/** Tells which accounts and regions are away, so that their thousands of listings do not hold up the others for hours. */
export class Outages {
  /** The failures since the last response, by account and by region. */
  readonly #failures = new Map<string, ProviderError[]>();

  /** Why a location is not worth a call; undefined: it is. */
  find(location: Location): ProviderError | undefined {
    return keysOf(location)
      .map((key) => this.#failures.get(key)?.[MAX_FAILURES - 1])
      .find((error) => error !== undefined);
  }

  /** Notes a listing that was throttled, or has got no response. */
  failed(location: Location, error: ProviderError): void {
    for (const key of keysOf(location)) this.#failures.set(key, [...(this.#failures.get(key) ?? []), error]);
  }

  responded(location: Location): void {
    for (const key of keysOf(location)) this.#failures.delete(key);
  }
}

const keysOf = ({ account, region }: Location): string[] => [`account ${account}`, `region ${region}`];
