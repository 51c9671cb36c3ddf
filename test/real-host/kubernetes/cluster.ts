import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { layBases } from '../../container/base.ts';
import { SOURCE } from '../../container/build.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { cached, isCached } from '../../support/programs/cache.ts';
import { previousRelease } from '../../support/programs/releases.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { missingDockerHost, startDocker } from '../docker/engine.ts';
import { makeLeanManifests } from '../docker/manifests.ts';
import { makeGuest } from '../docker/site.ts';
import { importBases } from '../docker/stand-ins.ts';
import { RealHost } from '../host.ts';
import { pushIppool, pushStandIns } from './images.ts';
import { nodeFiles, prepareNode, startNode } from './node.ts';

/** Only ends a command that hangs. Kubernetes waits up to five minutes before it restarts a container that keeps failing. */
const COMMAND_MS = 4 * LIMIT_MS;

/** For `skip`: why a cluster cannot be started, or false. */
export function missingCluster(): string | false {
  return missingDockerHost() || missingProgram(requireKubernetes);
}

function requireKubernetes(): void {
  if (isCached('real-host-kubernetes')) return;
  throw new Error('Kubernetes is missing. Run `npm run test:setup -- test/real-host/kubernetes` to install it.');
}

/** A Kubernetes cluster with all images, and a user's shell with kubectl, Helm, and a clone of the repository. */
export class Cluster {
  readonly #host: RealHost;
  readonly #folder: string;

  private constructor(host: RealHost, folder: string) {
    this.#host = host;
    this.#folder = folder;
  }

  static async make(): Promise<Cluster> {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-pods-'));
    const bases = await layBases(folder);
    const disk = join(folder, 'disk');
    mkdirSync(disk);
    const shared = {
      current: SOURCE,
      released: previousRelease(),
      bases: folder,
      npm: cached('npm-downloads'),
      manifests: makeLeanManifests(join(folder, 'manifests')),
      guest: makeGuest(join(folder, 'guest')),
      ...nodeFiles(),
    };
    const engine = { packages: cached('real-host-docker'), dataFolder: '/var/lib/docker', disk };
    const host = await RealHost.make(shared, 'hv1', engine);

    const cluster = new Cluster(host, folder);
    try {
      await prepareNode(host);
      await startDocker(host);
      await importBases(host, bases);
      await pushIppool(host);
      await pushStandIns(host);
      // Docker's firewall would drop the packets between pods.
      await host.run('systemctl stop docker.socket docker; iptables --policy FORWARD ACCEPT');
      await startNode(host);
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  async stop(): Promise<void> {
    await this.#host.stop();
    rmSync(this.#folder, { recursive: true });
  }

  /** Ends the pods of the current namespace, and changes to a new one that enforces the `restricted` Pod Security Standard. */
  async enter(namespace: string): Promise<void> {
    await this.run(
      'kubectl delete statefulset --all --cascade=orphan',
      'kubectl delete pod --all --now',
      `kubectl create namespace ${namespace}`,
      `kubectl label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted`,
      `kubectl config set-context --current --namespace=${namespace}`,
    );
  }

  /** Runs lines of shell in the clone. Each line must succeed, including every command of a pipe or of an `&&` list. */
  async run(...lines: readonly string[]): Promise<string> {
    try {
      return await this.#host.run(scriptOf(lines), COMMAND_MS);
    } catch (error) {
      throw new Error(`${(error as Error).message}\n${await this.#describePods()}`, { cause: error });
    }
  }

  /** Repeats lines of shell until they succeed. */
  until(...lines: readonly string[]): Promise<string> {
    return this.#host.until(scriptOf(lines), COMMAND_MS);
  }

  async #describePods(): Promise<string> {
    const logs = 'kubectl logs --selector app.kubernetes.io/name --all-containers --prefix --tail 5';
    return (await this.#host.attempt(`kubectl get pods; ${logs}`)).stdout;
  }
}

function scriptOf(lines: readonly string[]): string {
  // `set -e` ignores a failure before an &&.
  return ['set -o pipefail', 'cd ippool', ...lines.map((line) => `${line} || exit`)].join('\n');
}
