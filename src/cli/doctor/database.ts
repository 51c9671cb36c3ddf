import { reportedProblem } from '../../api/values/released-sentences.ts';
import type { Config } from '../../config/config.ts';
import { PoolError } from '../../base/errors.ts';
import { SPACE_ADVICE } from '../../features/cluster/etcd-member/space-watch.ts';
import { sizeText } from '../output/size.ts';
import { type Diagnosis, ok, problem, warning } from './diagnosis.ts';

/** The fraction of etcd's quota above which doctor warns. The service uses the same threshold; see features/cluster/membership.ts. */
const NEARLY_FULL = 0.8;
/** The tolerated clock difference in milliseconds. The nodes use the same tolerance; see features/cluster/log/skew.ts. */
const CLOCK_MS = 15_000;

/** Checks the members of the database, the nodes that use it, and their clocks. @param now returns milliseconds since 1970 */
export async function checkDatabase(config: Config, now: () => number): Promise<Diagnosis[]> {
  const { withMembership } = await import('../../server/wiring/offline.ts');
  const about = config.postgres === undefined ? 'etcd' : 'PostgreSQL';
  try {
    return await withMembership(config, async (membership) => {
      const { members } = await membership.cluster();
      const findings = members.map(({ address, isLearner, state }): Diagnosis => {
        if (!state) return problem(about, `${address} does not respond`, 'start it, or repair the network to it');
        const { leader, alarms, bytes, quota, version } = state;
        const size = sizeText(bytes);
        if (leader === undefined) {
          return problem(about, `${address} has no leader`, 'start more members: a majority must be running');
        }
        if (alarms.length > 0) return problem(about, `${address} has the alarm ${alarms.join(', ')}`, SPACE_ADVICE);
        if (quota !== undefined && bytes > NEARLY_FULL * quota) {
          return warning(about, `${address} has ${size} of ${sizeText(quota)}`, `defragment it; ${SPACE_ADVICE}`);
        }
        return ok(about, `${address}, version ${version}, ${size}${isLearner ? ', catching up' : ''}`);
      });

      // A member that is cut off still lists the nodes and their clocks as they were at that time.
      if (members.some(({ state }) => state && state.leader === undefined)) return findings;

      const nodes = await membership.nodes();
      const own = config.member && String(config.member.file.node_id);
      const late = nodes.filter(({ node, clock }) => node !== own && Math.abs(clock - now()) > CLOCK_MS);
      const clocks = late.map(({ node, clock }) => {
        const seconds = Math.round((clock - now()) / 1000);
        return warning(
          'Nodes',
          `the clock of ${node} differs by ${seconds} s from this one`,
          'correct the clock that is wrong',
        );
      });

      const names = nodes.map(({ node }) => node).join(', ');
      return [...findings, ok('Nodes', nodes.length === 0 ? 'none runs' : names), ...clocks];
    });
  } catch (error) {
    if (error instanceof PoolError && error.code === 'member_ended') {
      const { cause, remedy = 'see its log' } = reportedProblem(error.message);
      return [problem(about, cause, remedy)];
    }
    return [
      problem(
        about,
        (error as Error).message,
        `start it, or correct --${config.postgres === undefined ? 'etcd' : 'postgres'}`,
      ),
    ];
  }
}
