import { randomUUID } from 'node:crypto';
import { type Nft, nftIn, removalOf } from '../../../../base/linux/nft.ts';
import type { FilteredPort, PortUse, Rules } from './rules.ts';
import { parsePorts, parseUses, replacementOf, rulesetChangeOf, SEEN, TABLE } from './ruleset.ts';

/** The rules are checked once in this many polls. Checking the sets is not enough, because `nft flush table` removes only the rules. */
const POLLS_PER_CHECK = 5;

/** The operations on the kernel's table that the filter needs. */
export type FilterTable = Pick<Nftables, 'readPorts' | 'write' | 'takeUses' | 'remove'>;

/** The agent's own table in nftables. Calls must not overlap. They throw an Error with the message of nft. */
export class Nftables {
  readonly #run: Nft;
  /** The rules that were last written, or undefined while the content of the table is unknown. */
  #written: Rules | undefined;
  /**
   * A random marker that the last change has added to the nftables set `news`. It is not a valid port name. The kernel adds each port that
   * violates a rule to the same set. One short listing therefore shows whether there are violations to read and, if the marker is missing,
   * that somebody has flushed the ruleset or loaded a saved one.
   */
  #stamp = '';
  #polls = 0;

  constructor(PATH?: string) {
    this.#run = nftIn(PATH);
  }

  /** Reads the ports that an earlier run of the agent has left in the table. It throws if there is no table. */
  async readPorts(): Promise<FilteredPort[]> {
    return parsePorts(await this.#run(`list map ${TABLE} ports`));
  }

  /** Asks the kernel whether it would accept the rules, and changes nothing. */
  async check(): Promise<void> {
    const zone = {
      id: 'trial',
      vrf: '',
      isEnforced: false,
      ranges: [],
      routerIps: new Set<string>(),
      routerMacs: new Set<string>(),
      macs: new Set<string>(),
      liveMacs: new Set<string>(),
      runningIps: new Set<string>(),
    };
    await this.#run(replacementOf({ zones: new Map([[zone.id, zone]]), ports: new Map() }), '--check');
  }

  /** Writes the rules atomically. It runs nft only if something has changed. */
  async write(rules: Rules): Promise<void> {
    const change = this.#written && rulesetChangeOf(this.#written, rules);
    this.#written = undefined;
    const replace = () => this.#change(replacementOf(rules));
    if (change === undefined) await replace();
    else if (change !== '') await this.#change(change).catch(replace);
    this.#written = rules;
  }

  /** Returns the violations since the last call. If the table was flushed or replaced, the next {@link write} repairs it. */
  async takeUses(): Promise<PortUse[]> {
    const list = (what: string) => this.#run(`list ${what}`).catch(() => '');
    const news: string[] = (await list(`set ${TABLE} news`)).match(/"\S+"/g) ?? [];
    const hasRules = ++this.#polls % POLLS_PER_CHECK !== 0 || (await list(`chain ${TABLE} guests`)).includes('@ports');
    if (!hasRules || !news.includes(this.#stamp)) this.#written = undefined;
    if (!this.#written || news.length === 1) return [];
    await this.#change(`delete element ${TABLE} news { ${news.join(', ')} }\n`);
    if (news.every((each) => each.startsWith('"/'))) return [];
    const uses: PortUse[] = [];
    // Run nft once for each set, because it lists only one set correctly in a single run.
    for (const [name, { kind }] of Object.entries(SEEN)) {
      const found = parseUses(await list(`set ${TABLE} ${name}`), kind);
      if (found.length > 0) await this.#run(`flush set ${TABLE} ${name}`);
      uses.push(...found);
    }
    return uses;
  }

  async remove(): Promise<void> {
    this.#written = undefined;
    await this.#run(removalOf(TABLE));
  }

  async #change(script: string): Promise<void> {
    this.#stamp = `"/${randomUUID().slice(0, 8)}"`;
    await this.#run(`${script}add element ${TABLE} news { ${this.#stamp} }\n`);
  }
}
