import type { ProviderProposal } from '../../drift/proposals/proposal.ts';
import type { Drifts } from '../drift/drifts.ts';
import { DriftProposals } from './drift-proposals.ts';
import { RealizationFollower } from './follower.ts';
import type { RealizationOptions } from './options.ts';
import { Realizations } from './realizations.ts';
import { findVeto } from './veto.ts';

/** The use cases that create proposals from networks and from drift. */
export interface RealizationUseCases {
  readonly realizations: Realizations;
  readonly driftProposals: DriftProposals;
}

export interface RealizationTasks {
  readonly follower: RealizationFollower;
  readonly veto: (proposal: ProviderProposal) => string | undefined;
}

/** Creates the use cases of realization, and connects them to drift and proposals. */
export function realizationUseCases(
  options: RealizationOptions,
  drifts: Drifts,
): RealizationUseCases & RealizationTasks {
  const realizations = new Realizations(options);
  return {
    realizations,
    driftProposals: new DriftProposals(options, drifts, realizations),
    follower: new RealizationFollower(options),
    veto: (proposal) => findVeto(options, proposal),
  };
}
