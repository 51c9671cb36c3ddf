// Tells a guest that has stopped answering from one that is paused, reboots, or has never used its address.
import { guestPlaceKeyOf, type GuestPlace, type Silence } from '../host-state/guests.ts';
import type { Host } from '../host-state/table.ts';
import { brokenLink, type LinkFinding } from './finding.ts';
import { silenceRemedyOf } from './lease.ts';
import type { ChainsOptions } from './options.ts';
import type { WhySubject } from './subject.ts';

/** A guest may be silent for this long, as during a slow reboot. */
const MINUTES = 10;

export class Silences {
  readonly #options: ChainsOptions;
  /** A silence counts from this reading of the monotonic clock at the earliest, because its beginning is not stored. */
  readonly #startedAt: number;

  constructor(options: ChainsOptions) {
    this.#options = options;
    this.#startedAt = options.clock.elapsed();
  }

  /** The addresses at which the guests of a host have stopped answering. */
  on(host: Host): GuestPlace[] {
    const all = this.#options.hosts.guests.get(host.report.name)?.silences.values() ?? [];
    return [...all].filter((each) => this.#isFailure(host, each)).map(({ state }) => state);
  }

  /** Returns the finding that replaces that of the lease, if the guest has stopped answering. */
  linkOf(subject: WhySubject, lease: LinkFinding): LinkFinding | undefined {
    const { network, allocation, ip, host: name = '' } = subject;
    const { all, guests } = this.#options.hosts;
    const host = all.get(name);
    const silence = guests.get(name)?.silences.get(guestPlaceKeyOf({ vrf: network.vrf, ip }));
    if (!host || !silence || silence.state.mac !== allocation.attributes.mac) return undefined;
    if (lease.kind === 'other_lease' || !this.#isFailure(host, silence)) return undefined;
    const text = `The guest is running, but has not answered at ${ip} for over ${MINUTES} minutes, although it has used that address before`;
    return brokenLink(
      'unresponsive_guest',
      text,
      `Open its console to see whether it has booted. ${silenceRemedyOf(subject, silence.state)}`,
    );
  }

  #isFailure(host: Host, { state: { vrf, ip, mac }, since, wasUsed }: Silence): boolean {
    const { observed, now, clock } = this.#options;
    const silentMs = Math.min(now() - since, clock.elapsed() - this.#startedAt);
    if (silentMs < MINUTES * 60_000 || !seesPauses(host)) return false;
    return wasUsed || observed.sightedAt(vrf, ip).some(({ resource }) => resource.mac === mac);
  }
}

/** Whether an agent omits the silence of a paused guest. Proxmox's files do not show a pause. */
function seesPauses({ report: { inventory } }: Host): boolean {
  return inventory === undefined;
}
