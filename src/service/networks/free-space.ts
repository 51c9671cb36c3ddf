import type { Container } from '../../pool/tree/container.ts';
import type { Tree } from '../../pool/tree/tree.ts';
import { TimeSlicer } from '../../time-slicer.ts';

/** The cost of a child that has a gap before it; see {@link TimeSlicer.isDue}. */
const CHILD = 8;

/** Finds the free space of a container while other requests are served; whoever needs it first would do that at once. */
export function findFree(tree: Tree, container: Container): Promise<void> {
  return new TimeSlicer().run(tree.findFree(container), CHILD);
}
