import type { Config } from '../config/config.ts';
import { memberResponds } from '../etcd-member/bootstrap.ts';
import type { ThisProcess } from '../host/process-identity.ts';
import type { Probe } from '../service/cluster/cluster.ts';

/** Milliseconds in which a live process responds. */
const TIMEOUT_MS = 1000;
/** Addresses at which every machine reaches itself, or nobody. */
const LOCAL = /^(127\.|localhost$|0\.0\.0\.0$|\[::1?\]$)/;

/** Probes the other nodes over the network, and those of this machine by their process. */
export function clusterProbe({ member: settings }: Config, { hasEnded }: ThisProcess): Probe {
  return {
    member: settings && ((address) => memberResponds(settings, address, TIMEOUT_MS)),
    node: async ({ url, process }) => {
      if (hasEnded(process)) return false;
      if (!URL.canParse(url) || LOCAL.test(new URL(url).hostname)) return true;
      return fetch(new URL('/livez', url), { method: 'HEAD', signal: AbortSignal.timeout(TIMEOUT_MS) }).then(
        () => true,
        () => false,
      );
    },
  };
}
