import type { TokenEvent } from '../../src/core/access/events.ts';
import type { PoolEvent } from '../../src/core/pool/events/events.ts';
import type { HostEvent } from '../../src/features/hypervisors/host-state/events.ts';
import type { FencedGroupEvent } from '../../src/features/hypervisors/host-state/fenced-groups.ts';
import type { ExemptionEvent } from '../../src/features/hypervisors/host-state/filter.ts';
import { NOW } from '../support/app.ts';
import type { Call } from './calls.ts';

const HOSTS = '/api/v1/hosts';
const HOST = `${HOSTS}/{host}`;
const VM = `${HOST}/vms/{vm_id}`;
const GROUP = '/api/v1/fenced-groups/{group}';
const EXEMPTION = '/api/v1/filter-exemptions/{vm_id}';
const members = { hosts: ['hv-7', 'hv-8'], vms: ['resident'] };
const origin = { at: NOW, actor: 'test', request_id: 'start' };
const reported = { type: 'host_reported', networks: ['net-dhcp'], problems: [], ...origin } as const;
const bindings = [{ networks: ['net-dhcp'] }];
const declared = (reason: string) => ({ reason, nics: [{ mac: '52:54:00:00:77:01', networks: ['net-dhcp'] }] });
const CLONE = { 'X-Machine': 'dmi:22222222' };
const seen = [{ vrf: 'default', ip: '10.230.0.5', mac: '52:54:00:00:77:05', source: 'neighbor', age: 0 }];
const refusals = [{ vm_id: 'guest', macs: [], text: 'dnsmasq is not running', age: 0 }];
const forced = { vm_id: 'guest', macs: [], addresses: [{ vrf: 'default', ip: '10.230.0.6' }], age: 60 };
const invited = { networks: ['net-dhcp'], urls: ['https://ippool.test'] };
const claim = { host_secret: 'h'.repeat(32), setup_secret: 's'.repeat(32) };
const guest = { network: 'net-dhcp', ip: '10.230.0.6', vm_id: 'resident', nic: '', host: 'hv-7' };

export const HOST_STATE: readonly (HostEvent | FencedGroupEvent | ExemptionEvent | PoolEvent | TokenEvent)[] = [
  {
    type: 'network_added',
    network: 'net-dhcp',
    cidr: '10.230.0.0/29',
    excluded: [],
    strategy: 'lowest',
    unique_mac: true,
    ...origin,
  },
  { type: 'ip_allocated', ...guest, ...origin },
  ...['hv-8', 'hv-9'].map((name) => ({ ...reported, name })),
  { ...reported, name: 'hv-7', machine: ['dmi:11111111'], refused: { machine: [CLONE['X-Machine']], at: NOW } },
  {
    type: 'token_added',
    token: 'token-3',
    name: 'join:hv-11',
    role: 'allocator',
    digest: 'c',
    join: { host: 'hv-11' },
    ...origin,
  },
  { ...reported, name: 'hv-6', networks: [], restored_at: NOW },
  { type: 'fenced_group_set', name: 'ha', ...members, ...origin },
  { type: 'filter_exemption_added', name: 'router', ...origin },
  { type: 'host_declared_dead', name: 'hv-9', ...origin },
];

