// Handles the two changes that can follow after a service has stepped down: its successor changes, or an operator reinstates the service.
import { RETIRE_COMMAND } from '../../api/values/succession.ts';
import { PoolError } from '../../base/errors.ts';
import { isReplacedBy, ORIGINAL } from '../../core/installation/succession.ts';
import { readSuccession, type SuccessionFile, type Successor, writeSuccession } from './file.ts';
import { askAll, type ProofAnswer } from './proof.ts';
import { servicesIn, successorsIn } from './watch.ts';

/**
 * Updates the saved successor, to which this service sends agents. The successor changes if it has been replaced in turn, or if it now
 * answers only at the URL of another node.
 *
 * @throws PoolError `data_io`, and as {@link readSuccession}
 */
export async function followSuccessor(dir: string, signal?: AbortSignal): Promise<void> {
  const answers = await askAround(readSuccession(dir), signal);
  // Read again, because an operator may have reinstated the service meanwhile.
  const file = readSuccession(dir);
  const { own = ORIGINAL, successor: known } = file;
  if (!known) return;
  const successor =
    successorsIn(answers).find((other) => isReplacedBy(own, other) && other.rank > known.rank) ??
    servicesIn(answers).find(({ rank }) => rank === known.rank);
  if (successor && (successor.url !== known.url || successor.rank !== known.rank)) {
    await writeSuccession(dir, { ...file, successor });
  }
}

/**
 * Lets a service that has stepped down serve again. Its new rank is one above its successor's, so the successor steps down if it returns,
 * but a service from a later recovery still wins.
 *
 * @returns the successor, or undefined if the service has not stepped down
 * @throws PoolError `service_replaced` while a successor answers, `data_io`, and as {@link readSuccession}
 */
export async function reinstateService(dir: string): Promise<Successor | undefined> {
  const file = readSuccession(dir);
  const { own = { ...ORIGINAL, replaced: [] }, successor, candidates } = file;
  if (!successor) return undefined;
  const running = servicesIn(await askAround(file)).find((other) => isReplacedBy(own, other));
  if (running) {
    const text = `The successor at ${running.url} still answers, and two services would give out the same addresses. If you do not need its data, run this there first: ${RETIRE_COMMAND}`;
    throw new PoolError('service_replaced', text, { successor: running.url });
  }
  const replaced = [...new Set([successor.url, ...own.replaced])];
  await writeSuccession(dir, { own: { ...own, rank: successor.rank + 1, replaced }, candidates });
  return successor;
}

async function askAround({ successor, ca, candidates }: SuccessionFile, signal?: AbortSignal): Promise<ProofAnswer[]> {
  return successor && ca !== undefined ? askAll([successor.url, ...candidates], ca, signal) : [];
}
