import { sessionHeaders } from '../../../support/session.ts';
import { JOB_NAMES } from '../../../../src/features/ipam/reports/jobs.ts';
import type { Draw } from '../draw.ts';
import { secretOf } from '../node.ts';
import { api, type Operation, other } from './operation.ts';

const token = (draw: Draw) => draw.pick(['limited', 'of-tenant', 'spare']);
const tenant = (draw: Draw) => draw.pick(['acme', 'globex']);
const account = (draw: Draw) => draw.pick(['onprem:fake-1', 'onprem:lab']);
const webhook = async (draw: Draw) => ({ path: [(await draw.listed('/api/v1/webhooks'))?.id] });

export const ADMINISTRATION: readonly Operation[] = [
  api('POST /tokens', 3, (draw) => {
    const name = token(draw);
    const limits = name === 'of-tenant' ? { tenant: 'acme' } : { addresses: 1 + draw.below(4) };
    return { body: { name, role: 'operator', secret: secretOf(name), ...limits } };
  }),
  api('POST /tokens/{token}/rotate', 1, (draw) => ({
    path: [token(draw)],
    body: { grace_seconds: draw.pick([0, 60]) },
  })),
  api('DELETE /tokens/{token}', 1, (draw) => ({ path: [token(draw)] })),
  api('POST /hosts/{host}/join-secret', 1, (draw) => ({
    path: ['joining'],
    body: { networks: [draw.name()], urls: ['https://ippool.test'] },
  })),
  api('POST /hosts/{host}/join', 1, (draw) => ({
    path: ['joining'],
    body: { host_secret: secretOf('joining'), setup_secret: secretOf(`setup-${draw.below(2)}`) },
  })),
  api('DELETE /hosts/{host}/join-secret', 0.5, () => ({ path: ['joining'] })),
  api('POST /tenants', 2, (draw) => ({
    body: { name: tenant(draw), networks: [draw.network().id], addresses: 2 + draw.below(4) },
  })),
  api('DELETE /tenants/{tenant}', 1, (draw) => ({ path: [tenant(draw)] })),
  api('POST /accounts', 1, (draw) => ({ body: { key: account(draw), name: draw.pick(['One', 'Two']) } })),
  api('DELETE /accounts/{account}', 1, (draw) => ({ path: [account(draw)] })),
  api('POST /webhooks', 1, (draw) => ({
    body: { url: `${draw.world.receiver}/${draw.below(2)}`, types: ['network_removed', 'ip_adopted'] },
  })),
  api('POST /webhooks/{webhook}/test', 0.5, webhook),
  api('POST /webhooks/{webhook}/resend', 0.5, webhook),
  api('DELETE /webhooks/{webhook}', 1, webhook),
  api('POST /jobs/{job}/run', 2, (draw) => ({ path: [draw.pick(JOB_NAMES)], body: { dry_run: draw.chance(0.2) } })),
  api('POST /recommendations/{recommendation}/dismiss', 1, async (draw) => ({
    path: [(await draw.listed('/api/v1/recommendations'))?.id],
    body: { reason: 'known' },
  })),
  other('POST /login/token', 0.3, () => ({})),
  other('POST /logout', 1, async (draw) => {
    const session = (await draw.world.signIn?.('carol')) ?? secretOf('admin');
    return { headers: sessionHeaders(session) };
  }),
];

/** The member that they add and remove never starts, so it never gets a vote. Only etcd has members. */
export const MEMBERS: readonly Operation[] = [
  api('POST /cluster/nodes', 1, (draw) => ({ body: { node_id: 'spare', addr: draw.world.receiver } })),
  api('DELETE /cluster/nodes/{node}', 1, () => ({ path: ['spare'] })),
];
