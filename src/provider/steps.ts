import type { Resource } from '../drift/resource.ts';
import { ProviderError } from './error.ts';
import type { Page } from './provider.ts';

/** One paged call of a listing that takes several, such as interfaces and then elastic addresses. */
export interface Step<R extends Resource> {
  /** Unique in its listing, and without a colon. Checkpoints contain it, so it never changes. */
  readonly name: string;
  /** Reads the page that the provider's token stands for, or the first one. `next` is absent or empty on the last page. */
  read(token: string | undefined): Promise<{ readonly resources: readonly R[]; readonly next?: string | undefined }>;
}

/**
 * The pages of all steps as one listing. A checkpoint is `STEP:TOKEN`, without a token at the start of a step.
 *
 * @throws ProviderError `gone` if the checkpoint is of no step
 */
export async function* pagesOf<R extends Resource>(
  steps: readonly Step<R>[],
  checkpoint: string | undefined,
): AsyncGenerator<Page<R>> {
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
