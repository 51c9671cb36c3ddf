import { closeSync, existsSync, fsyncSync, linkSync, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { PoolError } from '../base/errors.ts';
import { isMissingFile, readSettingsJson } from './input-file.ts';
import { isObject } from '../base/input/json.ts';

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** The content of cluster.json: the fields of go-ipam, and the additions `client_addr` and `tls_auto`. */
export interface ClusterFile {
  /** A number of at least 1, or a name. It identifies the node and its etcd member. */
  readonly node_id: number | string;
  /** Members with different cluster ids do not connect to each other. */
  readonly cluster_id: number;
  /** The host:port at which the other members reach this member. */
  readonly raft_addr: string;
  /** The host:port of the API. If it is empty, the settings apply. */
  readonly api_addr: string;
  /**
   * The host:port at which ippool reaches its own member. The default is 127.0.0.1, with the port of raft_addr plus 1000 (minus 1000 if the
   * sum is not a valid port).
   */
  readonly client_addr?: string;
  readonly data_dir: string;
  /** Whether this node joins a cluster that may already be running. */
  readonly join: boolean;
  /** raft_addr of every member, by node_id. */
  readonly initial_members: Readonly<Record<string, string>>;
  readonly enable_single_node: boolean;
  /** Whether the members use TLS, with certificates from the service's own CA. */
  readonly tls_auto?: true;
}

export const DEFAULT_DATA_DIR = 'ipam-cluster-data';
const FILE_NAME = 'cluster.json';
/** The default of `cluster init`, and of go-ipam. */
export const DEFAULT_FILE = `${DEFAULT_DATA_DIR}/${FILE_NAME}`;
const CLIENT_PORTS_ABOVE = 1000;
const MAX_PORT = 65_535;
const NODE_NUMBER = /^[1-9]\d{0,14}$/;
const NODE_NAME = /^(?!\d+$)[\w.-]{1,64}$/;
const NODE_RULE = 'must be a whole number of at least 1, or a name of up to 64 letters, digits, -, _ and .';

/** Converts a member's `host:port` to a URL. */
export function memberUrlOf({ tls }: { readonly tls: unknown }, address: string): string {
  return `${tls ? 'https' : 'http'}://${address}`;
}

/** @throws PoolError `usage` that names the field and the remedy */
export function readClusterFile(path: string): ClusterFile {
  let parsed: unknown;
  try {
    parsed = readSettingsJson(path, '--config');
  } catch (cause) {
    const remedy = 'Correct it, or delete it and create it again with ippool cluster init or ippool cluster join';
    const text = isMissingFile(cause)
      ? `Cannot read the cluster file ${path}: it does not exist. Create it with ippool cluster init, or specify another file with --config`
      : `${(cause as Error).message}. ${remedy}`;
    throw new PoolError('usage', text, { field: '--config' }, cause);
  }
  if (!isObject(parsed)) {
    throw new PoolError('usage', `${path} must contain one JSON object`, { field: '--config' });
  }
  return checkClusterFile(parsed, (field) => `"${field}" in ${path}`);
}

/**
 * Writes `data_dir`/cluster.json, and creates the folder. A file with the same values stays as it is, so that a container
 * can call `cluster init` at every start.
 *
 * @returns its path
 * @throws PoolError `usage` when the file exists with other values: nothing is overwritten
 */
export function writeClusterFile(file: ClusterFile): string {
  const path = join(file.data_dir, FILE_NAME);
  if (existsSync(path)) return sameFile(path, file);
  try {
    mkdirSync(file.data_dir, { recursive: true, mode: 0o700 });
    writeWhole(path, `${JSON.stringify(file, undefined, 2)}\n`);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === 'EEXIST' && existsSync(path)) return sameFile(path, file); // another process wrote it in the meantime
    throw new PoolError('usage', `--data-dir: cannot write ${path}: ${message}`, { field: '--data-dir' }, cause);
  }
  return path;
}

/** Returns `path` if the existing cluster file has these values. @throws PoolError `usage` if its values differ */
function sameFile(path: string, file: ClusterFile): string {
  if (isDeepStrictEqual(readClusterFile(path), file)) return path;
  const taken = `${path} already exists with different values: use another --data-dir, or delete the file`;
  throw new PoolError('usage', taken, { field: '--data-dir' });
}

/** Creates a file atomically and durably. Uses a hard link, because a rename would replace an existing file. */
function writeWhole(path: string, text: string): void {
  const temporary = `${path}.${process.pid}.tmp`;
  try {
    writeFileSync(temporary, text, { mode: 0o644, flush: true });
    linkSync(temporary, path);
  } finally {
    rmSync(temporary, { force: true });
  }
  const folder = openSync(dirname(path), 'r');
  fsyncSync(folder);
  closeSync(folder);
}

/**
 * Checks the values of a cluster file, or of the flags of `cluster init`.
 *
 * @param nameOf returns the name of a field in its source, for error messages
 * @throws PoolError `usage`
 */
