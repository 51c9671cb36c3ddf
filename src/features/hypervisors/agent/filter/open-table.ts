import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TextLog } from '../../../../base/text-log.ts';
import { ACK_TABLE } from '../guests/dhcp-acks.ts';
import { type AgentSettings, type Binding, isFiltered, usesNftables } from '../settings.ts';
import { DHCP_TABLE } from '../shared-dhcp/ruleset.ts';
import { STATE_FILES } from '../state-folder.ts';
import { nftIn, removalOf } from '../../../../base/linux/nft.ts';
import { type FilterTable, Nftables } from './nftables.ts';
import { TABLE } from './ruleset.ts';

/** The agent's tables in nftables. scripts/package/debian/postrm.sh lists them too. */
export const NFTABLES_TABLES: readonly { readonly name: string; readonly isNeededBy: (binding: Binding) => boolean }[] =
  [
    { name: TABLE, isNeededBy: isFiltered },
    { name: DHCP_TABLE, isNeededBy: ({ keep_dhcp }) => keep_dhcp === true },
    { name: ACK_TABLE, isNeededBy: usesNftables },
  ];

/**
 * Removes the tables of an earlier run that no binding needs any more, and returns the port filter's table if any binding is filtered. An
 * empty marker file in the state folder records that tables were used, so an agent that has never used them never calls nft.
 */
export async function openTable(
  { bindings, state_dir }: AgentSettings,
  PATH: string | undefined,
  log: TextLog,
): Promise<FilterTable | undefined> {
  const marker = join(state_dir, STATE_FILES.filter);
  const needless = NFTABLES_TABLES.flatMap(({ name, isNeededBy }) => (bindings.some(isNeededBy) ? [] : name));
  const removeNeedless = () => nftIn(PATH)(needless.map(removalOf).join(''));
  if (bindings.some(usesNftables)) {
    // A failure is ignored here, because the parts that need nft will report it.
    if (needless.length > 0 && existsSync(marker)) await removeNeedless().catch(() => undefined);
    // The agent reports an unusable state folder when it opens it.
    await mkdir(state_dir, { recursive: true, mode: 0o700 })
      .then(() => writeFile(marker, ''))
      .catch(() => undefined);
    return bindings.some(isFiltered) ? new Nftables(PATH) : undefined;
  }
  if (!existsSync(marker)) return undefined;
  try {
    await removeNeedless();
    await rm(marker);
  } catch (error) {
    log.warn(
      `The port filter is off, but its rules may remain: ${(error as Error).message}. Run: nft delete table ${TABLE}`,
    );
  }
  return undefined;
}
