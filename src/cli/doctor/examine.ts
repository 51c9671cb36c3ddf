/*
 * This folder implements `ippool doctor`. Most files check one topic, and return `Diagnosis` objects (diagnosis.ts) with a level, a
 * description, and a remedy. `checksOf` lists the checks for both `doctor` and `status --check`, check.ts runs them, and print.ts prints
 * their results.
 *
 * On a host with an agent, hypervisor.ts adds the checks for everything that a VM's start depends on. firewall/ tests a copy of the host's
 * firewall in temporary network namespaces. vm-host.ts and vm-probes.ts are the part of `ippool why` that runs on the VM's host.
 */

import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { release } from 'node:os';
import { resolve } from 'node:path';
import { serviceUrlOf } from '../../base/net/listen-host.ts';
import { knownServers } from '../../features/hypervisors/agent/nodes.ts';
import { DEFAULT_SETTINGS_FILE, readSettings } from '../../features/hypervisors/agent/settings.ts';
import type { LostQuorum } from '../../base/lost-quorum.ts';
import { Client } from '../../client/client.ts';
import { bestNode } from '../../client/node-choice.ts';
import { nodeFetch } from '../../client/node-fetch.ts';
import type { Config } from '../../config/config.ts';
import { setIn } from '../../config/environment.ts';
import { loadConfig, type Raw } from '../../config/load.ts';
import { findLostQuorum } from '../../features/cluster/etcd-member/bootstrap.ts';
import { oldestNode } from '../../base/process/version.ts';
import { localAgent } from '../connect/agent-target.ts';
import { clientTls } from '../connect/client-tls.ts';
import { defined } from '../parse/input.ts';
import { serveFlags } from '../flags/serve-flags.ts';
import { autoCaOf, isThisService } from '../setup/server/endpoint.ts';
import { usableLogin } from '../connect/login.ts';
import { withLocalNames } from '../connect/node-names.ts';
import { chosenBy, targetOf } from '../connect/target.ts';
import { checkBackups, checkNightlyBackups } from './backups.ts';
import { checkCertificates, checkServed, servedCertificate } from './certificates.ts';
import { type CheckList, lazily, runChecks } from './check.ts';
import { checkDatabase } from './database.ts';
import { checkDisks, checkSync } from './disk.ts';
import { type Diagnosis, NOT_SET_UP } from './diagnosis.ts';
import { checkFolder } from './folder.ts';
import { checkClock, checkVersions } from './machine.ts';
import { checkSecrets } from './secrets.ts';
import { checkService, QUORUM, withoutEffectsOfLostQuorum } from './service.ts';
import { hasServiceUnit, withServiceSettings } from './settings-file.ts';
import { checkSiteDns } from './site-dns.ts';
import { checkSite } from './site.ts';
import { STEPPED_DOWN } from './succession.ts';

/** How long to wait for a response from the service. */
const TIMEOUT_MS = 5000;

/**
 * Runs the checks that apply to this host and to a service with these settings. It makes no lasting change.
 *
 * @param input the flags of `serve` and of `doctor`
 *
 * @throws PoolError `usage` when `serve` would not accept the settings
 */
export async function examine(input: Raw, env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  return withoutEffectsOfLostQuorum(await runChecks(await checksOf(input, env)));
}

/** Lists the checks of this machine. @param url the service whose certificate is checked, if the caller has chosen one */
export async function checksOf(input: Raw, ownEnv: NodeJS.ProcessEnv, url?: string): Promise<CheckList> {
  const { backups, server, cacert, token, settings: variables, ...flags } = input;
  const now = () => Date.now();
  const isHypervisor = existsSync(DEFAULT_SETTINGS_FILE);
  const own = lazily(() => ownServiceOf(typeof variables === 'string' ? variables : undefined, flags, ownEnv));
  // On a machine without a service of its own, doctor checks the service that the agent uses, or else that of the login.
  const named = lazily(() => server ?? (own().exists || isHypervisor ? undefined : loginServerOf(own().env)));
  const isNamed = () => (named() ?? setIn(own().env, 'IPPOOL_SERVER')) !== undefined;
  const client = lazily(async () => {
    const target = own().exists || isNamed() || !isHypervisor ? { server: named(), cacert } : await agentsTarget();
    return clientOf({ ...target, token }, own().config, own().env);
  });
  const served = lazily(async () => servedCertificate(url ?? (await client()).server, TIMEOUT_MS));
  const service = lazily(async () => {
    const { config, env, dir } = own();
    const withNames = async (lost: LostQuorum) => {
      const named = withLocalNames(lost, (await client()).server, env);
      if (named.node !== undefined || !config.member) return named;
      return (await findLostQuorum(config.member, config.timeLimits.peerMs)) ?? lost;
    };
    const hasHandshake = (await served()) !== undefined;
    return checkService({ client: await client(), dir, hasHandshake, now: now(), withNames });
  });
  const isServiceUp = async () => (await service())[0]?.level === 'ok';
  const usesUnits = () => isHypervisor || (own().findings.length > 0 && variables === undefined);
  const agentsServer = async () => (isHypervisor ? (await client()).server : undefined);

  return {
    versions: { doctorOnly: 'advice', run: () => checkVersions(oldestNode(), process.version, release()) },
    clock: { code: 'service', run: () => [checkClock(now())] },
    settings: { doctorOnly: 'advice', run: () => own().findings },
    folder: {
      doctorOnly: 'advice',
      run: () => {
        const { config, isShared, exists } = own();
        return config.memory || isShared || (isHypervisor && !exists) ? [] : checkFolder(config.data, ownEnv);
      },
    },
    disks: { code: 'disk_space', mustTell: true, run: () => checkDisks(own().config, localAgent()) },
    sync: {
      doctorOnly: 'writes',
      run: async () => {
        const { dir } = own();
        return dir === undefined ? [] : [await checkSync(dir, () => Number(process.hrtime.bigint()) / 1e6)];
      },
    },
    database: {
      doctorOnly: 'reported',
      run: async () => {
        // A node that has stepped down for a successor runs no etcd member, and a member without a quorum has only outdated facts.
        const about = (await service())[0]?.about;
        return own().isShared && about !== STEPPED_DOWN && about !== QUORUM ? checkDatabase(own().config, now) : [];
      },
    },
    secrets: { doctorOnly: 'advice', run: () => checkSecrets(own().config, ownEnv) },
    member: {
      code: 'node',
      mustTell: true,
      run: async () => {
        const { config, env } = own();
        return config.member ? (await import('./member.ts')).checkOwnMember(config.member, env) : [];
      },
    },
    certificates: {
      code: 'certificate',
      mustTell: true,
      run: async () => [...checkCertificates(own().config, now()), ...checkServed(await served(), own().config, now())],
    },
    ...((isHypervisor || hasServiceUnit()) &&
      (await import('./units.ts')).ownUnitChecks(ownEnv, usesUnits, agentsServer)),
    service: { doctorOnly: 'reported', run: service },
    siteDns: {
      doctorOnly: 'login',
      run: async () => ((await isServiceUp()) ? checkSiteDns(await client(), own().config.siteDns !== undefined) : []),
    },
    backups: {
      code: 'backup',
      mustTell: true,
      run: async () => {
        if (typeof backups === 'string') return [await checkBackups(backups, now())];
        return own().findings.length > 0 ? (await checkNightlyBackups(now(), ownEnv)).map(asHint) : [];
      },
      unattended: () => checkNightlyBackups(now(), ownEnv),
    },
    ...(isHypervisor && (await import('./hypervisor.ts')).hypervisorChecks(ownEnv)),
    site: {
      doctorOnly: 'reported',
      run: async () => ((await isServiceUp()) ? checkSite(await client(), own().env) : []),
    },
    setup: {
      doctorOnly: 'advice',
      run: async () =>
        !isHypervisor && !own().exists && !isNamed() && (await service())[0]?.level === 'unknown' ? [NOT_SET_UP] : [],
    },
  };
}

