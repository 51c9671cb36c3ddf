import type { Client } from '../client/client.ts';
import type { Completed, Flag } from './parse/flag.ts';
import type { Input } from './parse/input.ts';
import type { Output } from './output/output.ts';

/** The sections of the help text, in their order. */
export type CommandGroup = 'Addresses' | 'Networks' | 'Discovery' | 'Service' | 'Cluster' | 'Data folder' | 'Shell';

export interface Command {
  /** The name of the command, such as `network add`. */
  readonly words: string;
  /** Other words for the same command, such as `network create`. */
  readonly aliases?: readonly string[];
  readonly group: CommandGroup;
  /** The syntax of the operands: `<file>` is required, `[network]` is optional, and `[ip]...` accepts any number. */
  readonly operand?: string;
  readonly operandCompletes?: Completed;
  /** The only values that the operand accepts. */
  readonly operandChoices?: readonly string[];
  /** The error for a surplus operand, if users probably mean another command. */
  readonly surplusOperandError?: string;
  /** What to do instead, by a flag that users try but that the command lacks. */
  readonly unknownFlagHints?: Readonly<Record<string, string>>;
  /** What to do after a lost answer, if a plain repetition could do harm. */
  readonly afterLostAnswer?: string;
  /** Hides the command from the help text. Such a command is called only by ippool's own scripts and units. */
  readonly isHidden?: true;
  /** A one-line description that begins with a verb. */
  readonly help: string;
  readonly flags: readonly Flag[];
  /**
   * The names of the less usual flags, by the title of their group in the help text. The help begins with the flags that are in no group.
   * help/flag-groups.ts adds the groups for the output and the connection.
   */
  readonly flagGroups?: Readonly<Record<string, readonly string[]>>;
  readonly examples?: readonly string[];
  /** Set if the command does not get {@link CONNECTION_FLAGS}, because it calls no service or makes its own connection. */
  readonly isLocal?: true;
  /**
   * Set if the command falls back to the service that this host's agent uses: `always` without a login, or only `unless-local`, if no
   * service answers on this machine. Never set it for a command that changes something, or whose result must be complete.
   */
  readonly usesAgentSettings?: 'always' | 'unless-local';
  /** Set if the operand or `--vm` is always the ID of a VM. Other commands also accept a host name. A function decides by the flags. */
  readonly takesOnlyVmIds?: true | ((input: Input) => boolean);
  /**
   * What `--db` does when the folder does not exist: `create` it, or treat it as `empty`. Otherwise the command is refused,
   * because a misspelled folder must not look like an empty pool.
   */
  readonly missingFolder?: 'create' | 'empty';
  /**
   * Runs the command, and returns the exit code. It should read its input before it connects. Modules that only this command needs should
   * be imported inside this function, so that the other commands start faster.
   */
  run(context: Context): Promise<number>;
}

export interface Context {
  readonly input: Input;
  readonly out: Output;
  readonly env: NodeJS.ProcessEnv;
  /** Reports an error that does not end the command. */
  readonly printError: (error: unknown) => void;
  /** Connects when first called. */
  readonly client: () => Promise<Client>;
  /** Loads all commands, or only those that may begin with `noun`, for a command that describes others. */
  readonly commands: (noun?: string) => Promise<readonly Command[]>;
}

/** The flags of every command that is not marked `isLocal`. */
export const CONNECTION_FLAGS: readonly Flag[] = [
  {
    name: 'server',
    kind: 'text',
    help: 'URL or unix:PATH of the service (IPPOOL_SERVER, your login, or 127.0.0.1:8080)',
  },
  {
    name: 'db',
    alias: 'data',
    kind: 'text',
    completes: 'folder',
    help: 'Work directly on this data folder, while no server uses it (IPAM_DB_PATH)',
  },
  {
    name: 'cacert',
    kind: 'text',
    completes: 'file',
    help: 'PEM file with the CA certificate of an HTTPS service (IPPOOL_CACERT)',
  },
  { name: 'cert', kind: 'text', completes: 'file', help: 'PEM file with your client certificate (IPPOOL_CERT)' },
  { name: 'key', kind: 'text', completes: 'file', help: 'PEM file with the key of that certificate (IPPOOL_KEY)' },
  { name: 'token', kind: 'text', help: 'API token; prefer IPPOOL_TOKEN, because other users can see arguments' },
  { name: 'actor', kind: 'text', help: 'User name to record in the history and the audit log (default $USER)' },
  { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
];

/** The VRF of the network or address that a command names. */
export const VRF_FLAG: Flag = { name: 'vrf', kind: 'text', help: 'VRF, if the network or address exists in several' };

/** Selects a network by its ID, name, or CIDR. */
export const NETWORK_FLAG: Flag = {
  name: 'network',
  short: 'n',
  alias: 'network-id',
  kind: 'text',
  completes: 'network',
  help: 'Network ID, name, or CIDR',
};

/** All flags that a command accepts. */
export function flagsOf({ flags, isLocal }: Pick<Command, 'flags' | 'isLocal'>): readonly Flag[] {
  return isLocal === true ? flags : [...flags, ...CONNECTION_FLAGS];
}

/** `--server` for an agent, which can use several nodes. */
export const SERVERS_FLAG: Flag = {
  name: 'server',
  kind: 'list',
  help: 'URL or unix:PATH of the service, or URLs of its nodes (IPPOOL_SERVER, default http://127.0.0.1:8080)',
};

/** The title of the flags that are in none of a command's `flagGroups`. */
export const USUAL_GROUP = 'Options';
