import type { HealthReport } from '../../api/schema.ts';
import { RETIRE_COMMAND } from '../../api/values/succession.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { type Diagnosis, problem, warning } from './diagnosis.ts';

export const STEPPED_DOWN = 'Replaced';

export function steppedDownProblem(server: string, successor: string): Diagnosis {
  const url = shellWord(successor);
  return problem(
    STEPPED_DOWN,
    `${server} has stepped down, because the service at ${successor} has replaced it`,
    `on its machine, run ${RETIRE_COMMAND}, and then ippool setup libvirt (or proxmox) --server ${url}. ` +
      'If the recovery was a mistake, stop the new service instead, and run ippool reinstate',
  );
}

/** Reports the services that this one has replaced, and that still answer. */
export function checkReplaced({ replaced_services = [] }: HealthReport): Diagnosis[] {
  const remedy = `on its machine, run ${RETIRE_COMMAND}`;
  return replaced_services.map(({ url, has_stepped_down }) =>
    has_stepped_down
      ? warning('Old service', `${url} has stepped down, but still runs`, remedy)
      : problem('Old service', `${url} still answers, and may give out the same addresses`, remedy),
  );
}
