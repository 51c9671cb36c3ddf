import { AccessFamily, limitsOf } from '../access/family.ts';
import { TokenTable } from '../access/token-table.ts';
import { ProviderFamily } from '../drift/observed/family.ts';
import { Observed } from '../drift/observed/observed.ts';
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
): Families {
  return new Families([
    new PoolFamily(pool, limitsOf(tokens)),
    new AccessFamily(tokens),
    new SiteFamily(site),
    new PlanFamily(plans),
    new ProviderFamily(observed),
  ]);
}