/** Reads the settings of this machine's own service. @param file the value of --settings */
function ownServiceOf(file: string | undefined, flags: Raw, ownEnv: NodeJS.ProcessEnv) {
  const { env, findings } = withServiceSettings(file, flags, ownEnv);
  const { config: configFile, ...settings } = serveFlags(flags, env);
  const config = loadConfig(settings, configFile, env);
  const isShared = (config.etcd ?? config.postgres) !== undefined;
  const dir = config.memory || isShared || !existsSync(config.data) ? undefined : config.data;
  const exists = findings.length > 0 || dir !== undefined || isShared || Object.keys(flags).length > 0;
  return { env, findings, config, isShared, dir, exists };
}

/** Keeps a finding from changing the exit code. Scripts rely on doctor failing over backups only if they pass --backups. */
function asHint(finding: Diagnosis): Diagnosis {
  return finding.level === 'ok' ? finding : { ...finding, level: 'unknown' };
}

/** Returns the server of the user's login, unless a variable chooses the service. */
function loginServerOf(env: NodeJS.ProcessEnv): string | undefined {
  return chosenBy({}, env) === undefined ? usableLogin(env)?.server : undefined;
}

/** Returns the flags for the service that this host's agent uses. If the agent has several nodes, a ready one is preferred. */
async function agentsTarget(): Promise<Raw> {
  try {
    const settings = readSettings();
    const servers = knownServers(settings);
    const tls = defined({ cacert: settings.ca_file, cert: settings.cert_file, key: settings.key_file });
    const best = servers.length > 1 ? await bestNode(servers, nodeFetch(undefined, clientTls(tls, {}))) : undefined;
    return { server: best ?? servers[0], cacert: settings.ca_file };
  } catch {
    return {}; // checkHypervisor reports this error
  }
}

/** A client of the service that has these settings, unless a flag or IPPOOL_SERVER names another one. */
async function clientOf(flags: Raw, config: Config, env: NodeJS.ProcessEnv): Promise<Client> {
  const given = defined(flags);
  const isNamed = (flags.server ?? setIn(env, 'IPPOOL_SERVER')) !== undefined;
  const { server, token, login } = targetOf(isNamed ? given : { ...given, server: await ownUrl(config, env) }, env);
  // Unless another server is named, trust only the service's certificate or its own CA, whatever names the certificate has.
  const trusted = config.tls?.current.cert ?? autoCaOf(config);
  const pinned = trusted &&
    !isNamed && {
      ca: new X509Certificate(trusted).toString(),
      allowPartialTrustChain: true,
      checkServerIdentity: () => undefined,
    };
  const fetch = server.startsWith('unix:')
    ? undefined
    : nodeFetch(undefined, pinned ? pinned : clientTls({ ...given, server }, env, login));
  return new Client({ server, token, fetch, timeout: TIMEOUT_MS });
}

/**
 * Returns the URL of the service with these settings. It prefers the login's URL if that leads to the same service, because the login's
 * token is not sent to an unknown URL.
 */
async function ownUrl({ socket, host, port, tls }: Config, env: NodeJS.ProcessEnv): Promise<string> {
  if (socket !== undefined) return `unix:${resolve(socket)}`;
  const scheme = tls ? 'https' : 'http';
  const saved = usableLogin(env)?.server;
  return saved?.startsWith(`${scheme}:`) && (await isThisService(saved, port))
    ? saved
    : serviceUrlOf(scheme, host, port);
}
