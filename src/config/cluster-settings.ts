import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { PoolError } from '../base/errors.ts';
import { CA_CERTIFICATE, CA_FOLDER, MEMBER_CERTIFICATE, PUBLIC_CA } from './auto-tls.ts';
import { type ClusterFile, memberClientAddress, parseHostPort, memberUrlOf } from './cluster-file.ts';
import type { MemberSettings } from './member-settings.ts';
import { nodeFolder } from './node-folder.ts';
import type { SettingValues } from './setting-values.ts';

/** The settings that a cluster file implies, by name. Flags, variables, and the settings file take precedence. */
export function settingsOfFile({ node_id, api_addr }: ClusterFile): Readonly<Record<string, string>> {
  const api = parseHostPort(api_addr);
  return {
    'node-id': String(node_id),
    ...(api && { host: api.host, port: String(api.port) }),
  };
}

/** The URL of the API in a cluster file; undefined if it has none. */
export function apiUrlOf({ api_addr }: ClusterFile, scheme: 'http' | 'https'): string | undefined {
  return parseHostPort(api_addr) && `${scheme}://${api_addr}`;
}

/** The URL at which ippool reaches its own member. */
export function memberEndpointOf(settings: MemberSettings): string {
  return memberUrlOf(settings, memberClientAddress(settings.file));
}

/** Hosts at which ippool and the other members reach this member. Its certificate must name them. */
export function hostsOf({ file }: MemberSettings): string[] {
  return [memberClientAddress(file), file.raft_addr].flatMap((address) => parseHostPort(address)?.host ?? []);
}

/**
 * The settings of a node's own etcd member.
 *
 * @param path where the cluster file is
 * @throws PoolError `usage` when another setting contradicts the cluster file
 */
export function memberOf(path: string, written: ClusterFile, values: SettingValues): MemberSettings {
  const file = { ...written, data_dir: nodeFolder(path, written) };
  if (values.written('etcd') !== undefined) {
    throw new PoolError('usage', '--cluster starts its own etcd and cannot be combined with --etcd: omit one of them', {
      field: 'etcd',
    });
  }
  const id = values.written('node-id');
  if (id !== String(file.node_id)) {
    const rule = `differs from the node ID in the cluster file, ${file.node_id}: omit the flag`;
    throw new PoolError('usage', `--node-id ${JSON.stringify(id)} ${rule}`, { field: 'node-id' });
  }

  const ca = values.written('etcd-ca');
  const cert = values.written('etcd-cert');
  const key = values.written('etcd-key');
  const binary = values.get('etcd-binary');

  if (file.tls_auto) {
    if ((ca ?? cert ?? key) !== undefined) {
      const rule = 'cannot be combined with "tls_auto" in the cluster file: omit them';
      throw new PoolError('usage', `--etcd-ca, --etcd-cert and --etcd-key ${rule}`, { field: 'etcd-ca' });
    }

    const authorityDir = resolve(values.written('tls-dir') ?? join(file.data_dir, CA_FOLDER));
    const own = join(file.data_dir, MEMBER_CERTIFICATE);
    const tls = { ca: join(authorityDir, CA_CERTIFICATE), cert: own, key: own };
    const isBesideSetup = existsSync(join(dirname(path), PUBLIC_CA));
    return { file, binary, tls, authorityDir, ...(isBesideSetup && { isBesideSetup }) };
  }

  const tls = ca !== undefined && cert !== undefined && key !== undefined ? { ca, cert, key } : undefined;
  if (!tls && (ca ?? cert ?? key) !== undefined) {
    const rule = 'must be set together: the etcd that this node runs requires certificates from all clients';
    throw new PoolError('usage', `--etcd-ca, --etcd-cert and --etcd-key ${rule}`, { field: 'etcd-ca' });
  }
  return { file, binary, tls };
}
