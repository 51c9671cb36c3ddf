// systemd counts a node as started while it still waits for the other nodes, so setup asks the node itself.
import { readyNodes } from '../../../../features/hypervisors/agent/failover.ts';
import { nodeFetch } from '../../../../client/node-fetch.ts';
import { sleep } from '../../../../base/timing/retry.ts';
import { serviceUnit } from '../../local-service.ts';
import type { Programs } from '../../programs.ts';
import type { SetupStep } from '../../steps.ts';
import type { ServiceEndpoint } from '../endpoint.ts';

const LIMIT_MS = 120_000;
const POLL_MS = 500;

export async function isNodeReady({ url, ca }: ServiceEndpoint): Promise<boolean> {
  return (await readyNodes([url], nodeFetch(undefined, { ca: ca() }))).length > 0;
}

/** Resolves with false if the service ends, or is not ready in time. */
export async function becomesReady(
  endpoint: ServiceEndpoint,
  programs: Programs,
  limitMs = LIMIT_MS,
): Promise<boolean> {
  const late = AbortSignal.timeout(limitMs);
  while (!(await isNodeReady(endpoint))) {
    if (late.aborted || !(await serviceUnit(programs).isActive())) return false;
    await sleep(POLL_MS);
  }
  return true;
}

export function readyStep(endpoint: ServiceEndpoint, programs: Programs): Required<SetupStep> {
  const unit = serviceUnit(programs);
  const run = async () => {
    if (await becomesReady(endpoint, programs)) return;
    throw new Error(`This node is not ready; see journalctl -u ${unit.name}. ${await unit.lastMessage()}`);
  };
  return { text: 'Wait until this node is ready', run };
}
