// A site with --wait-for and timers on a healthy day. It must be quiet, unless its operator has slipped.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { MINUTE_MS } from '../../../src/base/time-units.ts';
import { ippool } from '../../cli/in-process.ts';
import { type Env, HOOK } from '../../config-files/hook-run.ts';
import { Random } from '../random.ts';
import { Service } from './service.ts';
import { type ReleaseMode, Site } from './site.ts';

const MACHINE = fileURLToPath(new URL('machine.sh', import.meta.url));
const MODES: readonly ReleaseMode[] = ['stop', 'destroy', 'never'];
const HOSTS = ['hv1', 'hv2', 'hv3'];
const OWN_FOLDER = '/run/own';

/** A mistake on one host. */
interface Slip {
  /** The variables of the timer, and of all calls. Both otherwise use the default folder. */
  readonly timer?: Env;
  readonly calls?: Env;
  readonly hasNoTimer?: boolean;
  readonly isUnnamed?: boolean;
  /** What the timer or `status --check` must say. Without it, the slip must be harmless. */
  readonly tells?: RegExp;
}

export const SLIPS: Record<string, Slip> = {
  'only the timer sets a folder': {
    timer: { IPPOOL_RUN_DIR: OWN_FOLDER },
    tells: /nothing was offered.*set IPPOOL_RUN_DIR to \/run\/ippool-vm-hook\./s,
  },
  'the timer has an unexpanded $HOME': {
    calls: { IPPOOL_RUN_DIR: OWN_FOLDER },
    timer: { IPPOOL_RUN_DIR: '$HOME/.ippool-hook' },
    tells: /nothing was offered.*write the full path/,
  },
  'the timer lacks the folder of the starts': {
    calls: { IPPOOL_RUN_DIR: OWN_FOLDER },
    timer: { IPPOOL_RUN_DIR: '' },
    tells:
      /host_unprepared: hv4 has started \S+ with the folder \/run\/own, but its timer reads \/run\/ippool-vm-hook,/,
  },
  'a host is not named': { isUnnamed: true, tells: /host_unprepared: hv4 is not in --wait-for/ },
  'a host has no timer': { hasNoTimer: true, tells: /host_unprepared: hv4 .* no complete offer/ },
  'a machine is renamed while its guests run': {},
};

/** The steps of one seed. Any three consecutive seeds cover each release mode. */
export class PreparedRun {
  readonly site: Site;
  readonly #service = new Service({ cidr: '10.0.1.0/24', strategy: 'lowest' });
  readonly #random: Random;
  readonly #timers = new Set<string>();
  readonly #named: string[] = [];
  #slip: Slip = {};
  #domain = '';

  constructor(seed: number) {
    this.#random = new Random(seed);
    this.site = new Site(this.#service, MODES[seed % MODES.length], () => undefined);
    this.site.steps.push(`IPPOOL_RELEASE=${this.site.mode}`);
    this.site.launch = (host, verb, folder) => ({ wrapper: MACHINE, env: this.#variablesOf(host, verb, folder) });
  }

  async run(steps: (run: PreparedRun) => Promise<void>): Promise<void> {
    await this.#service.open();
    try {
      await steps(this);
    } finally {
      this.#service.close();
      this.site.close();
    }
  }

  #variablesOf(host: string, verb: string, folder: string): Env {
    const machine = { HOOK, MACHINE: folder, MACHINE_NAME: host + this.#domain };
    const usual = { ...machine, IPPOOL_HOST: '', IPPOOL_HYPERVISOR: host, IPPOOL_RUN_DIR: '' };
    const isTimer = verb === 'offer';
    if (host === 'hv4') return { ...usual, ...this.#slip.calls, ...(isTimer && this.#slip.timer) };

    // The timer of hv3 reads the same folder on the other side of the bind mount.
    const hasOtherPath = host === 'hv3' && isTimer;
    return hasOtherPath ? { ...usual, IPPOOL_RUN_DIR: `${folder}/run/ippool-vm-hook` } : usual;
  }

  /** Takes ordinary steps, during which nothing may raise an alarm. */
  async work(steps: number): Promise<void> {
    // hv0 never has a VM.
    for (const host of ['hv0', ...HOSTS]) this.#timers.add(host);
    await this.#name(...this.#timers);

    for (let step = 1; step <= steps; step++) {
      await this.#step();
      if (step % 3 === 0) assert.equal(await this.#round(), '');
    }
  }

  async #step(): Promise<void> {
    const { site } = this;
    const draw = this.#random.below(16);
    const host = this.#random.pick(HOSTS);
    if (draw < 4 || site.running.length === 0) return site.start(site.create(host));

    const vm = this.#random.pick(site.running);
    if (draw < 6) return site.start(this.#random.pick([vm, ...site.stopped]));
    if (draw < 8) return site.stop(vm);
    if (draw < 10) return site.destroy(vm);
    if (draw < 13) return host === vm.host ? site.stop(vm) : site.migrate(vm, host);
    if (draw < 15) return site.reboot(host);

    site.steps.push('the server restarts');
    await this.#service.restart(this.#named);
  }

  /** Runs all timers, after a pause that a slow timer may take. Returns what they and `status --check` have complained of. */
  async #round(): Promise<string> {
    this.#service.pass(4 * MINUTE_MS);
    const before = await this.#check();

    const logged = [];
    for (const host of this.#timers) {
      await this.site.offer(host);
      logged.push(...(this.site.warnings.get(host) ?? []));
    }
    return before + logged.join('\n') + (await this.#check());
  }

  async #check(): Promise<string> {
    const { code, stdout, stderr } = await ippool(['status', '--check'], { env: { IPPOOL_SERVER: this.#service.url } });
    assert.equal(code, stdout === '' ? 0 : 1, stderr);
    return stdout;
  }

  /** Adds hv4 with a slip to a site of one host, corrects that once the site is told, and then loses the data. */
  async slip(slip: Slip): Promise<void> {
    const { site } = this;
    this.#timers.add('hv1');
    await this.#name('hv1');

    this.#slip = slip;
    if (!slip.hasNoTimer) this.#timers.add('hv4');
    if (!slip.isUnnamed) await this.#name('hv4');
    for (let count = 0; count < 2; count++) await site.start(site.create('hv4'));
    this.#domain = '.example.com';

    site.isHealthy = false;
    let told = '';
    for (let round = 0; round < 3; round++) told += await this.#round();
    assert.match(told, slip.tells ?? /^$/);

    this.#slip = { calls: slip.calls };
    this.#timers.add('hv4');
    if (slip.isUnnamed) await this.#name('hv4');
    await site.offer('hv4');
    assert.equal(await this.#check(), '');

    await this.#lose();
  }

  #name(...hosts: string[]): Promise<void> {
    this.#named.push(...hosts);
    return this.#service.restart([...this.#named]);
  }

  async #lose(): Promise<void> {
    const { site } = this;
    site.steps.push('loss');
    await this.#service.restartWith([], this.#named);
    for (const host of this.#timers) await site.offer(host);

    // The lowest free address comes first, so these VMs reach every address that has been in use.
    const count = site.vms.length;
    for (let started = 0; started < count; started++) await site.start(site.create('hv1'));
    const addresses = site.running.map(({ ip }) => ip);
    assert.equal(new Set(addresses).size, addresses.length, 'two guests share an address');
  }
}
