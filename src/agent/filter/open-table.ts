import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Log } from '../../dnsmasq/keeper.ts';
import { type AgentSettings, isFiltered } from '../settings.ts';
import { STATE_FILES } from '../state-folder.ts';
import { Nftables, type Table } from './nftables.ts';
import { TABLE } from './ruleset.ts';

/**
 * Returns the table if a binding has a filter, and otherwise removes the rules of an earlier run. An empty file in the state folder
 * marks such a run, so an agent that has never had a filter never calls nft.
 */
export async function openTable(
  { bindings, state_dir }: AgentSettings,
  PATH: string | undefined,
  log: Log,
): Promise<Table | undefined> {
  const [table, marker] = [new Nftables(PATH), join(state_dir, STATE_FILES.filter)];
  if (bindings.some(isFiltered)) {
    // The agent reports an unusable state folder when it opens it.
    await mkdir(state_dir, { recursive: true, mode: 0o700 })
      .then(() => writeFile(marker, ''))
      .catch(() => undefined);
    return table;
  }
  if (!existsSync(marker)) return undefined;
  try {
    await table.remove();
    await rm(marker);
  } catch (error) {
    log.warn(
      `The port filter is off, but its rules may remain: ${(error as Error).message}. Run: nft delete table ${TABLE}`,
    );
  }
  return undefined;
}
