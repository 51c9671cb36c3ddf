import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import type { Port, Rules, Use } from './rules.ts';
import { changeOf, parsePorts, parseUses, REMOVAL, replacementOf, SEEN, TABLE } from './ruleset.ts';

const TIMEOUT_MS = 10_000;
/** `nft flush table` keeps the sets, so the rules themselves are checked now and then. */
const POLLS_PER_CHECK = 5;
/** Linux limits one argument to 128 KiB. */
const MAX_ARGUMENT = 100_000;

/** What the filter needs of the kernel. */
export type Table = Pick<Nftables, 'readPorts' | 'write' | 'takeUses' | 'remove'>;

/** The agent's own table in nftables. Calls must not overlap. They throw an Error with the message of nft. */
export class Nftables {
  readonly #PATH: string;
  /** Undefined while the content of the table is unknown. */
  #written: Rules | undefined;
  /**
   * The set `news` has the ports that have sent something wrong, and a stamp for each change, which is not a valid name of a port. So one
   * short listing shows whether there is anything to read, and whether somebody has flushed the ruleset or loaded a saved one.
   */
  #stamp = '';
  #polls = 0;

  constructor(PATH = '/usr/bin:/bin') {
    this.#PATH = `${PATH}:/usr/sbin:/sbin`;
  }

  /** The ports that an earlier agent has left. It fails if there is no table. */
  async readPorts(): Promise<Port[]> {
    return parsePorts(await this.#run(`list map ${TABLE} ports`));
  }

  /** Asks the kernel whether it would accept the rules, and changes nothing. */
  async check(): Promise<void> {
    const zone = {
      id: 'trial',
      vrf: '',
      isEnforced: false,
      ranges: [],
      macs: new Set<string>(),
      runningIps: new Set<string>(),
    };
    await this.#run(replacementOf({ zones: new Map([[zone.id, zone]]), ports: new Map() }), '--check');
  }

  /** It is atomic, and runs nft only if something has changed. */
  async write(rules: Rules): Promise<void> {
    const change = this.#written && changeOf(this.#written, rules);
    this.#written = undefined;
    const replace = () => this.#change(replacementOf(rules));
    if (change === undefined) await replace();
    else if (change !== '') await this.#change(change).catch(replace);
    this.#written = rules;
  }

  /** The wrong uses since the last call. If the table was flushed or replaced, the next {@link write} repairs it. */
  async takeUses(): Promise<Use[]> {
    const list = (what: string) => this.#run(`list ${what}`).catch(() => '');
    const news: string[] = (await list(`set ${TABLE} news`)).match(/"\S+"/g) ?? [];
    const hasRules = ++this.#polls % POLLS_PER_CHECK !== 0 || (await list(`chain ${TABLE} guests`)).includes('@ports');
    if (!hasRules || !news.includes(this.#stamp)) this.#written = undefined;
    if (!this.#written || news.length === 1) return [];
    await this.#change(`delete element ${TABLE} news { ${news.join(', ')} }\n`);
    if (news.every((each) => each.startsWith('"/'))) return [];
    const uses: Use[] = [];
    // One run of nft lists only one set correctly.
    for (const [name, { kind }] of Object.entries(SEEN)) {
      const found = parseUses(await list(`set ${TABLE} ${name}`), kind);
      if (found.length > 0) await this.#run(`flush set ${TABLE} ${name}`);
      uses.push(...found);
    }
    return uses;
  }

  async remove(): Promise<void> {
    this.#written = undefined;
    await this.#run(REMOVAL);
  }

  async #change(script: string): Promise<void> {
    this.#stamp = `"/${randomUUID().slice(0, 8)}"`;
    await this.#run(`${script}add element ${TABLE} news { ${this.#stamp} }\n`);
  }

  #run(script: string, ...flags: readonly string[]): Promise<string> {
    const options = { env: { PATH: this.#PATH, LC_ALL: 'C' }, timeout: TIMEOUT_MS, maxBuffer: Infinity };
    // nft cannot read a script from the socket that Node uses as standard input, so a long one passes through a pipe.
    const isLong = script.length > MAX_ARGUMENT;
    const [program, args] = isLong
      ? ['sh', ['-c', 'cat | nft "$@" -f -', 'sh', ...flags]]
      : ['nft', [...flags, script]];
    return new Promise((resolve, reject) => {
      const child = execFile(program, args, options, (error, stdout, stderr) => {
        if (!error) resolve(stdout);
        else if (error.code === 'ENOENT') reject(new Error('nft is not installed'));
        else reject(new Error(`nft has failed: ${/\S.*/.exec(stderr)?.[0] ?? String(error.signal ?? error.code)}`));
      });
      // The callback reports a program that exits before it has read its input.
      child.stdin?.on('error', () => undefined).end(isLong ? script : undefined);
    });
  }
}
