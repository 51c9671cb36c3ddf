import type { Container } from '../../pool/tree/container.ts';
import type { Tree } from '../../pool/tree/tree.ts';

/** Children between two turns of the event loop: about a millisecond of work where each has a gap before it. */
const SLICE = 500;

/** Finds the free space of a container while other requests are served; whoever needs it first would do that at once. */
export async function findFree(tree: Tree, container: Container): Promise<void> {
  let children = 0;
  for (const step of tree.findFree(container)) {
    if ((children += step) < SLICE) continue;
    children = 0;
    await new Promise(setImmediate);
  }
}
