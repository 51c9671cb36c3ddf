import type { Container } from '../../../core/pool/tree/container.ts';
import type { Tree } from '../../../core/pool/tree/tree.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';

/** The cost of processing one child of a container that has free space before it; see {@link TimeSlicer.isDue}. */
const CHILD = 8;

/** Computes a container's free space in time slices. Otherwise the first use would compute it in one step, and block other requests. */
export function findFree(tree: Tree, container: Container): Promise<void> {
  return new TimeSlicer().run(tree.findFree(container), CHILD);
}
