import { rmSync } from 'node:fs';
import type { NodeSecret } from '../../../../api/joining/join-secret.ts';
import { ApiError, Client, type ClusterStatus } from '../../../../client/client.ts';
import { nodeFetch } from '../../../../client/node-fetch.ts';
import { unsealKey } from '../../../../base/process/sealed-key.ts';
import { readTextIfExists, writeSetupFile } from '../../files.ts';
import { locate } from '../../join/locate.ts';
import { isAccepted, MachineKey } from '../../join/machine-key.ts';
import { setupRefusal, type SetupStep } from '../../steps.ts';
import { ENDPOINT_TIMEOUT_MS } from '../endpoint.ts';

const UNREACHABLE = 'Check that the node which made the secret runs, and that its port is open';

interface ThisMachine {
  /** The identifiers of this machine's hardware, from `readMachine`. */
  readonly machine: readonly string[];
  readonly keyPath: string;
  /** Keeps the CA's key, still encrypted, from the claim until the end of the setup. */
  readonly sealedPath: string;
}

/**
 * The new node's side of an invitation; see core/access/decide-invitation.ts. The secret of the node's admin token is derived from a key on
 * this machine, so only this machine can repeat a failed setup.
 */
export class Invitation {
  readonly name: string;
  /** The URL of the node that has made the invitation. */
  readonly server: string;
  /** The CA's certificate. */
  readonly ca: string;
  readonly adminSecret: string;
  readonly #secret: NodeSecret;
  readonly #key: MachineKey;
  readonly #sealedPath: string;
  #isClaimed = false;

  private constructor(secret: NodeSecret, server: string, ca: string, { machine, keyPath, sealedPath }: ThisMachine) {
    this.name = secret.host;
    this.server = server;
    this.ca = ca;
    this.#secret = secret;
    this.#key = new MachineKey(keyPath, machine);
    this.#sealedPath = sealedPath;
    this.adminSecret = this.#key.derive('node', secret.token);
  }

  /** Checks the service, and then the secret. It changes nothing. @throws PoolError, ApiError, Unreachable */
  static async open(secret: NodeSecret, thisMachine: ThisMachine): Promise<Invitation> {
    const { server, ca = '' } = await locate(secret, {}, UNREACHABLE);
    const invitation = new Invitation(secret, server, ca, thisMachine);
    try {
      await invitation.#claim({ dryRun: true });
    } catch (error) {
      const isUsed = error instanceof ApiError && error.code === 'unauthorized';
      if (!isUsed || !(await isAccepted(invitation.#clientWith(invitation.adminSecret)))) throw error;
      invitation.#isClaimed = true;
    }
    return invitation;
  }

  get isClaimed(): boolean {
    return this.#isClaimed;
  }

  /** A client of the inviting node. Before the claim, it can only read the cluster's status. */
  get client(): Client {
    return this.#clientWith(this.#isClaimed ? this.adminSecret : this.#secret.token);
  }

  status(): Promise<ClusterStatus> {
    return this.client.cluster.status();
  }

  claimSteps(): SetupStep[] {
    const run = async () => {
      this.#key.save();
      const claimed = await this.#claim({ dryRun: false });
      writeSetupFile(this.#sealedPath, claimed?.sealed_key ?? '', 0o600);
      this.#isClaimed = true;
    };
    const text = `Get the CA's key and the admin token node:${this.name} from ${this.server}`;
    return this.#isClaimed ? [] : [{ text, run }];
  }

  /** Returns the CA's key in PEM format, after the claim. @throws PoolError */
  authorityKey(): string {
    const key = unsealKey(readTextIfExists(this.#sealedPath) ?? '', this.#secret.password);
    if (key !== undefined) return key;
    throw setupRefusal(
      `The join secret has been used, and this machine cannot decrypt the CA's key with it. Get a new one from: ippool cluster invite ${this.name}`,
    );
  }

  removeSealedKey(): void {
    rmSync(this.#sealedPath, { force: true });
  }

  #claim(options: { readonly dryRun: boolean }) {
    return this.#clientWith(this.#secret.token).cluster.claimInvitation(this.name, this.adminSecret, options);
  }

  #clientWith(token: string): Client {
    const fetch = nodeFetch(undefined, { ca: this.ca });
    return new Client({ server: this.server, token, fetch, timeout: ENDPOINT_TIMEOUT_MS });
  }
}
