import type { JoinSecret } from '../../../api/joining/join-secret.ts';
import type { OtherHosts } from '../../../api/schemas/joining.ts';
import { ApiError, Client, type Network } from '../../../client/client.ts';
import { type ClientTls, nodeFetch } from '../../../client/node-fetch.ts';
import { packageVersion } from '../../../base/process/version.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { findNetwork, withCurrentCidrs } from '../networks.ts';
import { bindingLabelOf, type SetupSegment } from '../record.ts';
import { setupRefusal, type SetupStep } from '../steps.ts';
import { locate, type ServiceLocation } from './locate.ts';
import { isAccepted, MachineKey } from './machine-key.ts';

const TIMEOUT_MS = 30_000;

interface ThisHost {
  readonly tls: ClientTls;
  /** The identifiers of this machine's hardware, from `readMachine`. */
  readonly machine: readonly string[];
  readonly keyPath: string;
  /** Whether the agent's settings file exists. */
  readonly isSetUp: boolean;
  /** The agent's current token. */
  readonly storedSecret: string | undefined;
  readonly isDryRun: boolean;
}

/**
 * The new host's side of joining; see core/access/decide-join.ts.
 *
 * A claim sends two new secrets: one for the host's token, and one that replaces the join secret. Both are derived from a random key
 * on this machine, which the claiming step saves first. So this machine, and no other, can repeat a failed setup, even if a response
 * was lost.
 */
export class HostJoin {
  readonly host: string;
  readonly location: ServiceLocation;
  readonly #thisHost: ThisHost;
  readonly #key: MachineKey;
  /** The secret that is valid at each stage. */
  readonly #secrets: Readonly<Record<'created' | 'claimed' | 'finished', string>>;
  #stage: 'created' | 'claimed' | 'finished' = 'created';
  #others: OtherHosts['hosts'] = [];

  private constructor({ host, token }: JoinSecret, location: ServiceLocation, thisHost: ThisHost) {
    this.host = host;
    this.location = location;
    this.#thisHost = thisHost;
    this.#key = new MachineKey(thisHost.keyPath, thisHost.machine);
    const derive = (purpose: string) => this.#key.derive(purpose, token);
    this.#secrets = { created: token, claimed: derive('setup'), finished: derive('host') };
  }

  /** Checks the service, and then the secret. @throws PoolError, ApiError, Unreachable */
  static async open(secret: JoinSecret, thisHost: ThisHost): Promise<HostJoin> {
    const join = new HostJoin(secret, await locate(secret, thisHost.tls), thisHost);
    await join.#findStage();
    if (!join.isFinished) join.#others = await join.#askAboutOthers();
    return join;
  }

  /** The secret for the requests of setup. It changes when the steps run. */
  get token(): string {
    return this.#secrets[this.#stage];
  }

  /** The secret for the agent. */
  get hostSecret(): string {
    return this.#secrets.finished;
  }

  get tls(): ClientTls {
    return { ...this.#thisHost.tls, ca: this.location.ca };
  }

  /** The settings of the other hosts that serve the join secret's networks. */
  get others(): OtherHosts['hosts'] {
    return this.#others;
  }

  get isFinished(): boolean {
    return this.#stage === 'finished';
  }

  /** Whether {@link firstSteps} will revoke a token that the agent still uses. */
  async endsStoredToken(): Promise<boolean> {
    const { storedSecret = '' } = this.#thisHost;
    return this.#stage === 'created' && /^[!-~]+$/.test(storedSecret) && this.#isValid(storedSecret);
  }

  /** Returns the step that claims the join secret. It must run before the steps of the segments, which must then be planned again. */
  firstSteps(): SetupStep[] {
    const run = async () => {
      this.#key.save();
      await this.#claim({ dryRun: false });
      this.#stage = 'claimed';
    };
    return this.#stage === 'created' ? [{ text: `Join ${this.location.server} as ${this.host}`, run }] : [];
  }

  lastSteps(): SetupStep[] {
    const run = () => this.#clientWith(this.#secrets.claimed).hosts.revokeJoinSecret(this.host);
    return this.isFinished ? [] : [{ text: 'Revoke the join secret', run }];
  }

  /**
   * Refuses a segment with a network that the join secret does not cover, because the host's token gets exactly the secret's networks.
   *
   * @param covered the networks of the secret
   *
   * @throws PoolError
   */
  requireNetworks(segment: SetupSegment, covered: readonly Network[]): void {
    const { networks, vrf } = withCurrentCidrs(segment, covered);
    const missing = networks.find(({ cidr }) => !findNetwork(covered, cidr, vrf));
    if (!missing) return;
    const subject = `${titleOf({ ...missing, vrf })}, which ${bindingLabelOf(segment)} needs`;
    const advice = `Check --bridge and --vrf. If that network does not exist, an admin can run: ${creationOf({ ...missing, vrf })}. Then`;
    throw this.uncoveredError(subject, covered, advice);
  }

  uncoveredError(subject: string, covered: readonly Network[], advice = 'Check --bridge and --vrf, or'): Error {
    return setupRefusal(
      `The join secret is for ${covered.map(titleOf).join(' and ') || 'a deleted network'}, not for ${subject}. ` +
        `${advice} get a secret for all networks of this host: ippool host add ${shellWord(this.host)} --network NETWORK,…`,
    );
  }

  async #findStage(): Promise<void> {
    const { isDryRun, storedSecret } = this.#thisHost;
    try {
      await this.#claim({ dryRun: true });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.code === 'host_conflict' && !isDryRun) {
        // Repeat the claim without a dry run, because only then does the service record this machine for `host replace`. This claim also
        // fails, unless `host replace` has just been run.
        await this.#claim({ dryRun: false });
        this.#key.save();
      } else if (error.code !== 'unauthorized') {
        throw error;
      }
      if (await this.#isValid(this.#secrets.claimed)) this.#stage = 'claimed';
      else if (storedSecret === this.hostSecret && (await this.#isValid(storedSecret))) this.#stage = 'finished';
      else throw error;
    }
  }

  async #askAboutOthers(): Promise<OtherHosts['hosts']> {
    return (await this.#clientWith(this.token).hosts.othersOf(this.host)).hosts;
  }

  #claim(options: { readonly dryRun: boolean }): Promise<void> {
    const { machine, isSetUp } = this.#thisHost;
    const { created, claimed, finished } = this.#secrets;
    const hosts = this.#clientWith(created).hosts.as({ version: packageVersion(), machine });
    return hosts.join(this.host, { host_secret: finished, setup_secret: claimed, is_set_up: isSetUp }, options);
  }

  #isValid(secret: string): Promise<boolean> {
    return isAccepted(this.#clientWith(secret));
  }

  #clientWith(token: string): Client {
    const { server } = this.location;
    return new Client({ server, token, fetch: nodeFetch(undefined, this.tls), timeout: TIMEOUT_MS });
  }
}

/**
 * Returns the command that creates a network. It includes the ranges, because guests with a static configuration may use other addresses.
 */
function creationOf({ cidr, vrf, gateway, ranges, domain, dns_servers }: SetupSegment['networks'][number]): string {
  const values = { vrf, gateway, range: ranges?.join(), domain, 'dns-servers': dns_servers?.join() };
  const flags = Object.entries(values).flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
  return ['ippool', 'network', 'add', cidr, ...flags].map(shellWord).join(' ');
}

function titleOf({ cidr, vrf }: Pick<Network, 'cidr' | 'vrf'>): string {
  return vrf === DEFAULT_VRF ? cidr : `${cidr} in the VRF ${vrf}`;
}
