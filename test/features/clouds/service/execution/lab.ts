import assert from 'node:assert/strict';
import type { CreateSubnet, ProviderAction } from '../../../../../src/features/clouds/drift/action.ts';
import { attemptsOf } from '../../../../../src/features/clouds/drift/execution/attempts.ts';
import { proposalStatusOf } from '../../../../../src/features/clouds/drift/proposals/proposal.ts';
import type { Fate } from '../../../../../src/features/clouds/provider/fake/control-plane.ts';
import { testContext } from '../../provider/context.ts';
import { LAB, writableFake } from '../../provider/fake/writable.ts';
import { creationIn, targetOf } from '../../provider/writing.ts';
import { setUp, startNode, World } from './nodes.ts';

export const MINUTE = 60_000;

/** A node with the providers `test` and `other`, which reach one fake site, and a policy that asks for no approval. */
export async function startLab() {
  const world = new World();
  const site = writableFake(() => world.now);
  const { fake } = site;
  const provider = site.type.create({}, testContext({ ...site, limits: { attempts: 1 } }));
  /** Another node, or the same one after a restart. */
  const start = () => startNode(world, () => provider);
  const node = await start();
  await setUp(node, 'test', 'other');
  const creation = (n = 1, more: Partial<CreateSubnet> = {}): CreateSubnet => ({ ...creationIn(site, n), ...more });
  const execute = async (action: ProviderAction) => (await node.finish(await node.propose(action))) ?? assert.fail();
  return {
    ...node,
    world,
    site,
    fake,
    start,
    creation,
    execute,
    /** Creates a subnet, and resolves with what every action on it has. */
    created: async (n = 1, more: Partial<CreateSubnet> = {}) => {
      const action = creation(n, more);
      return targetOf(action, { id: (await execute(action)).subnet ?? assert.fail() });
    },
    /** Gives each operation the fates of its next requests; the last one stays. */
    doom: (fates: Readonly<Record<string, (Fate | undefined)[]>>) => {
      fake.control.faults.fate = ({ operation }) => {
        const next = fates[operation] ?? [];
        return next.length > 1 ? next.shift() : next[0];
      };
    },
    /** The fake's log; what has had no effect is in parentheses. */
    log: () => fake.control.calls.map(({ operation, effect }) => (effect ? operation : `(${operation})`)).join(' '),
    subnets: () => fake.current(LAB, 'subnet'),
    status: (id: string) => proposalStatusOf(node.get(id)),
    outcomes: (id: string) => attemptsOf(node.get(id)).map(({ outcome }) => outcome),
    waiting: (id: string) => node.reviews.findWait(node.get(id)) ?? '',
  };
}

/** Something that waits until it is opened. */
export function gate() {
  let arrive = () => {};
  let open = () => {};
  const reached = new Promise<void>((resolve) => (arrive = resolve));
  const opened = new Promise<undefined>((resolve) => (open = () => resolve(undefined)));
  return { reached, open, pass: () => (arrive(), opened) };
}
