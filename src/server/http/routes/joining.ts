import { formatJoinSecret } from '../../../api/joining/join-secret.ts';
import type { JOIN_OPERATIONS } from '../../../api/operations/joining.ts';
import type { NewJoinSecret, OtherHosts } from '../../../api/schemas/joining.ts';
import type { Joins } from '../../../features/hypervisors/hosts/joins.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { addWarnings } from '../warning.ts';
import { abbreviateNames } from '../../../base/abbreviate.ts';
import { bestUrls, type Directions, nodesFor, trustFor } from '../join-directions.ts';
import { agentOf } from '../requests/agent-headers.ts';
import { respondEmpty, respondJson } from '../respond.ts';
import { newIdKey, newSecret, secretDigestOf } from '../../../base/process/secret.ts';

/** The handlers with which a host joins. */
export function joinHandlers(joins: Joins, directions: Directions): Handlers<typeof JOIN_OPERATIONS> {
  return {
    'POST /api/v1/hosts/{host}/join-secret': async (ctx, { params: { host }, body }) => {
      const candidates = await nodesFor(ctx, directions, body.urls);
      const trust = trustFor(directions, body.ca);
      const secret = newSecret();
      const request = { networks: body.networks, digest: secretDigestOf(secret), id_key: newIdKey() };
      const { token, networks, served } = await joins.add(scopeOf(ctx), host, request);

      // Joining replaces the host's token.
      const lost = served.filter((network) => !networks.includes(network)).map(({ cidrText }) => cidrText);
      if (lost.length > 0) {
        const problem = `If ${host} joins with this secret, it loses its access to ${abbreviateNames(lost)}, because the new list replaces the old one`;
        addWarnings(ctx, `${problem}. To keep that access, ask for another secret that lists all networks`);
      }

      const nodes = candidates.map((urls) => bestUrls(urls, networks));
      respondJson(ctx, 201, {
        host,
        secret: formatJoinSecret({ host, token: secret, nodes, ...trust }),
        token: token.name,
        expires_at: new Date(token.expires_at ?? 0).toISOString(),
        networks: networks.map(({ id, cidrText, vrf }) => ({ id, cidr: cidrText, vrf })),
        urls: nodes.flat(),
        fingerprint: trust.fingerprint ?? null,
      } satisfies NewJoinSecret);
    },

    'DELETE /api/v1/hosts/{host}/join-secret': async (ctx, { params }) => {
      await joins.revoke(scopeOf(ctx), params.host);
      respondEmpty(ctx);
    },

    'GET /api/v1/hosts/{host}/join': async (ctx, { params }) => {
      const others = await joins.otherHosts(scopeOf(ctx), params.host);
      const hosts = others.map(({ host, network, ...settings }) => ({ host, network_id: network, settings }));
      respondJson(ctx, 200, { hosts } satisfies OtherHosts);
    },

    'POST /api/v1/hosts/{host}/join': async (ctx, { params, query, body }) => {
      const candidate = {
        ...agentOf(ctx, params.host),
        isSetUp: body.is_set_up ?? false,
        hostDigest: secretDigestOf(body.host_secret),
        setupDigest: secretDigestOf(body.setup_secret),
        id_key: newIdKey(),
      };
      await (query.dry_run ? joins.check(scopeOf(ctx), candidate) : joins.claim(scopeOf(ctx), candidate));
      respondEmpty(ctx);
    },
  };
}
