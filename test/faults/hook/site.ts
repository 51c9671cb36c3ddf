/*
 * Hosts that run config/vm-hook.sh against a real server. The site knows what its guests have and what the calls have printed, and none of
 * ippool's rules. It checks the outcomes under "The generic hook" in docs/concepts/guarantees.md. Each comment that begins with
 * "Exception" stands for a sentence in docs/reference/recovery-limits.md.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Env, HOOK, ipIn, runHook } from '../../config-files/hook-run.ts';
import { previousRelease } from '../../support/programs/releases.ts';
import type { Service } from './service.ts';

export type ReleaseMode = 'destroy' | 'stop' | 'never';

export interface SiteKind {
  /** Whether each host has a token with `--own`. */
  readonly hasTokens?: boolean;
  /** Whether the hosts run the hook of the previous release until they are upgraded. */
  readonly hasOldHooks?: boolean;
}

export const MACHINE = fileURLToPath(new URL('machine.sh', import.meta.url));

export interface Vm {
  readonly id: string;
  host: string;
  state: 'running' | 'stopped' | 'gone';
  /** The address with which the guest has booted last. */
  ip?: string;
  /** Whether it has ended without a call of the hook, in a crash or a reboot. */
  hasCrashed?: boolean;
  /** Whether it has come from another host. */
  hasMoved?: boolean;
  /** The host that still defines the VM after a migration. */
  formerHost?: string;
  /** What each host has printed or copied for the VM, and when. A host is removed once it has had the chance to learn of the VM's end. */
  readonly printed: Map<string, { ip: string; at: number }>;
}

interface Outcome {
  readonly code: number;
  readonly stdout: string;
  /** The warnings, and then any error. */
  readonly lines: string[];
}

export class Site {
  readonly service: Service;
  readonly mode: ReleaseMode;
  readonly hasTokens: boolean;
  readonly vms: Vm[] = [];
  readonly steps: string[] = [];
  /** False after a loss, a restore, or an expired history. */
  isHealthy = true;
  /** The addresses that a warning has named since the operator has last dealt with all warnings. */
  readonly warnedOf = new Set<string>();
  /** The warnings of each host's latest start, unless it had none. */
  readonly warnings = new Map<string, string[]>();
  /** The running guests whose repeated start has printed another address than they have. */
  readonly toRestart = new Set<Vm>();
  /** What a refused start may say. Without it, a start may be refused only if stopping releases. */
  refusal: RegExp | undefined;
  /** False if the run has a stricter check of its own. */
  checksSharing = true;
  readonly #hasOldHooks: boolean;
  readonly #upgraded = new Set<string>();
  readonly #folder = mkdtempSync(join(tmpdir(), 'ippool-hook-'));
  readonly #count: (name: string) => void;

  constructor(service: Service, mode: ReleaseMode, count: (name: string) => void, kind: SiteKind = {}) {
    this.hasTokens = kind.hasTokens ?? false;
    this.#hasOldHooks = kind.hasOldHooks ?? false;
    this.service = service;
    this.mode = mode;
    this.#count = count;
  }

  close(): void {
    rmSync(this.#folder, { recursive: true });
  }

  get running(): Vm[] {
    return this.vms.filter(({ state }) => state === 'running');
  }

  get stopped(): Vm[] {
    return this.vms.filter(({ state }) => state === 'stopped');
  }

  create(host: string): Vm {
    // Some hypervisors write their UUIDs in upper case.
    const number = this.vms.length + 1;
    const id = number % 3 === 0 ? `ABCDEF00-0000-4000-8000-${String(number).padStart(12, '0')}` : `vm${number}`;
    const vm: Vm = { id, host, state: 'stopped', printed: new Map() };
    this.vms.push(vm);
    return vm;
  }

  /** Boots a stopped VM with the printed address, or repeats the call for a running one. */
  async start(vm: Vm, host = vm.host): Promise<void> {
    const ip = await this.#allocate(host, 'start', vm);
    if (ip === undefined) return;
    if (vm.state === 'running') {
      if (ip !== vm.ip) this.#noteOtherAddress(vm, ip);
      return;
    }

    if (this.checksSharing) this.#checkAddress(vm, ip);
    vm.hasMoved ||= host !== vm.host;
    Object.assign(vm, { host, ip, state: 'running', hasCrashed: false });
    this.toRestart.delete(vm);
  }

  #checkAddress(vm: Vm, ip: string): void {
    const mustKeepAddress = this.mode !== 'stop' && vm.ip !== undefined && !this.warnedOf.has(vm.ip);
    if (mustKeepAddress) assert.equal(ip, vm.ip, `${vm.id} has silently got another address`);

    const other = this.running.find((each) => each.ip === ip);
    if (!other) return;
    assert.ok(this.warnedOf.has(ip), `${vm.id} shares ${ip} with ${other.id}, and no call has warned of it`);
    this.#count('shared after a warning');
  }

