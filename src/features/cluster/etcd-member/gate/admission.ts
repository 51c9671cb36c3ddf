import type { IncomingMessage } from 'node:http';
import { getFromPeer, type Peer, peersIn } from '../peer-port.ts';
import {
  CONFIRM_PATH,
  headersFor,
  hostOf,
  type GateIdentity,
  isOwnProof,
  isSameProof,
  MEMBER_HEADER,
} from './proof.ts';

/** How long a report is used, so that strangers cannot make us flood the other members. */
const REPORT_MS = 1000;
const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])(?::|$)/;

/** Decides which requests come from members. */
export class PeerAdmission {
  readonly #own: GateIdentity;
  readonly #initialMembers: readonly string[];
  readonly #unconfirmed: (member: string) => void;
  /** The proof that each member has last confirmed. */
  readonly #proofs = new Map<string, string>();
  readonly #reports = new Map<string, Promise<string[]>>();

  /**
   * @param initialMembers the hosts of the members in the cluster file
   * @param unconfirmed called for a request in the name of a member that does not confirm it
   */
  constructor(own: GateIdentity, initialMembers: readonly string[], unconfirmed: (member: string) => void) {
    this.#own = own;
    this.#initialMembers = initialMembers;
    this.#unconfirmed = unconfirmed;
  }

  /** @param etcd the peer URL of the node's own etcd @throws Error if that etcd does not list the members */
  async admits(request: IncomingMessage, etcd: string): Promise<boolean> {
    const { host: sender, proof } = claimedMemberOf(request);
    const { host } = this.#own;
    if (sender === host) return isOwnProof(this.#own, host, proof);

    const members = await this.#membersAt(etcd);
    const others = members.filter((member) => member !== host && !LOOPBACK.test(member));
    if (proof !== '' && (await this.#isMember(sender, others))) {
      if (await this.#confirms(sender, proof)) return true;
      this.#unconfirmed(sender);
    }

    // A member with a loopback address has no gate, and so no proof.
    const { remoteAddress, localAddress } = request.socket;
    const isLocal = remoteAddress !== undefined && remoteAddress === localAddress;
    return isLocal && members.some((member) => LOOPBACK.test(member));
  }

  /** An added member that restarts before it has caught up lists too few members, or none, and must still accept its leader. */
  async #membersAt(etcd: string): Promise<string[]> {
    const listed = hostsOf(await peersIn(await getFromPeer(`${etcd}/members`)));
    return listed.includes(this.#own.host) ? listed : [...listed, ...this.#initialMembers];
  }

  /** The others are asked too, because a member that has missed an addition must still accept the new member as its leader. */
  async #isMember(sender: string, others: readonly string[]): Promise<boolean> {
    if (others.includes(sender)) return true;

    // One report is enough, so members that are down delay nothing.
    const confirmations = others.map(async (member) => {
      if (!(await this.#reportOf(member)).includes(sender)) throw new Error('not listed');
      return true;
    });
    return Promise.any(confirmations).catch(() => false);
  }

  /** Asks the gate at a member's address whether the proof is its own. */
  async #confirms(member: string, proof: string): Promise<boolean> {
    const known = this.#proofs.get(member);
    if (known !== undefined && isSameProof(known, proof)) return true;

    const headers = { [MEMBER_HEADER]: `${this.#own.host} ${proof}` };
    const response = await getFromPeer(`http://${member}${CONFIRM_PATH}`, { headers }).catch(() => undefined);
    response?.destroy();
    if (response?.statusCode !== 204) return false;

    this.#proofs.set(member, proof);
    return true;
  }

  /** Returns the members that another member lists. */
  #reportOf(member: string): Promise<string[]> {
    const known = this.#reports.get(member);
    if (known) return known;

    const report = this.#ask(member);
    const expire = () => setTimeout(() => this.#reports.delete(member), REPORT_MS);
    void report.then(expire, expire);
    this.#reports.set(member, report);
    return report;
  }

  async #ask(member: string): Promise<string[]> {
    const response = await getFromPeer(`http://${member}/members`, { headers: headersFor(this.#own, member) });
    return hostsOf(await peersIn(response));
  }
}

/** Returns the member and the proof that a request names. Either may be empty, or made up. */
export function claimedMemberOf({ headers }: IncomingMessage): { host: string; proof: string } {
  const [host = '', proof = ''] = String(headers[MEMBER_HEADER] ?? '').split(' ');
  return { host, proof };
}

function hostsOf(peers: readonly Peer[]): string[] {
  return peers.flatMap(({ peerURLs }) => peerURLs.map(hostOf));
}
