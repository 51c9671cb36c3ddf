// The calls of config/vm-hook.sh. They make their host known, so they have a service of their own.
import { hookBody, savedFiles } from '../support/hook-body.ts';
import type { Call } from './calls.ts';

const START = 'post /api/v1/hook/start';
const OFFER = 'post /api/v1/hook/offer';
const RELEASE = 'delete /api/v1/hook/release';

const start = (vm_id: string, networks = 'default') => hookBody({ vm_id, networks });

/** Two tenants have a network named lan, and a VM named twin in it. */
const TWINS = ['red', 'green'].flatMap((vrf): Call[] => [
  ['post /api/v1/networks', 201, '', { name: 'lan', cidr: '10.1.0.0/24', vrf }],
  ['post /api/v1/tenants', 200, '', { name: vrf, vrfs: [vrf] }],
  ['post /api/v1/allocations', 201, '', { network: 'lan', vrf, vm_id: 'twin' }],
]);

export const HOOK_CALLS: readonly Call[] = [
  ...TWINS,
  [START, 200, '', start('web')],
  [START, 404, '', start('web', 'nowhere')],
  [START, 409, '', start('web', 'lan')],
  [OFFER, 200, '', hookBody({})],
  [RELEASE, 200, '?host=hv1&vm_id=web'],
  [RELEASE, 409, '?host=hv1&vm_id=twin'],
];

export const HOOK_CALLS_WHEN_FULL: readonly Call[] = [
  [START, 507, '', start('new', 'vms')],
  [OFFER, 507, '', hookBody({}, savedFiles([{ vm_id: 'lost', ip: '10.201.0.3' }]))],
  [RELEASE, 507, '?host=hv1&vm_id=vm-1'],
];
