import type { Client, DnsZone } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { plural } from '../../base/plural.ts';
import { reportedProblem } from '../../api/values/released-sentences.ts';
import { type Diagnosis, ok, problem, unknown, warning } from './diagnosis.ts';

const ABOUT = 'DNS';
/** The lag from which doctor warns. A healthy zone lags by less than a second, except while it catches up. */
const SLOW_SECONDS = 30;

/** @param isConfigured whether the settings that doctor has read name a DNS server */
export async function checkSiteDns(client: Client, isConfigured: boolean): Promise<Diagnosis[]> {
  try {
    const { server, active, zones } = await client.dns();
    if (server === null) {
      return isConfigured
        ? [warning(ABOUT, 'the service runs without --dns-server', 'restart it: systemctl restart ippool')]
        : [];
    }
    if (active) return zones.flatMap(diagnose);
    const remedy = 'in a cluster, ask the node that has run longest with --server URL';
    return [unknown(ABOUT, `this node does not update ${server}: it is not the leader, or cannot write`, remedy)];
  } catch (error) {
    const needsToken = error instanceof ApiError && (error.status === 401 || error.status === 403);
    // Other errors are ignored, because the check of the service reports them.
    return isConfigured && needsToken
      ? [unknown(ABOUT, 'checking it requires an admin token', 'set IPPOOL_TOKEN')]
      : [];
  }
}

function diagnose({ zone, names, lag_seconds, error, failed_names, problems }: DnsZone): Diagnosis[] {
  const lag = `${zone} is ${Math.round(lag_seconds)} s behind`;
  if (error !== null) return [problem(ABOUT, ...causeAndRemedy(`${lag}: ${error}`))];
  const found = problems.map((text) => warning(ABOUT, ...causeAndRemedy(text)));
  const more = failed_names - problems.length;
  if (more > 0) found.push(warning(ABOUT, `${zone} has ${plural(more, 'more failed name')}`, 'fix those above first'));
  if (lag_seconds >= SLOW_SECONDS) return [warning(ABOUT, lag, 'check the load of the DNS server'), ...found];
  if (names === 0) {
    const remedy =
      'give a network a DNS domain (ippool network update NETWORK --domain DOMAIN), and its VMs host names';
    return [unknown(ABOUT, `${zone} accepts updates, but the pool has no name for it`, remedy), ...found];
  }
  return [ok(ABOUT, `${zone}: ${plural(names, 'name')}, ${Math.round(lag_seconds)} s behind`), ...found];
}

function causeAndRemedy(text: string): [string, string] {
  const { cause, remedy = 'see the log of the service' } = reportedProblem(text);
  return [cause, remedy.replace(/^\w/, (letter) => letter.toLowerCase())];
}
