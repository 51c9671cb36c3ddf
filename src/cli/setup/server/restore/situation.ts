import type { AgentSettings } from '../../../../features/hypervisors/agent/settings.ts';
import type { Context } from '../../../command.ts';
import type { Programs } from '../../programs.ts';
import type { Goal } from '../plan.ts';
import type { Backup } from './backup.ts';

/** The inputs from which a recovery is planned. */
export interface RecoverySituation {
  /** The data to restore: the user's backup, or a copy of this node's data. */
  readonly backup: Backup;
  /** The addresses of the hosts and nodes that the backup or this node's data names. */
  readonly machines: readonly string[];
  readonly goal: Goal;
  /** The settings of this machine's agent, if it has one. */
  readonly agent: AgentSettings | undefined;
  readonly context: Context;
  readonly programs: Programs;
}
