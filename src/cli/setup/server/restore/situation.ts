import type { AgentSettings } from '../../../../agent/settings.ts';
import type { Context } from '../../../command.ts';
import type { Programs } from '../../programs.ts';
import type { Goal } from '../plan.ts';
import type { Backup } from './backup.ts';

/** The inputs from which a recovery is planned. */
export interface RecoverySituation {
  readonly backup: Backup;
  readonly goal: Goal;
  /** The settings of this machine's agent, if it has one. */
  readonly agent: AgentSettings | undefined;
  readonly context: Context;
  readonly programs: Programs;
}
