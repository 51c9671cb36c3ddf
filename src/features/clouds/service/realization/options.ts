import type { RenumberingTable } from '../../../../core/renumbering/table.ts';
import type { DriftOptions } from '../drift/options.ts';
import type { Proposals } from '../proposals/proposals.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import type { RealizationGuard } from './guard.ts';

/** The service itself, which sees everything. */
export const SELF: Scope = { actor: 'ippool', requestId: 'realization' };

/** The dependencies that the use cases of realization share. */
export interface RealizationOptions extends DriftOptions {
  readonly renumberings: RenumberingTable;
  readonly proposals: Proposals;
  readonly guard: RealizationGuard;
}
