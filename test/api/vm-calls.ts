import type { Call } from './calls.ts';

const VMS = '/api/v1/vms';
const VM = `${VMS}/{vm_id}`;
const inNetwork = (network: string) => ({ nics: [{ name: 'eth0', networks: [network], mac: 'auto' }] });

/** They leave no allocation behind. */
export const VM_CALLS: readonly Call[] = [
  [`put ${VM}`, 201, 'web', { ...inNetwork('new'), hostname: 'web', host: 'hv-1', ttl: 60 }],
  [`put ${VM}`, 200, 'web', inNetwork('new')],
  [`put ${VM}`, 404, 'web', inNetwork('nowhere')],
  [`put ${VM}`, 409, 'web', inNetwork('twin')],
  [`get ${VM}`, 200, 'vm-20'],
  [`get ${VM}`, 404, 'nobody'],
  [`get ${VM}/config`, 200, 'web'],
  [`get ${VM}/config`, 404, 'nobody'],
  [`get ${VMS}`, 200],
  [`get ${VMS}`, 404, '?network=nowhere'],
  [`get ${VMS}`, 409, '?network=twin'],
  [`delete ${VM}`, 409, 'web?host=hv-2'],
  [`delete ${VM}`, 200, 'web'],
  [`delete ${VM}`, 404, 'web'],
];

export const VM_CALLS_WHEN_FULL: readonly Call[] = [
  [`put ${VM}`, 507, 'web', inNetwork('vms')],
  [`delete ${VM}`, 507],
];
