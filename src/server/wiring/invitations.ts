import type { TokenTable } from '../../core/access/token-table.ts';
import { WaitingKeys } from '../auto-tls/waiting-keys.ts';
import type { Config } from '../../config/config.ts';
import type { Cluster } from '../../features/cluster/members/cluster.ts';
import { Invitations } from '../../features/cluster/members/invitations.ts';
import type { SerialChanges } from '../../core/engine/commit/serial-changes.ts';

interface Parts {
  readonly cluster: Cluster;
  readonly tokens: TokenTable;
  readonly changes: SerialChanges;
  readonly now: () => number;
}

/** Only a node with its own etcd member and CA can invite another. */
export function invitationsOf({ member, autoTls }: Config, parts: Parts): Invitations | undefined {
  if (!member || !autoTls) return undefined;
  return new Invitations({ ...parts, files: new WaitingKeys(member.file.data_dir, autoTls.dir), random: Math.random });
}
