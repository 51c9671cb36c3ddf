import { isIP } from 'node:net';
import { join } from 'node:path';
import { memberClientAddress, memberUrlOf, parseHostPort } from '../../../config/cluster-file.ts';
import type { MemberSettings } from '../../../config/member-settings.ts';
import { isLoopback } from '../../../config/setting-parsers.ts';
import type { GateLinks } from './gate/gate.ts';

/** How a member starts: as part of a new cluster, or as an additional member of an existing one. */
export interface InitialCluster {
  readonly state: 'new' | 'existing';
  /** URL of every member, including this one, by name. */
  readonly members: Readonly<Record<string, string>>;
}

/**
 * How long etcd keeps old revisions, which take space until they are compacted. A node that was offline longer catches up from the
 * archives.
 */
const HISTORY = '5m';
const QUOTA_BYTES = 8 * 1024 * 1024 * 1024;

/** The command line of etcd. Its client port listens on the loopback interface unless `client_addr` names another address. */
export function argumentsOf(settings: MemberSettings, { state, members }: InitialCluster, gate?: GateLinks): string[] {
  const { file, tls, isAlone } = settings;
  const client = memberUrlOf(settings, memberClientAddress(file));
  const peer = memberUrlOf(settings, file.raft_addr);
  // With `tls_auto`, listen on all addresses: at boot, the machine may not have its address yet, and etcd would exit if it cannot bind.
  const listened = file.tls_auto ? onEveryAddress(file.raft_addr) : file.raft_addr;

  return [
    `--name=${file.node_id}`,
    `--data-dir=${folderOf(settings)}`,
    `--initial-cluster-token=ippool-${file.cluster_id}`,
    `--initial-cluster=${Object.entries(members)
      .map(([name, url]) => `${name}=${url}`)
      .join(',')}`,
    `--initial-cluster-state=${state}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--listen-peer-urls=${gate?.peerUrl ?? memberUrlOf(settings, bound(listened))}`,
    `--advertise-client-urls=${client}`,
    `--listen-client-urls=${memberUrlOf(settings, bound(memberClientAddress(file)))}`,
    // Otherwise, a returning member forces an election. This is the default from etcd 3.5 on.
    '--pre-vote',
    '--auto-compaction-mode=periodic',
    `--auto-compaction-retention=${HISTORY}`,
    '--logger=zap',
    '--log-level=warn',
    '--log-outputs=stderr',
    ...(isAlone ? ['--force-new-cluster'] : []),
    ...(tls ? [...secured('', tls), ...secured('peer-', tls)] : []),
  ];
}

/**
 * The environment of etcd. On a node made by setup, a proxy is meant for clouds and webhooks, but etcd would send its peer traffic there.
 * Behind a gate, the gate is the only proxy. etcd also refuses a variable that repeats a flag, so the quota is a variable:
 * an operator whose database is full must be able to raise it.
 */
export function memberEnvironmentOf(
  { file }: MemberSettings,
  env: NodeJS.ProcessEnv,
  gate?: GateLinks,
): NodeJS.ProcessEnv {
  const ignoresProxies = file.tls_auto === true || gate !== undefined;
  const isDropped = (name: string) =>
    name === 'ETCD_PRE_VOTE' || (ignoresProxies && /^(?:https?|no)_proxy$/i.test(name));
  const kept = Object.fromEntries(Object.entries(env).filter(([name]) => !isDropped(name)));
  return { ETCD_QUOTA_BACKEND_BYTES: String(QUOTA_BYTES), ...kept, ...(gate && { HTTP_PROXY: gate.proxy }) };
}

/** The data folder of etcd. */
export function folderOf({ file }: MemberSettings): string {
  return join(file.data_dir, 'etcd');
}

/** Returns the flags that require clients, or peers, to present a certificate signed by the cluster's CA. */
function secured(prefix: '' | 'peer-', { ca, cert, key }: NonNullable<MemberSettings['tls']>): string[] {
  return [
    `--${prefix}cert-file=${cert}`,
    `--${prefix}key-file=${key}`,
    `--${prefix}trusted-ca-file=${ca}`,
    `--${prefix}client-cert-auth`,
  ];
}

/** etcd can bind only to an IP address or `localhost`, so for any other host name this returns the wildcard address. */
function bound(address: string): string {
  const host = parseHostPort(address)?.host ?? '';
  return isIP(host) !== 0 || host === 'localhost' ? address : onEveryAddress(address);
}

/** Replaces the host with the wildcard address, on which etcd also accepts IPv6. A loopback address stays as it is. */
function onEveryAddress(address: string): string {
  const { host = '', port = 0 } = parseHostPort(address) ?? {};
  return isLoopback(host) ? address : `0.0.0.0:${port}`;
}