  #noteOtherAddress(vm: Vm, ip: string): void {
    const isTold = this.warnings.get(vm.host)?.some((line) => line.includes(` ${vm.ip}`) && line.includes('restart'));
    assert.ok(
      isTold || this.toRestart.has(vm),
      `${vm.id} runs with ${vm.ip}, but its start has silently printed ${ip}`,
    );
    this.toRestart.add(vm);
    this.#count('another address');
  }

  async stop(vm: Vm): Promise<void> {
    vm.state = 'stopped';
    await this.call(vm.host, 'stop', vm.id);
  }

  async destroy(vm: Vm): Promise<void> {
    vm.state = 'gone';
    await this.call(vm.host, 'destroy', vm.id);
    vm.printed.delete(vm.host);
  }

  /** Stops or destroys a VM while the server is down, which leaves a marker. */
  async endUnheard(vm: Vm, verb: 'stop' | 'destroy'): Promise<void> {
    vm.state = verb === 'stop' ? 'stopped' : 'gone';
    this.service.isDown = true;
    await this.#run(vm.host, [verb, vm.id]);
    this.service.isDown = false;
    if (verb === 'destroy') vm.printed.delete(vm.host);
  }

  /** Deletes the definition that a migration has left on a VM's former host. That must free nothing. */
  async destroyCopy(vm: Vm, host: string): Promise<void> {
    // Without a response, the hook can leave no marker, so it fails during the wait.
    const { code, lines } = await this.#run(host, ['destroy', vm.id]);
    if (code !== 0) assert.match(lines.at(-1), /must be repeated/);
    vm.printed.delete(host);
    const last = this.service.events.findLast((event) => this.find(event.vm_id) === vm && event.ip === vm.ip);
    assert.notEqual(
      last?.at === this.service.now && last.type,
      'ip_released',
      `${host} has freed ${vm.ip} of ${vm.id}`,
    );
    this.#count('a former host destroys its copy');
  }

  async migrate(vm: Vm, target: string): Promise<void> {
    assert.equal(await this.#allocate(target, 'migrate-begin', vm), vm.ip, `${vm.id} has migrated to another address`);
    const { code, lines } = await this.#run(vm.host, ['stop', vm.id]);
    assert.equal(code, 0);
    if (this.isHealthy) for (const line of lines) assert.match(line, /normal after a migration/);

    Object.assign(vm, { host: target, hasMoved: true, formerHost: vm.host });
    if (this.mode !== 'stop') await this.#allocate(target, 'migrate-end', vm);
  }

  reboot(host: string): void {
    this.steps.push(`${host} reboots`);
    rmSync(join(this.#folder, host, 'run'), { recursive: true, force: true });
    for (const vm of this.vms) {
      if (vm.host === host && vm.state === 'running') vm.hasCrashed = true;
      if (vm.host === host && vm.state !== 'gone') vm.state = 'stopped';
    }
  }

  upgrade(host: string): void {
    this.#upgraded.add(host);
  }

  /** Runs a timer that reads another folder than the starts, once a start has chosen one. It must never speak for its host. */
  async runStrayTimer(host: string): Promise<void> {
    const hasStarted = this.service.events.some((event) => event.type === 'ip_allocated' && event.host === host);
    if (hasStarted) await this.#run(host, ['offer'], { IPPOOL_RUN_DIR: '/var/lib/stray', HOME: '/' });
  }

  /** Runs the command that the host's last call has advised for the responses of another URL. Returns whether there was one. */
  takeOverResponses(host: string): boolean {
    const text = this.warnings.get(host)?.join('\n') ?? '';
    const [command] = /cp -pu .* && rm -r \S*[^\s.]/.exec(text) ?? [];
    if (command === undefined) return false;

    const [, folder = '/'] = /In (\S+), run:/.exec(text) ?? [];
    this.steps.push(`${host} ${command}`);
    const env = { PATH: process.env.PATH, MACHINE: join(this.#folder, host), HOOK: 'sh' };
    execFileSync(MACHINE, ['-c', `cd '${folder}' && ${command}`], { env });
    return true;
  }

  /** Runs the host's timer, which must fail exactly if it warns. */
  async offer(host: string): Promise<void> {
    const { code, lines } = this.#checkSilence(await this.#callWithOffer(host, 'offer'));
    assert.equal(code, lines.length > 0 ? 1 : 0);
  }

  /** Makes a call that allocates. Returns the printed address, or undefined if the call was refused. */
  async #allocate(host: string, verb: string, vm: Vm): Promise<string | undefined> {
    const outcome = await this.#callWithOffer(host, verb, vm.id);

    // Exception: a VM that has ended without a stop is refused on other hosts. The operator follows the advice.
    if (vm.hasCrashed && host !== vm.host && outcome.lines.at(-1)?.includes(`${vm.id} runs on host ${vm.host}.`)) {
      this.#count('refused after a crash');
      vm.hasCrashed = false;
      await this.stop(vm);
      return this.#allocate(host, verb, vm);
    }

    const { code, stdout, lines } = this.#checkSilence(outcome);
    if (code !== 0) {
      const isExpected = this.refusal ? this.refusal.test(lines.at(-1)) : this.mode === 'stop';
      assert.ok(isExpected && verb === 'start', `the call for ${vm.id} was refused`);
      this.#count('refused');
      return undefined;
    }
    vm.printed.set(host, { ip: ipIn(stdout), at: this.service.now });
    return ipIn(stdout);
  }

  async #callWithOffer(host: string, ...args: string[]): Promise<Outcome> {
    const { service } = this;
    const ended = this.vms.filter((each) => this.#showsEnd(each, host));
    const from = service.events.length;
    const { code, stdout, lines } = await this.#run(host, args);

    for (const each of ended) each.printed.delete(host);
    for (const event of service.events.slice(from)) this.#checkRepair(host, event);
    await this.#noteCopies(host);

    for (const [ip] of lines.join(' ').matchAll(/\d+\.\d+\.\d+\.\d+/g)) this.warnedOf.add(ip);
    if (lines.length > 0) this.warnings.set(host, lines);
    else this.warnings.delete(host);
    return { code, stdout, lines };
  }

  /** Whether a VM is gone, and the history shows the release of the address that a host has printed for it. */
  #showsEnd(vm: Vm, host: string): boolean {
    const { ip, at } = vm.printed.get(host) ?? {};
    const last = this.service.history.findLast((event) => this.find(event.vm_id) === vm && event.ip === ip);
    return vm.state === 'gone' && last?.type === 'ip_released' && last.at >= at;
  }

  #checkRepair(host: string, { type, vm_id }): void {
    const vm = this.find(vm_id);
    if (type !== 'ip_allocated' || vm?.state !== 'gone') return;

    // Exception: a host that has started no VM while the history showed the end can bring a deleted VM back.
    assert.ok(vm.printed.has(host), `${host} has brought back ${vm.id}, which is gone`);
    this.#count('a deleted VM is back');
  }

  async #noteCopies(host: string): Promise<void> {
    if (this.isHealthy) return;

    // Exception: if a restore has undone the release of a deleted VM, its host saves the address again.
    for await (const allocation of this.service.client.allocations.list()) {
      const vm = this.find(allocation.vm_id);
      if (vm?.state !== 'gone' || allocation.host !== host || vm.printed.has(host)) continue;
      vm.printed.set(host, { ip: allocation.ip, at: this.service.now });
    }
  }

  find(id = ''): Vm | undefined {
    return this.vms.find((vm) => vm.id.toLowerCase() === id.toLowerCase());
  }

  /** Runs the hook, which must succeed silently on a healthy site. */
  async call(host: string, ...args: string[]): Promise<Outcome> {
    return this.#checkSilence(await this.#run(host, args));
  }

  #checkSilence(outcome: Outcome): Outcome {
    if (this.isHealthy) assert.deepEqual([outcome.code, outcome.lines], [0, []], 'a healthy site has raised an alarm');
    return outcome;
  }

  /** Runs the hook with its default folder. */
  async #run(host: string, args: string[], changes: Env = {}): Promise<Outcome> {
    this.service.pass(1000);
    const env = {
      HOOK: this.#hasOldHooks && !this.#upgraded.has(host) ? previousRelease('config/vm-hook.sh') : HOOK,
      MACHINE: join(this.#folder, host),
      IPPOOL_HYPERVISOR: host,
      IPPOOL_RELEASE: this.mode,
      IPPOOL_RUN_DIR: '',
      IPPOOL_TOKEN: this.hasTokens ? await this.service.tokenOf(host) : '',
      ...changes,
    };
    const surroundings = { folder: this.#folder, url: this.service.url, seconds: '100', env, wrapper: MACHINE };
    const { code, stdout, stderr } = await runHook(surroundings, args);

    // On a loaded machine, curl may report an attempt that has timed out.
    const lines = stderr.split('\n').filter((line) => line !== '' && !line.startsWith('curl: (28)'));
    this.steps.push(`${host} ${args.join(' ')}: ${code} ${ipIn(stdout)}`, ...lines.map((line) => `    ${line}`));
    return { code, stdout, lines };
  }
}
