import { nodeFetch } from '../../client/node-fetch.ts';
import type { Config } from '../../config/config.ts';
import { memberResponds } from '../../features/cluster/etcd-member/bootstrap.ts';
import type { ThisProcess } from '../../base/process/process-identity.ts';
import type { ProcessProbe } from '../../features/cluster/members/cluster.ts';

/** Loopback and wildcard addresses. They cannot be used to probe another node, because they lead to this machine or nowhere. */
const LOCAL = /^(127\.|localhost$|0\.0\.0\.0$|\[::1?\]$)/;

/** Probes other nodes over the network. For a node on this machine, it first checks whether the process has ended. */
export function clusterProbe({ member: settings, timeLimits }: Config, { hasEnded }: ThisProcess): ProcessProbe {
  // A node may have a private CA. The probe sends no secret, and any response shows that the node is alive.
  const fetch = nodeFetch(undefined, { rejectUnauthorized: false });
  return {
    member: settings && ((address) => memberResponds(settings, address, timeLimits.probeMs)),
    node: async ({ url, process }) => {
      if (hasEnded(process)) return false;
      if (!URL.canParse(url) || LOCAL.test(new URL(url).hostname)) return true;
      const request = { method: 'HEAD', headers: {}, signal: AbortSignal.timeout(timeLimits.probeMs) };
      return fetch(new URL('/livez', url).href, request)
        .then((response) => response.text())
        .then(
          () => true,
          () => false,
        );
    },
  };
}
