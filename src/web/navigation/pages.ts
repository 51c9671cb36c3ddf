import type { Permission } from '../../core/access/permissions.ts';
import type { PaletteEntry } from '../palette/entries.ts';
import { linkTo, routeOf } from '../route.ts';
import type { ConsoleSession } from '../session.ts';
import type { IconName } from './icon.tsx';

export interface ConsolePage {
  /** The first segment of the page's URL. */
  readonly page: string;
  readonly title: string;
  readonly icon: IconName;
  /** The permission that a user needs to see the page. */
  readonly permission: Permission;
  /** Set if the page is about the whole site, so that the service refuses it to a limited user. */
  readonly isOfSite?: true;
  /** Whether the site uses the page's feature; true by default. The sidebar lists an unused page only while that page is shown. */
  readonly isInUse?: (session: ConsoleSession) => boolean;
}

interface Group {
  /** The heading of the group. The first group, with the everyday pages, has none. */
  readonly title?: string;
  /** Agents report drift too, and policies make proposals, so a site without clouds may see this group. */
  readonly titleWithoutClouds?: string;
  readonly pages: readonly ConsolePage[];
}

const hasClouds = ({ has_clouds }: ConsoleSession) => has_clouds === true;
/** Proposals can exist without any provider, because a policy can require approval for other requests. */
const hasProposals = (session: ConsoleSession) => hasClouds(session) || session.has_proposals === true;

export const GROUPS: readonly Group[] = [
  {
    pages: [
      { page: '', title: 'Overview', icon: 'tiles', permission: 'read' },
      { page: 'networks', title: 'Networks', icon: 'tree', permission: 'read' },
      { page: 'vms', title: 'VMs', icon: 'screen', permission: 'read' },
      { page: 'allocations', title: 'Allocations', icon: 'list', permission: 'read' },
      { page: 'hypervisors', title: 'Hypervisors', icon: 'server', permission: 'read', isOfSite: true },
    ],
  },
  {
    title: 'Capacity',
    pages: [
      { page: 'reports', title: 'Reports', icon: 'chart', permission: 'read' },
      { page: 'plans', title: 'Plans', icon: 'blocks', permission: 'read' },
    ],
  },
  {
    title: 'Clouds',
    titleWithoutClouds: 'Review',
    pages: [
      { page: 'discovery', title: 'Discovery', icon: 'cloud', permission: 'read', isOfSite: true, isInUse: hasClouds },
      { page: 'drift', title: 'Drift', icon: 'arrows', permission: 'read', isInUse: hasClouds },
      {
        page: 'proposals',
        title: 'Proposals',
        icon: 'check',
        permission: 'read',
        isOfSite: true,
        isInUse: hasProposals,
      },
    ],
  },
  {
    title: 'Administration',
    pages: [
      { page: 'import', title: 'Import', icon: 'upload', permission: 'operate' },
      { page: 'audit', title: 'Audit', icon: 'clock', permission: 'audit' },
      { page: 'access', title: 'Access', icon: 'lock', permission: 'admin' },
      { page: 'api', title: 'API', icon: 'code', permission: 'public' },
    ],
  },
];

type Can = (permission: Permission) => boolean;

/** Returns the pages that a user may open. */
export function pagesFor(can: Can, { is_limited }: ConsoleSession): ConsolePage[] {
  return GROUPS.flatMap(({ pages }) => pages).filter(
    ({ permission, isOfSite }) => can(permission) && !(isOfSite && is_limited),
  );
}

/** The actions that the command palette offers in addition to the pages. */
const ACTIONS = [
  ['Which network fills up first', 'forecast of when it is full', linkTo(''), 'read'],
  [
    'Find leaked addresses',
    'unused, stale, or possibly leaked',
    linkTo('allocations', undefined, { missing: 'true' }),
    'read',
  ],
  ['Check the records', 'health, findings', linkTo('reports', 'checks'), 'read'],
  ['Add a network', 'or a container', linkTo('networks', undefined, { add: '1' }), 'operate'],
  ['Allocate an address', 'add or record a device', linkTo('allocations', undefined, { add: '1' }), 'allocate'],
  ['Add a VM', 'with its hypervisor and MAC', linkTo('vms', undefined, { add: '1' }), 'allocate'],
  ['Restore a VM', 'that was deleted', linkTo('vms', undefined, { restore: '1' }), 'allocate'],
  ['Reserve a range', 'of addresses', linkTo('networks', undefined, { reserve: '1' }), 'operate'],
  ['Import a spreadsheet', 'CSV, Excel, NetBox, phpIPAM', linkTo('import'), 'operate'],
  ['New plan', 'find room for networks', linkTo('plans', 'new'), 'operate'],
  ['Add a provider', 'a cloud or a hypervisor', linkTo('discovery', undefined, { add: '1' }), 'admin'],
  ['Approve a proposal', 'those that wait', linkTo('proposals', undefined, { status: 'pending' }), 'approve'],
  ['Create a token', 'for a person or a program', linkTo('access', undefined, { add: '1' }), 'admin'],
] as const satisfies readonly (readonly [string, string, string, Permission])[];

/** The pages and actions of the palette. */
export function paletteEntriesFor(can: Can, session: ConsoleSession): PaletteEntry[] {
  const pages = pagesFor(can, session);
  const actions = ACTIONS.filter(
    ([, , href, permission]) => can(permission) && pages.some(({ page }) => page === routeOf(href).page),
  );
  return [
    ...pages.map(({ page, title }) => ({ kind: 'page', title, note: '', href: linkTo(page) }) as const),
    ...actions.map(([title, note, href]) => ({ kind: 'action', title, note, href }) as const),
  ];
}
