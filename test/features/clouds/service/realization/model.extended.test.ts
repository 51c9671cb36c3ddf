import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ProposalReducer } from '../../../../../src/features/clouds/drift/proposals/reducer.ts';
import { proposalStatusOf } from '../../../../../src/features/clouds/drift/proposals/proposal.ts';
import { LISTING_LAG_MS } from '../../../../../src/features/clouds/drift/realizations/realization.ts';
import type { Fate } from '../../../../../src/features/clouds/provider/fake/control-plane.ts';
import { Random, SEED } from '../../../../faults/random.ts';
import { sized } from '../../../../support/size.ts';
import { type Lab, REALIZE, startLab } from './site.ts';

const RUNS = sized(2, 6);
const STEPS = 120;
/** Few, so that the operations meet. */
const SLOTS = 3;
const FATES: readonly (Fate | undefined)[] = ['throttled', 'denied', 'lost_request', 'lost_response', undefined];

type Operation = (lab: Lab, name: string, random: Random) => PromiseLike<unknown>;

const cidrOf = (name: string) => `10.0.${name.slice(1)}.0/24`;
const nameOf = (random: Random) => `n${random.below(SLOTS)}`;
const pending = ({ proposalTable }: Lab) =>
  [...proposalTable.open].flatMap(([id, proposal]) => (proposalStatusOf(proposal) === 'pending' ? id : []));

/** All that can be done to a network, except to let go of its subnet. Many are refused. */
const OPERATIONS: Readonly<Record<string, Operation>> = {
  add: (lab, name) => lab.post('/networks', { cidr: cidrOf(name), name, labels: { name }, ...REALIZE }),
  addRange: (lab, name, random) =>
    lab.post('/networks', { cidr: cidrOf(name), name, ...REALIZE, range_of: nameOf(random) }),
  realize: (lab, name) => lab.patch(`/networks/${name}`, REALIZE),
  decommission: (lab, name) => lab.post(`/networks/${name}/decommission`, { dry_run: false }),
  remove: (lab, name, random) => lab.remove(`/networks/${name}?${random.pick(['force', 'purge'])}=true`),
  restore: (lab, name) => lab.post(`/networks/${name}/restore`),
  setStatus: (lab, name, random) =>
    lab.proposalTable.realizations.all.has(lab.pool.overlapping(blockOf(name), 'default')?.id ?? '')
      ? lab.patch(`/networks/${name}`, { status: random.pick(['active', 'blocked', 'deprecated']) })
      : Promise.resolve(),
  correct: (lab) => lab.post('/drift/remedies', { remedy: 'correct', dry_run: false }),
  approve: (lab) => Promise.all(pending(lab).map(lab.approve)),
  reject: (lab) =>
    Promise.all(
      pending(lab)
        .slice(0, 1)
        .map((id) => lab.end(id, 'rejected', 'no')),
    ),
  require: (lab, _, random) => lab.require(random.pick(['none', 'one'] as const)),
  execute: (lab, _, random) => {
    lab.fake.control.faults.fate = () => (random.below(3) === 0 ? FATES[random.below(FATES.length)] : undefined);
    lab.pass(60_000);
    return lab.execute().then(() => lab.syncs.idle());
  },
  follow: (lab) => lab.follower.run(),
  settle: (lab) => lab.settle(),
  sync: (lab) => lab.sync(),
};

function blockOf(name: string) {
  return { family: 4, base: 0x0a00_0000n + 256n * BigInt(name.slice(1)), prefixLength: 24 } as const;
}

/** What holds at every moment. */
function check(lab: Lab): void {
  const cidrs = lab.subnets().flatMap((subnet) => subnet.cidrs);
  const networks = [...lab.pool.networks].filter(({ id }) => id !== 'default');
  const { all } = lab.proposalTable.realizations;
  for (const cidr of cidrs) {
    assert.ok(
      networks.some(({ id, cidrText }) => cidrText === cidr && all.has(id)),
      `${cidr} is left behind`,
    );
  }
  for (const { cidrText, settings } of networks) {
    assert.ok(settings.drain ?? cidrs.includes(cidrText), `${cidrText} is active without a subnet`);
  }
  for (const block of all.keys()) assert.ok(lab.pool.find(block), `${block} is realized, and does not exist`);
  const events = lab.proposalTable.snapshot();
  const again = new ProposalReducer();
  for (const event of events) again.apply(event);
  assert.deepEqual(again.table.snapshot(), events);
}

for (let run = 0; run < RUNS; run++) {
  it(`ippool and the fake cloud agree after random operations, run ${run} of IPPOOL_SEED=${SEED}`, async () => {
    const random = new Random(SEED + run);
    const lab = await startLab();
    const done: string[] = [];
    try {
      for (let step = 0; step < STEPS; step++) {
        const [verb, operation] = random.pick(Object.entries(OPERATIONS));
        const name = nameOf(random);
        const { status } = ((await operation(lab, name, random)) ?? {}) as { status?: number };
        done.push(`${verb} ${name} ${status ?? ''}`);
        assert.notEqual(status, 500);
        check(lab);
      }
      lab.fake.control.faults = {};
      await Promise.all(pending(lab).map(lab.approve));
      await lab.settle();
      await lab.require('none');
      // Whatever has failed can be brought to an end; a range only after its subnet.
      for (let round = 0; round < 2; round++) {
        for (const { block } of [...lab.proposalTable.realizations.all.values()]) {
          await lab.patch(`/networks/${block}`, REALIZE);
        }
        await lab.settle();
      }
      lab.pass(LISTING_LAG_MS);
      await lab.sync();
      check(lab);
      const realized = [...lab.proposalTable.realizations.all.values()];
      assert.deepEqual(
        realized.map(({ block, phase }) => `${lab.pool.find(block)?.cidrText} ${phase}`).sort(),
        lab
          .subnets()
          .flatMap(({ cidrs }) => cidrs.map((cidr) => `${cidr} realized`))
          .sort(),
      );
      assert.deepEqual(await lab.lines(), []);
    } catch (cause) {
      throw new Error(done.join('\n'), { cause });
    }
  });
}
