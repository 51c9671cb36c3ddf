import { ALL_ROLES, type Role } from '../../src/core/access/roles.ts';
import { ENDPOINTS } from './api-areas.ts';
import { code, codeList, page, shell, table } from './markdown.ts';
import { isForOwnTokens, rolesOf } from './permissions.ts';

const PURPOSES: Readonly<Record<Role, string>> = {
  viewer: 'Read networks, allocations, reports, and metrics.',
  approver:
    'Read as a viewer, and approve or reject proposals. Only for [people who sign in](../operate/oidc.md), not for tokens.',
  auditor: 'Read the history, the audit log, and events.',
  allocator: 'Read as a viewer, and allocate, renew, and release addresses. Use it for hooks.',
  operator: 'Act as an allocator and an auditor, and change networks, reservations, and plans.',
  admin: 'Do everything, including managing tokens, tenants, providers, webhooks, and nodes.',
  backup: 'Download a [backup](../operate/backup.md), and nothing else. Only for tokens, not for people.',
};

export function rolesPage(): string {
  const open = ENDPOINTS.filter((endpoint) => !rolesOf(endpoint)).map(({ id }) => id);
  const guarded = ENDPOINTS.filter((endpoint) => rolesOf(endpoint));
  return page(
    'Roles',
    'Every [token](../operate/security.md) has one role:',
    shell(['ippool token create hv-7 --role allocator --own']),
    table(
      ['role', 'may'],
      ALL_ROLES.map((role) => [code(role), PURPOSES[role]]),
    ),
    '## Calls',
    `The [API reference](api.md) lists the roles of each call. These calls need no token: ${codeList(open)}.`,
    '## Calls of a token with `--own`',
    'A token with `--own` may make only those calls of its role that are also listed here. The role `allocator` is then enough to reconcile the VMs of its host.',
    codeList(guarded.filter(isForOwnTokens).map(({ id }) => id)),
  );
}