export function checkClusterFile(
  values: Readonly<Record<string, unknown>>,
  nameOf: (field: string) => string,
): ClusterFile {
  const refuse = (field: string, rule: string): PoolError =>
    new PoolError('usage', `${nameOf(field)} ${rule}`, { field });
  const whole = (field: string, rule = 'must be a whole number of at least 1'): number => {
    const value = values[field];
    if (Number.isSafeInteger(value) && (value as number) > 0) return value as number;
    throw refuse(field, rule);
  };
  const text = (field: string, rule: string, fallback?: string): string => {
    const value = values[field] ?? fallback;
    if (typeof value === 'string' && value !== '') return value;
    throw refuse(field, `must be ${rule}`);
  };
  const address = (field: string, example: string): string => {
    const value = text(field, `host:port, such as ${example}`);
    if (parseHostPort(value)) return value;
    throw refuse(field, `${JSON.stringify(value)} must be host:port, such as ${example}`);
  };
  const flag = (field: string): boolean => {
    const value = values[field] ?? false;
    if (typeof value === 'boolean') return value;
    throw refuse(field, 'must be true or false');
  };

  const { node_id: given } = values;
  const node_id = typeof given === 'string' && NODE_NAME.test(given) ? given : whole('node_id', NODE_RULE);
  const raft_addr = address('raft_addr', 'node1.example.com:5001');
  const enable_single_node = flag('enable_single_node');

  const members = membersOf(values.initial_members ?? {}, (rule) => refuse('initial_members', rule));
  const isAlone = Object.keys(members).length === 0;
  if (isAlone && !enable_single_node) {
    const rule = `must list every member, such as 1:${raft_addr},2:host2:5002; or set ${nameOf('enable_single_node')}`;
    throw refuse('initial_members', rule);
  }

  const join = flag('join');
  const listed = members[String(node_id)];
  if (!isAlone && listed === undefined && !join) {
    throw refuse('initial_members', `does not include this node, ${node_id}`);
  }
  if (listed !== undefined && listed !== raft_addr) {
    throw refuse(
      'initial_members',
      `has ${listed} for this node, ${node_id}, but ${nameOf('raft_addr')} is ${raft_addr}`,
    );
  }

  return {
    node_id,
    cluster_id: whole('cluster_id'),
    raft_addr,
    api_addr: [undefined, null, ''].includes(values.api_addr as string) ? '' : address('api_addr', '127.0.0.1:8080'),
    ...(values.client_addr === undefined ? {} : { client_addr: address('client_addr', '127.0.0.1:2379') }),
    data_dir: text('data_dir', 'a folder'),
    join,
    initial_members: isAlone ? { [String(node_id)]: raft_addr } : members,
    enable_single_node,
    ...(flag('tls_auto') && { tls_auto: true }),
  };
}

/** Returns the `node_id` for a node's name, or undefined if a node cannot have that name. */
export function nodeIdOf(name: string): ClusterFile['node_id'] | undefined {
  if (NODE_NUMBER.test(name)) return Number(name);
  return NODE_NAME.test(name) ? name : undefined;
}

/** Parses members in go-ipam's format for the command line, `1:host1:5001,2:host2:5002`; undefined for other text. */
export function parseMembers(text: string): Record<string, string> | undefined {
  const members: Record<string, string> = {};
  for (const part of text.split(',')) {
    const [, id, address] = /^\s*(\d{1,15}):(.+?)\s*$/.exec(part) ?? [];
    if (id === undefined || address === undefined || members[Number(id)] !== undefined) return undefined;
    members[Number(id)] = address;
  }
  return members;
}

/** Parses `host:port` or `[IPv6]:port`; undefined for other text. */
export function parseHostPort(text: string): HostPort | undefined {
  const [, v6, name, digits] = /^(?:\[([\da-fA-F:.]+)\]|([\w.-]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = v6 ?? name;
  const port = Number(digits);
  return host !== undefined && port >= 1 && port <= MAX_PORT ? { host, port } : undefined;
}

/** host:port at which ippool reaches the node's own member. */
export function memberClientAddress({
  client_addr,
  raft_addr,
}: Pick<ClusterFile, 'client_addr' | 'raft_addr'>): string {
  if (client_addr !== undefined) return client_addr;
  const port = parseHostPort(raft_addr)?.port ?? 0;
  return `127.0.0.1:${port + CLIENT_PORTS_ABOVE <= MAX_PORT ? port + CLIENT_PORTS_ABOVE : port - CLIENT_PORTS_ABOVE}`;
}

function membersOf(value: unknown, refuse: (rule: string) => PoolError): Record<string, string> {
  if (!isObject(value)) {
    throw refuse('must be an object such as {"1":"host1:5001"}');
  }
  const members: Record<string, string> = {};
  for (const [id, address] of Object.entries(value)) {
    if (nodeIdOf(id) === undefined) throw refuse(`contains the invalid node ID ${JSON.stringify(id)}: it ${NODE_RULE}`);
    if (typeof address !== 'string' || !parseHostPort(address)) {
      throw refuse(`must have host:port for node ${id}, not ${JSON.stringify(address)}`);
    }
    const double = Object.entries(members).find(([, other]) => other === address);
    if (double) throw refuse(`lists ${address} twice, for node ${double[0]} and node ${id}`);
    members[id] = address;
  }
  return members;
}
