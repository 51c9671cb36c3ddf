import { abbreviateNames } from '../../base/abbreviate.ts';
import { ApiError } from '../../client/client.ts';
import type { Warn } from '../../base/input/file-error.ts';
import { hostMeantBy } from '../../base/net/host-name.ts';
import type { FileRows } from '../rows/file-rows.ts';
import type { ImportClient } from '../requests/import-run.ts';

const MAX_LISTED = 20;

/** Gives the hypervisors of a file the names of their agents, and warns of those that have no agent. A VM starts only on its own host. */
export async function matchHosts(rows: FileRows, client: ImportClient, warn: Warn): Promise<void> {
  const { allocations } = rows;
  const unknown = new Set<string>();
  const meanings = new Map<string, string | undefined>();
  let known: readonly string[] | undefined;
  for (const { index, line, row } of allocations.objects()) {
    if (typeof row.host !== 'string') continue;

    known ??= await registeredHosts(client);
    if (known.length === 0) return;

    if (!meanings.has(row.host)) meanings.set(row.host, hostMeantBy(row.host, known));
    const host = meanings.get(row.host);
    if (host === row.host) continue;
    if (host === undefined || rows.isExport) {
      unknown.add(row.host);
    } else {
      allocations.replace(index, { ...row, host });
      const reason = `the hypervisor ${row.host} is ${host} in ippool`;
      if (!rows.seconds.has(index)) rows.noteChange(line, reason);
    }
  }

  if (unknown.size === 0) return;
  warn(
    `No agent has registered as ${listed([...unknown])}. The known hypervisors are ${listed(known ?? [])}. ` +
      'A VM cannot start on another host than its own, so correct any wrong name and import the file again',
  );
}

/** Returns no hosts if the token may not list them. */
async function registeredHosts({ hosts }: ImportClient): Promise<string[]> {
  try {
    return (await hosts.list()).map(({ name }) => name);
  } catch (error) {
    if (error instanceof ApiError && error.code === 'forbidden') return [];
    throw error;
  }
}

function listed(names: readonly string[]): string {
  return abbreviateNames(names, MAX_LISTED);
}
