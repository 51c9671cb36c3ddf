// A site without a loss, on which no start may wait, and nothing may raise an alarm.
import assert from 'node:assert/strict';
import { DAY_MS, HOUR_MS } from '../../../src/base/time-units.ts';
import { ippool } from '../../cli/in-process.ts';
import { Random } from '../random.ts';
import { Service } from './service.ts';
import { type ReleaseMode, Site, type SiteKind } from './site.ts';

const MODES: readonly ReleaseMode[] = ['stop', 'destroy', 'never'];

/** The steps of one seed. Any three consecutive seeds cover each release mode. */
export class HealthyRun {
  readonly site: Site;
  readonly #service = new Service({ cidr: '10.0.1.0/24', strategy: 'lowest' });
  readonly #random: Random;
  readonly #hosts = ['hv1', 'hv2'];
  readonly #steps: number;
  #arrivals = 0;

  constructor(seed: number, steps: number, kind: SiteKind = {}) {
    this.#random = new Random(seed);
    this.#steps = steps;
    this.site = new Site(this.#service, MODES[seed % MODES.length], () => undefined, kind);
    this.site.steps.push(`IPPOOL_RELEASE=${this.site.mode}`);
  }

  async run(): Promise<void> {
    await this.#service.open();
    try {
      for (let step = 1; step <= this.#steps; step++) {
        await this.#step();
        if (step % 2 === 0) await this.#event();
        if (step % 6 === 0) assert.equal(await this.#command('status', '--check'), '');
      }
      await this.#checkLeaks();
    } finally {
      this.#service.close();
      this.site.close();
    }
  }

  #step(): Promise<void> {
    const { site } = this;
    const draw = this.#random.below(12);
    const host = this.#random.pick(this.#hosts);
    if (draw < 5 || site.running.length === 0) return site.start(site.create(host));

    const vm = this.#random.pick(site.running);
    if (draw < 7) return site.start(this.#random.pick([vm, ...site.stopped]));
    const mayBeUnheard = site.vms.indexOf(vm) % 2 === 0;
    if (draw < 8) return mayBeUnheard ? site.endUnheard(vm, 'destroy') : site.destroy(vm);
    if (draw < 9) return site.offer(host);
    if (draw < 10 && mayBeUnheard) return site.endUnheard(vm, 'stop');
    return draw < 10 || host === vm.host || site.hasTokens ? site.stop(vm) : site.migrate(vm, host);
  }

  /** Each host's next call repeats the releases that have failed. */
  async #checkLeaks(): Promise<void> {
    const { site } = this;
    if (site.mode === 'never') return;

    for (const host of this.#hosts) await site.offer(host);
    for await (const { vm_id, ip } of this.#service.client.allocations.list()) {
      assert.notEqual(site.find(vm_id).state, 'gone', `${ip} of ${vm_id} has leaked`);
    }
  }

  /** Something that happens to every site, and that could be mistaken for a loss. */
  async #event(): Promise<void> {
    const { site } = this;
    const host = this.#random.pick(this.#hosts);
    const event = this.#random.pick([
      'restart',
      'restart',
      'clock ahead',
      'clock back',
      'arrival',
      'reboot',
      'retirement',
      'upgrade',
    ]);
    site.steps.push(event);

    if (event === 'restart') await this.#service.restartWith(this.#service.events);
    if (event === 'clock ahead') this.#service.pass(DAY_MS);
    if (event === 'clock back') this.#service.setClockBack(DAY_MS);
    if (event === 'arrival') this.#hosts.push(`new${++this.#arrivals}`);
    if (event === 'reboot') site.reboot(host);
    if (event === 'retirement' && this.#hosts.length > 2) await this.#retire(host);
    if (event === 'upgrade') site.upgrade(host);
  }

  async #retire(host: string): Promise<void> {
    const { site } = this;
    const vms = [...site.running, ...site.stopped].filter((vm) => vm.host === host);
    if (vms.length === 0) return;

    for (const vm of vms) {
      await site.destroy(vm);
      if (site.mode === 'never') await this.#service.client.ip.release(vm.id);
    }
    this.#hosts.splice(this.#hosts.indexOf(host), 1);
    this.#service.pass(HOUR_MS);
    await this.#command('host', 'retire', host);
  }

  async #command(...args: string[]): Promise<string> {
    const { url, adminToken } = this.#service;
    const { code, stdout, stderr } = await ippool(args, { env: { IPPOOL_SERVER: url, IPPOOL_TOKEN: adminToken } });
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  }
}
