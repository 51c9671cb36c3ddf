// Everyday changes of a healthy site, after which `ippool status --check` must still pass.
import { OPERATOR } from './operator.ts';
import type { Step } from './step.ts';
import { USERS } from './users.ts';

const NAMES = new Set([
  'stop',
  'pause or resume',
  'managedsave',
  'snapshot',
  'define',
  'undefine',
  'migrate',
  'move a nic',
  'start a second guest',
  'vm delete',
  'edit a network',
  'allocate',
]);

export const HARMLESS: readonly Step[] = [...USERS, ...OPERATOR].filter(({ name }) => NAMES.has(name));
