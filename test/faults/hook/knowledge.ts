/*
 * What ippool can know about a loss, worked out from the site's own record of who has called when. It reads no note, and none of ippool's
 * state. A shared address is excused only if nothing could have shown the loss, or the guest's host.
 */

/** The site at one moment. */
interface Moment {
  /** How many times a VM has got an address that it did not have. */
  readonly grants: number;
  /** The hosts that have started a VM. */
  readonly hosts: ReadonlySet<string>;
}

export type Excuse = 'the notes were too old to prove the loss' | 'the host is newer than the data and the notes';

export class Knowledge {
  #now: Moment = { grants: 0, hosts: new Set() };
  /** When each host has got its latest note. */
  readonly #notes = new Map<string, Moment>();
  /** Undefined before the loss. `copy` is undefined after a lost volume. */
  #loss: { readonly copy: Moment | undefined; isNoticed: boolean; readonly known: Set<string> } | undefined;

  get now(): Moment {
    return this.#now;
  }

  get isNoticed(): boolean {
    return this.#loss?.isNoticed === true;
  }

  noteStart(host: string, isNewAddress: boolean): void {
    const { grants, hosts } = this.#now;
    this.#now = { grants: grants + Number(isNewAddress), hosts: new Set([...hosts, host]) };
  }

  /** Records a call after which the host has a fresh note. */
  giveNote(host: string): void {
    if (!this.#loss) this.#notes.set(host, this.#now);
  }

  lose(copy: Moment | undefined, isRestore: boolean): void {
    this.#loss = { copy, isNoticed: isRestore, known: new Set(copy?.hosts) };
  }

  /** Records a call with which a host shows its note. Returns whether the note was too old, or undefined if it has none from before the loss. */
  showNote(host: string): boolean | undefined {
    const note = this.#notes.get(host);
    if (!this.#loss || !note) return undefined;
    this.#notes.delete(host);

    const isTooOld = note.grants <= (this.#loss.copy?.grants ?? -1);
    if (isTooOld) return true;
    this.#loss.isNoticed = true;
    for (const each of note.hosts) this.#loss.known.add(each);
    return false;
  }

  /** Returns why a guest on this host may have lost its address to another VM, or undefined if that is a fault. */
  excuseFor(host: string): Excuse | undefined {
    if (!this.#loss) return undefined;
    if (!this.#loss.isNoticed) return 'the notes were too old to prove the loss';
    return this.#loss.known.has(host) ? undefined : 'the host is newer than the data and the notes';
  }
}
