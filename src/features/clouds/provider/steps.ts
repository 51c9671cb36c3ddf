import type { Resource } from '../../observed/resource.ts';
import { ProviderError } from '../../../base/provider-error.ts';
import type { ListingPage } from './provider.ts';

/** One paginated API call in a listing that needs several, such as interfaces followed by elastic IPs. */
export interface ListingStep<R extends Resource> {
  /** Must be unique in the listing, and must not contain a colon. Checkpoints store it, so it must never change. */
  readonly name: string;
  /** Reads the page that the provider's token stands for, or the first one. `next` is absent or empty on the last page. */
  read(token: string | undefined): Promise<{ readonly resources: readonly R[]; readonly next?: string | undefined }>;
}

/**
 * Yields the pages of all steps as one listing. A checkpoint has the form `STEP:TOKEN`; the token is empty at the start of a step.
 *
 * @throws ProviderError `gone` if the checkpoint names an unknown step
 */
export async function* pagesOf<R extends Resource>(
  steps: readonly ListingStep<R>[],
  checkpoint: string | undefined,
): AsyncGenerator<ListingPage<R>> {
  if (steps.length === 0) yield { resources: [] };
  const first = checkpoint === undefined ? 0 : steps.findIndex(({ name }) => checkpoint.startsWith(`${name}:`));
  if (first < 0) throw new ProviderError('gone', 'The checkpoint does not belong to this listing');
  let token = checkpoint?.slice(checkpoint.indexOf(':') + 1) || undefined;
  for (const [index, step] of steps.entries()) {
    if (index < first) continue;
    do {
      const { resources, next } = await step.read(token);
      token = next || undefined;
      const following = token === undefined ? steps[index + 1] : step;
      yield following ? { resources, checkpoint: `${following.name}:${token ?? ''}` } : { resources };
    } while (token !== undefined);
  }
}
