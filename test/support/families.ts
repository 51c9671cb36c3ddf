import { SiteFamily } from '../../src/site/family.ts';
import { Site } from '../../src/site/site.ts';
import { AccessFamily } from '../../src/access/family.ts';
import { TokenTable } from '../../src/access/token-table.ts';
import { ProviderFamily } from '../../src/drift/observed/family.ts';
import { Observed } from '../../src/drift/observed/observed.ts';
import { ProposalFamily } from '../../src/drift/proposals/family.ts';
import { ProposalTable } from '../../src/drift/proposals/table.ts';
import { DriftFamily } from '../../src/drift/records/family.ts';
import { DriftRecords } from '../../src/drift/records/records.ts';
import { PlanFamily } from '../../src/plan/family.ts';
import { PlanTable } from '../../src/plan/plan-table.ts';
import type { PoolEvent } from '../../src/pool/events.ts';
import { isPoolEvent, PoolFamily } from '../../src/pool/family.ts';
import { Pool } from '../../src/pool/pool.ts';
import { type DomainEvent, Families } from '../../src/store/families.ts';

/** The registry of all families. */
export function familiesOf(
  pool = new Pool(),
  tokens = new TokenTable(),
  site = new Site(),
  plans = new PlanTable(),
  observed = new Observed(),
  records = new DriftRecords(),
  proposalTable = new ProposalTable(),
): Families {
  return new Families([
    new PoolFamily(pool),
    new AccessFamily(tokens),
    new SiteFamily(site),
    new PlanFamily(plans),
    new ProviderFamily(observed),
    new DriftFamily(records),
    new ProposalFamily(proposalTable),
  ]);
}

/** A registry that accepts every event of the pool whatever came before it, and has a given snapshot. */
export function acceptingFamilies(snapshot: () => Iterable<PoolEvent> = () => []): Families {
  const family = new PoolFamily();
  return new Families([
    {
      name: family.name,
      types: family.types,
      offline: family.offline,
      snapshot,
      export: () => ({}),
      violation: () => undefined,
      apply: () => undefined,
      requirementsOf: () => ({ claims: [], changes: [] }),
      claimed: { allocatedIn: () => undefined, isOwned: () => false, leftOf: () => undefined },
    },
  ]);
}

/** The events of a delivery, for tests in which only the pool commits. */
export function poolEvents(events: readonly DomainEvent[]): PoolEvent[] {
  return events.map((event) => {
    if (!isPoolEvent(event)) throw new Error(`${event.type} is not an event of the pool`);
    return event;
  });
}
