import { AccessFamily, limitsOf } from '../access/family.ts';
import { TokenTable } from '../access/token-table.ts';
import { ProviderFamily } from '../drift/observed/family.ts';
import { Observed } from '../drift/observed/observed.ts';
import { ProposalFamily } from '../drift/proposals/family.ts';
import { ProposalTable } from '../drift/proposals/table.ts';
import { DriftFamily } from '../drift/records/family.ts';
import { DriftRecords } from '../drift/records/records.ts';
import { PlanFamily } from '../plan/family.ts';
import { PlanTable } from '../plan/plan-table.ts';
import { PoolFamily } from '../pool/family.ts';
import { Pool } from '../pool/pool.ts';
import { SiteFamily } from '../site/family.ts';
import { Site } from '../site/site.ts';
import { Families } from '../store/families.ts';

/** All event families, with the states that they lead to. */
export function allFamilies(
  pool = new Pool(),
  tokens = new TokenTable(),
  site = new Site(),
  plans = new PlanTable(),
  observed = new Observed(),
  records = new DriftRecords(),
  proposalTable = new ProposalTable(),
): Families {
  return new Families([
    new PoolFamily(pool, limitsOf(tokens)),
    new AccessFamily(tokens),
    new SiteFamily(site),
    new PlanFamily(plans),
    new ProviderFamily(observed),
    new DriftFamily(records),
    new ProposalFamily(proposalTable),
  ]);
}

/** All event families of a service, with new states next to that of its pool. */
export function familiesWithStates(pool: Pool) {
  const [tokens, site, plans] = [new TokenTable(), new Site(), new PlanTable()];
  const [observed, records, proposalTable] = [new Observed(), new DriftRecords(), new ProposalTable()];
  const families = allFamilies(pool, tokens, site, plans, observed, records, proposalTable);
  return { families, tokens, site, plans, observed, records, proposalTable };
}