export const HOST_CALLS: readonly Call[] = [
  ['get /api/v1/hypervisors', 200],
  ['post /api/v1/resume', 404, '?host=nobody'],
  ['post /api/v1/resume', 200, '?host=hv-6'],
  [`put ${HOST}`, 200, '', { bindings }],
  [`put ${GROUP}`, 200, 'pair', members],
  [`put ${GROUP}`, 404, 'pair', { ...members, hosts: ['hv-7', 'nobody'] }],
  ['get /api/v1/fenced-groups', 200],
  [`get ${GROUP}`, 200, 'pair'],
  [`delete ${GROUP}`, 204, 'pair'],
  [`get ${GROUP}`, 404, 'pair'],
  [`delete ${GROUP}`, 404, 'pair'],
  [`put ${EXEMPTION}`, 200, 'resident'],
  [`put ${EXEMPTION}`, 404, 'nobody'],
  ['get /api/v1/filter-exemptions', 200],
  [`delete ${EXEMPTION}`, 204, 'resident'],
  [`delete ${EXEMPTION}`, 404, 'resident'],
  [`post ${HOST}/join-secret`, 201, 'hv-12', invited],
  [`post ${HOST}/join-secret`, 404, 'hv-12', { ...invited, networks: ['nowhere'] }],
  [`post ${HOST}/join-secret`, 409, 'anna', invited],
  [`get ${HOST}/join`, 200, 'hv-12'],
  [`post ${HOST}/join`, 409, 'hv-12', { ...claim, host_secret: claim.setup_secret }],
  [`post ${HOST}/join`, 204, 'hv-12', claim],
  [`post ${HOST}/join`, 404, 'nobody', claim],
  [`delete ${HOST}/join-secret`, 204, 'hv-12'],
  [`delete ${HOST}/join-secret`, 404, 'hv-12'],
  [`get ${HOSTS}`, 200],
  [`get ${HOST}`, 200],
  [`get ${HOST}`, 404, 'nobody'],
  [`get ${HOST}/feed`, 404, 'nobody'],
  [`post ${HOST}/feed`, 404, 'nobody', { known: [] }],
  [`put ${VM}`, 200, 'guest', declared('start')],
  [`put ${VM}`, 404, 'nobody guest', declared('start')],
  [`put ${VM}`, 409, 'hv-8 guest', declared('start')],
  [`put ${VM}`, 200, 'hv-8 guest', declared('migrate')],
  [`delete ${VM}`, 409, 'hv-8 guest'],
  [`patch ${VM}`, 200, 'hv-8 guest', { migration: 'completed' }],
  [`patch ${VM}`, 404, 'nobody guest', {}],
  [`get ${VM}`, 200, 'guest'],
  [`get ${VM}`, 404, 'nobody guest'],
  [`delete ${VM}`, 200, 'hv-8 guest'],
  [`delete ${VM}`, 404, 'nobody guest'],
  [`post ${HOST}/sightings`, 200, '', { seen }],
  [`post ${HOST}/sightings`, 404, 'nobody', {}],
  [`post ${HOST}/sightings`, 409, '', {}, CLONE],
  [`post ${HOST}/guests`, 204, '', { refusals }],
  [`post ${HOST}/guests`, 404, 'nobody', {}],
  [`post ${HOST}/guests`, 409, '', {}, CLONE],
  [`post ${HOST}/forced-starts`, 200, '', forced],
  [`post ${HOST}/forced-starts`, 404, 'nobody', forced],
  [`post ${HOST}/forced-starts`, 409, '', forced, CLONE],
  [`put ${HOST}`, 409, '', { bindings }, CLONE],
  [`get ${VM}`, 409, 'guest', undefined, CLONE],
  [`patch ${VM}`, 409, 'guest', {}, CLONE],
  [`post ${HOST}/replace`, 409],
  [`post ${HOST}/replace`, 200, '?force=true'],
  [`post ${HOST}/replace`, 404, 'nobody'],
  [`post ${HOST}/declare-dead`, 409],
  [`post ${HOST}/declare-dead`, 200, '?force=true'],
  [`post ${HOST}/declare-dead`, 404, 'nobody'],
  [`delete ${HOST}`, 409, 'hv-8'],
  [`delete ${HOST}`, 204, 'hv-9'],
  [`delete ${HOST}`, 404, 'hv-9'],
];

export const HOST_CALLS_WHEN_FULL: readonly Call[] = [
  ['post /api/v1/resume', 507],
  [`post ${HOST}/join-secret`, 507, 'hv-12', invited],
  [`post ${HOST}/join`, 507, 'hv-11', claim],
  [`delete ${HOST}/join-secret`, 507, 'hv-11'],
  [`put ${GROUP}`, 507, 'pair', members],
  [`delete ${GROUP}`, 507, 'ha'],
  [`put ${EXEMPTION}`, 507, 'resident'],
  [`delete ${EXEMPTION}`, 507, 'router'],
  [`put ${HOST}`, 507, 'hv-10', { bindings }],
  [`post ${HOST}/sightings`, 507, '', { seen }],
  [`post ${HOST}/guests`, 507, '', { refusals }],
  [`post ${HOST}/forced-starts`, 507, '', forced],
  [`put ${VM}`, 507, 'guest', declared('start')],
  [`patch ${VM}`, 507, 'resident', { hostname: 'other' }],
  [`delete ${VM}`, 507, 'resident'],
  [`post ${HOST}/replace`, 507, '?force=true'],
  [`post ${HOST}/declare-dead`, 507, '?force=true'],
  [`delete ${HOST}`, 507, 'hv-9'],
];
