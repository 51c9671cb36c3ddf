// The checks of this machine that `status --check` runs. They run unattended, so they are quick and write nothing.
import type { Config } from '../../config/config.ts';
import { loadConfig } from '../../config/load.ts';
import { localAgent } from '../connect/agent-target.ts';
import { serveFlags } from '../flags/serve-flags.ts';
import { checkNightlyBackups } from './backups.ts';
import { checkCertificates, checkServed, servedCertificate } from './certificates.ts';
import { type Diagnosis, unknown } from './diagnosis.ts';
import { checkDisks } from './disk.ts';
import { checkRunningAgent } from './local-agent.ts';
import { checkOwnMember } from './member.ts';
import type { ServingKind } from './serving.ts';
import { withServiceSettings } from './settings-file.ts';

export const UPKEEP_KINDS = [
  'disk_space',
  'certificate',
  'backup',
  'node',
  'agent',
  'hooks',
  'libvirt_network',
  'firewall',
] as const;
type UpkeepKind = (typeof UPKEEP_KINDS)[number];

const HANDSHAKE_MS = 5000;

/** A check that cannot run has the level `unknown`, and does not stop the others. @param server the URL whose certificate is checked */
export async function checkUpkeep(
  server: string,
  env: NodeJS.ProcessEnv,
  ignored: readonly string[],
): Promise<(Diagnosis & { readonly kind: UpkeepKind })[]> {
  const [now, agent] = [Date.now(), localAgent()];
  const faultsOf = async (kind: ServingKind) =>
    agent ? (await import('./serving.ts')).findFaults(kind, agent, env) : [];
  const checks: Record<UpkeepKind, () => Promise<Diagnosis[]>> = {
    disk_space: () => checkDisks(serviceConfigOf(env), agent),
    certificate: async () => {
      const config = serviceConfigOf(env);
      return [
        ...checkCertificates(config, now),
        ...checkServed(await servedCertificate(server, HANDSHAKE_MS), config, now),
      ];
    },
    backup: () => checkNightlyBackups(now, env),
    node: async () => {
      const { member } = serviceConfigOf(env);
      return member ? checkOwnMember(member, env) : [];
    },
    agent: async () => (agent ? checkRunningAgent(agent) : []),
    hooks: () => faultsOf('hooks'),
    libvirt_network: () => faultsOf('libvirt_network'),
    firewall: () => faultsOf('firewall'),
  };
  const run = async (kind: UpkeepKind) => {
    try {
      return (await checks[kind]()).map((each) => ({ ...each, kind }));
    } catch (error) {
      return [{ ...unknown('Not checked', (error as Error).message, 'run ippool doctor as root'), kind }];
    }
  };
  const all = (await Promise.all(UPKEEP_KINDS.filter((kind) => !ignored.includes(kind)).map(run))).flat();
  // Settings that cannot be read stop several checks.
  return all.filter(({ what }, index) => all.findIndex((each) => each.what === what) === index);
}

function serviceConfigOf(ownEnv: NodeJS.ProcessEnv): Config {
  const { env } = withServiceSettings(undefined, {}, ownEnv);
  const { config: file, ...settings } = serveFlags({}, env);
  return loadConfig(settings, file, env);
}
