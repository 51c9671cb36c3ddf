// The types of `import … from 'ippool'`. They are separate from open.ts, so that the package needs no declarations for the whole
// service.
import type { Client, ClientOptions } from '../client/client.ts';

export * from '../client/client.ts';
export { PoolError } from '../base/errors.ts';

/** Seconds, or a text such as `90m` or `7d`. */
type Duration = number | string;

/** The settings of `ippool serve` that need no port. Each has the meaning and the default of its flag: `nodeId` is `--node-id`. */
export interface Settings {
  /** The data folder, which is created if it is missing. Default: `./ippool-data`. */
  readonly data?: string | undefined;
  /** Store nothing: all allocations are lost at `close`. */
  readonly memory?: boolean | undefined;
  /** Refuse an empty data folder. */
  readonly requireExisting?: boolean | undefined;
  /** The CIDR of the network `default`. Default: the stored one, or `172.16.0.0/24`. */
  readonly network?: string | undefined;
  readonly gateway?: string | undefined;
  /** Gives each VM its own subnet of this prefix length, from 24 to 31. */
  readonly subnetLength?: number | undefined;
  readonly defaultGateway?: 'first' | 'last' | 'none' | undefined;
  /** Addresses, ranges (`a-b`), or CIDRs. */
  readonly exclude?: readonly string[] | undefined;
  readonly strategy?: 'round-robin' | 'lowest' | 'random' | undefined;
  readonly sticky?: Duration | undefined;
  readonly cooldown?: Duration | undefined;
  /** The endpoints of a shared etcd. */
  readonly etcd?: readonly string[] | undefined;
  readonly etcdPrefix?: string | undefined;
  readonly etcdCa?: string | undefined;
  readonly etcdCert?: string | undefined;
  readonly etcdKey?: string | undefined;
  /** The URL of a shared PostgreSQL database. */
  readonly postgres?: string | undefined;
  readonly postgresRead?: string | undefined;
  readonly postgresSchema?: string | undefined;
  /** Must differ for all pools and servers that share a database. Default: the host name. */
  readonly nodeId?: string | undefined;
  readonly dnsmasq?: string | undefined;
  readonly dnsmasqVrf?: string | undefined;
  readonly dnsServer?: string | undefined;
  readonly dnsKeyFile?: string | undefined;
  readonly dnsZones?: readonly string[] | undefined;
  readonly dnsOwner?: string | undefined;
  readonly dnsVrf?: string | undefined;
  readonly webhookAllow?: readonly string[] | undefined;
  readonly secrets?: string | undefined;
  readonly templates?: string | undefined;
  readonly checks?: readonly string[] | undefined;
  readonly networkNames?: string | undefined;
  readonly jobs?: string | undefined;
  readonly compactBytes?: number | undefined;
  /** How long the history is kept, in days. The data remembers the value. */
  readonly auditRetention?: number | undefined;
  readonly deletedRetention?: Duration | undefined;
}

export interface OpenOptions extends Settings, Pick<ClientOptions, 'actor' | 'onWarning'> {}

/** The methods of the client, served in this process. */
export interface Pool extends Client {
  /** Waits for the current calls, and closes the store. Later calls throw `Unreachable`. It is safe to call it again. */
  close(): Promise<void>;
}

/**
 * Runs ippool inside this process. It opens no port, installs no signal handler, and prints nothing.
 *
 *     const pool = await open({ data: 'ippool-data', network: '10.5.0.0/24' });
 *     const { ip } = await pool.ip.allocate({ vm_id: 'vm-4711' });
 *     await pool.close();
 *
 * @throws PoolError `usage` for an invalid option, `data_locked` if the folder is in use, or another error from opening the store
 */
export declare function open(options?: OpenOptions): Promise<Pool>;
