import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { MISHAPS, type Reach, ScenarioRun } from './scenario-run.ts';

/** Every subnet of the scenario lies in it. */
export const SITE_CIDR = '10.77.0.0/16';

/** A subnet, as an administrator of the site wants it. */
export interface SiteSubnet {
  /** Identifies it: 0 to 50. */
  readonly number: number;
  readonly name: string;
  /** `10.77.NUMBER.0`, a /25 or a /24. */
  readonly cidr: string;
  readonly gateway: string;
  /** Interfaces in it. */
  readonly addresses: readonly { readonly ip: string; readonly mac: string }[];
}

/** A site that can be changed behind ippool's back. It may have other networks, which do not overlap {@link SITE_CIDR}. */
export interface ChangeableSite extends Reach {
  /** Creates subnets, or changes those with their numbers. No address is ever taken away. */
  put(subnets: readonly SiteSubnet[]): unknown;
  /** It has no addresses. */
  remove(subnet: SiteSubnet): unknown;
  close?(): unknown;
}

/** The changes that a site cannot make or report, each with the reason. */
export type ScenarioGaps = Partial<Record<'rename' | 'resize' | 'mac', string>>;

/** Every tenth has an interface. */
export function subnetOf(number: number, more: Partial<SiteSubnet> = {}): SiteSubnet {
  const addresses = number % 10 === 0 ? [interfaceOf(number, 10)] : [];
  return {
    number,
    name: `net-${number}`,
    cidr: `10.77.${number}.0/25`,
    gateway: `10.77.${number}.1`,
    addresses,
    ...more,
  };
}

function interfaceOf(number: number, host: number, macEnd = host) {
  return { ip: `10.77.${number}.${host}`, mac: `52:54:00:77:${String(number).padStart(2, '0')}:${macEnd}` };
}

/**
 * A site of 50 networks is discovered, linked, changed behind ippool's back, shown as drift, and corrected. Five services do that
 * side by side: one undisturbed, one that does everything twice, and one each that is throttled, cut off, and killed.
 */
export function describeScenario(
  name: string,
  open: () => ChangeableSite | Promise<ChangeableSite>,
  gaps: ScenarioGaps = {},
): void {
  const subnets = new Map(Array.from({ length: 50 }, (_, number) => [number, subnetOf(number)]));
  const planned = [...subnets.values()].slice(0, 25);
  const removed = subnetOf(3);
  /** Each changed subnet, with the drift that it causes. */
  const changes = [
    [subnetOf(50), 'unmanaged 10.77.50.0/25'],
    [subnetOf(1, { addresses: [interfaceOf(1, 20)] }), 'in_use_but_free 10.77.1.20'],
    ...(gaps.rename ? [] : [[subnetOf(5, { name: 'renamed' }), 'name_mismatch 10.77.5.0/25'] as const]),
    ...(gaps.resize ? [] : [[subnetOf(37, { cidr: '10.77.37.0/24' }), 'cidr_mismatch 10.77.37.0/24'] as const]),
    ...(gaps.mac
      ? []
      : [[subnetOf(40, { addresses: [interfaceOf(40, 10, 99)] }), 'mac_mismatch 10.77.40.10'] as const]),
  ] as const;

  describe(`a site of 50 networks: ${name}`, () => {
    let site: ChangeableSite;
    let runs: ScenarioRun[];
    before(async () => {
      site = await open();
      await site.put([...subnets.values()]);
      runs = MISHAPS.map((mishap) => new ScenarioRun(site, mishap));
    });
    after(() => (site as ChangeableSite | undefined)?.close?.());

    /** Takes a step in every run. Then all have this drift within the site, and the same state. */
    async function inEveryRun(step: (run: ScenarioRun) => Promise<void>, expected: readonly string[]): Promise<void> {
      for (const run of runs) {
        await step(run);
        const own = (await run.drift()).filter(({ subject }) => subject.startsWith('10.77.') && subject !== SITE_CIDR);
        assert.deepEqual(own.map(({ kind, subject }) => `${kind} ${subject}`).sort(), expected.toSorted(), run.mishap);
        assert.deepEqual(await run.state(), await runs[0]?.state(), run.mishap);
      }
    }

    async function assertPlanIsSite(): Promise<void> {
      for (const run of runs) assert.deepEqual(await run.drift(), [], run.mishap);
      const { blocks } = await (runs[0] ?? assert.fail()).state();
      const own = [...blocks].filter(([key]) => key.startsWith('default network 10.77.'));
      assert.deepEqual(
        new Map(
          own.map(([key, { allocations, linked }]) => [key, [linked.length, ...allocations.map(({ ip }) => ip)]]),
        ),
        new Map(
          [...subnets.values()].map(({ cidr, addresses }) => [
            `default network ${cidr}`,
            [1, ...addresses.map(({ ip }) => ip)],
          ]),
        ),
      );
    }

    it('discovering 50 subnets at a provider reports them as drift, and does not import them', () =>
      inEveryRun(
        (run) => run.begin(planned).then(() => run.sync()),
        [
          ...[...subnets.values()].map(({ number, cidr }) => `${number < 25 ? 'unlinked' : 'unmanaged'} ${cidr}`),
          ...planned.flatMap(({ addresses }) => addresses.map(({ ip }) => `in_use_but_free ${ip}`)),
        ],
      ));

    it('discovered subnets are linked to the matching networks in ippool, and the remaining subnets are imported', async () => {
      await inEveryRun((run) => run.remedy('link').then(() => run.remedy('import')), []);
      await assertPlanIsSite();
    });

    it('subnets that are changed or deleted directly at a provider are reported as drift', async () => {
      await site.remove(removed);
      await site.put(changes.map(([subnet]) => subnet));
      subnets.delete(removed.number);
      for (const [subnet] of changes) subnets.set(subnet.number, subnet);
      await inEveryRun((run) => run.sync(), [`missing ${removed.cidr}`, ...changes.map(([, drift]) => drift)]);
    });

    it("fixing drift makes ippool's networks match the provider's subnets, even if the fixes are repeatedly interrupted", async () => {
      await inEveryRun(async (run) => {
        for (const remedy of ['correct', 'import', 'adopt']) await run.remedy(remedy);
      }, []);
      await assertPlanIsSite();
      for (const { mishap, strikes } of runs.slice(1)) assert.ok(strikes > 1, `${mishap}: ${strikes} times`);
    });
  });
}

/** `put` and `remove` of a fake that is told all of its subnets after each change. */
export function rewriting(write: (subnets: readonly SiteSubnet[]) => void): Pick<ChangeableSite, 'put' | 'remove'> {
  const all = new Map<number, SiteSubnet>();
  return {
    put(subnets) {
      for (const subnet of subnets) all.set(subnet.number, subnet);
      write([...all.values()]);
    },
    remove({ number }) {
      all.delete(number);
      write([...all.values()]);
    },
  };
}
