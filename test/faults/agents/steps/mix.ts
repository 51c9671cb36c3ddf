import type { Stage } from '../stage.ts';
import { FAULTS } from './faults.ts';
import { FORCE } from './force.ts';
import { GROW } from './growth.ts';
import { OPERATOR } from './operator.ts';
import { SEQUENCES } from './sequences.ts';
import type { Step } from './step.ts';
import { TRANSIENT } from './transient.ts';
import { START, USERS } from './users.ts';

export const STEPS: readonly Step[] = [...USERS, ...TRANSIENT, FORCE, ...OPERATOR, GROW, ...FAULTS, ...SEQUENCES];

/** Some faults need six or more steps of certain kinds with one VM. A theme gives those steps their weights, by name. */
const THEMES: readonly Readonly<Record<string, number>>[] = [
  // A request arrives after its VM has been deleted and started again.
  { start: 20, stop: 15, undefine: 15, define: 15, 'flaky network': 25, 'deliver late requests': 4 },
  // After a restore, two hosts remember one VM.
  {
    start: 20,
    stop: 5,
    define: 20,
    'start a second guest': 30,
    'move by api': 20,
    'partition that refuses': 4,
    'restore a backup': 8,
  },
  // After a restore, the backup and a host give one address to different VMs.
  { start: 25, stop: 15, undefine: 15, define: 8, 'back up': 5, 'restore a backup': 6 },
  // The answer to the start of a transient domain is lost.
  { 'create a transient domain': 25, stop: 15, undefine: 10, 'flaky network': 25, 'crash the agent soon': 5 },
  // A host cannot write what happens to its VMs, and then loses its memory or the service.
  {
    start: 25,
    stop: 20,
    migrate: 8,
    'vm delete': 6,
    'fill the disk': 20,
    'crash the agent': 6,
    'power cut': 4,
    'foreign answers': 8,
  },
  // Transient domains vanish, and some of them have been saved.
  {
    'create a transient domain': 25,
    undefine: 10,
    save: 6,
    restore: 5,
    migrate: 5,
    'power cut': 6,
    'delete a missing vm': 6,
  },
  // A guest leases an address that was entered for its MAC under another ID.
  {
    start: 15,
    'vm delete': 15,
    import: 30,
    'delete an unlinked vm': 15,
    'change a nic': 20,
    migrate: 5,
    'partition that refuses': 5,
  },
];

/**
 * The steps of one seed. Most seeds leave out some kinds of step and favor others, so that rare combinations are common in some of them.
 * Three in ten have a theme, beside which the other steps are rare.
 */
export function drawMix(stage: Stage): Step[] {
  const theme = stage.chance(0.3) ? stage.random.pick(THEMES) : undefined;
  return STEPS.map((each) => {
    const varied = each.weight * (each === START ? 1 : stage.random.pick([0, 1, 1, 3]));
    return { ...each, weight: theme ? (theme[each.name] ?? varied / 10) : varied };
  });
}
