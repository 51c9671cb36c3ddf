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
  [`get ${VM}/why`, 200, 'web'],
  [`get ${VM}/config`, 200, 'web'],
  [`get ${VM}/config`, 404, 'nobody'],
  [`get ${VMS}`, 200],
  [`get ${VMS}`, 404, '?network=nowhere'],
  [`get ${VMS}`, 409, '?network=twin'],
  [`post ${VM}/replace-addresses`, 200, 'web', { ips: ['10.200.1.6'] }],
  [`post ${VM}/replace-addresses`, 404, 'nobody', { ips: ['10.200.1.6'] }],
  [`post ${VM}/replace-addresses`, 409, 'web', { ips: ['10.200.1.2'] }],
  [`patch ${VM}`, 200, 'web', { aliases: ['www'] }],
  [`patch ${VM}`, 412, 'web', { aliases: ['shop'], expected: { allocations: [] } }],
  [`put ${VM}`, 412, 'web', { ...inNetwork('new'), hostname: 'shop', expected: { allocations: [] } }],
  [`put ${VM}`, 201, 'both', { nics: ['default', 'blue'].map((vrf) => ({ name: vrf, networks: ['twin'], vrf })) }],
  [`patch ${VM}`, 409, 'both', { aliases: ['www'] }],
  [`delete ${VM}`, 200, 'both?all_vrfs=true'],
  [`patch ${VM}`, 404, 'nobody', { aliases: ['www'] }],
  [`post ${VM}/move`, 200, 'web', { host: 'hv-1' }],
  [`post ${VM}/move`, 404, 'nobody', { host: 'hv-1' }],
  [`post ${VM}/move`, 409, 'web', { host: 'hv-2', from: 'hv-3' }],
  [`post ${VM}/restore`, 404, 'nobody'],
  [`post ${VM}/restore`, 409, 'web'],
  [`delete ${VM}`, 409, 'web?host=hv-2'],
  [`delete ${VM}`, 200, 'web'],
  [`post ${VM}/restore`, 200, 'web'],
  [`delete ${VM}`, 200, 'web'],
  [`delete ${VM}`, 404, 'web'],
];

export const VM_CALLS_BEFORE_FULL: readonly Call[] = [
  [`put ${VM}`, 201, 'vm-22', inNetwork('new')],
  [`put ${VM}`, 201, 'vm-23', inNetwork('new')],
  [`delete ${VM}`, 200, 'vm-23'],
];

export const VM_CALLS_WHEN_FULL: readonly Call[] = [
  [`put ${VM}`, 507, 'web', inNetwork('vms')],
  [`post ${VM}/replace-addresses`, 507, 'vm-22', { ips: ['10.200.1.6'] }],
  [`patch ${VM}`, 507, 'vm-1', { aliases: ['www'] }],
  [`post ${VM}/move`, 507, 'vm-1', { host: 'hv-2' }],
  [`post ${VM}/restore`, 507, 'vm-23'],
  [`delete ${VM}`, 507],
];
