// The checks of what runs out on a machine over time. `status --check` runs them unattended, so they are quick and write nothing.
import { loadConfig } from '../../config/load.ts';
import { serveFlags } from '../serve-flags.ts';
import { checkNightlyBackups } from './backups.ts';
import { checkCertificates, checkServed, servedCertificate } from './certificates.ts';
import type { Diagnosis } from './diagnosis.ts';
import { checkDataSpace } from './disk.ts';
import { withServiceSettings } from './settings-file.ts';

export const UPKEEP_KINDS = ['disk_space', 'certificate', 'backup'] as const;
type UpkeepKind = (typeof UPKEEP_KINDS)[number];

const HANDSHAKE_MS = 5000;

/** @param server the URL whose certificate is checked @throws PoolError `usage` if the settings of this machine's service are invalid */
export async function checkUpkeep(
  server: string,
  ownEnv: NodeJS.ProcessEnv,
): Promise<(Diagnosis & { readonly kind: UpkeepKind })[]> {
  const { env } = withServiceSettings(undefined, {}, ownEnv);
  const { config: file, ...settings } = serveFlags({}, env);
  const config = loadConfig(settings, file, env);
  const now = Date.now();
  const found: Record<UpkeepKind, Diagnosis[]> = {
    disk_space: await checkDataSpace(config),
    certificate: [
      ...checkCertificates(config, now),
      ...checkServed(await servedCertificate(server, HANDSHAKE_MS), config, now),
    ],
    backup: await checkNightlyBackups(now),
  };
  return UPKEEP_KINDS.flatMap((kind) => found[kind].map((each) => ({ ...each, kind })));
}
