/*
 * Hosts that run config/vm-hook.sh against a real server. The site knows what its guests have and what the calls have printed, and none of
 * ippool's rules. It checks the outcomes under "The generic hook" in docs/concepts/guarantees.md. Each comment that begins with
 * "Exception" stands for a sentence in docs/reference/recovery-limits.md.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Env, ipIn, runHook } from '../../config-files/hook-run.ts';
import type { Service } from './service.ts';

export type ReleaseMode = 'destroy' | 'stop' | 'never';

export interface Vm {
  readonly id: string;
  host: string;
  state: 'running' | 'stopped' | 'gone';
  /** The address with which the guest has booted last. */
  ip?: string;
  /** Whether its host has rebooted since the VM started. */
  isForgotten?: boolean;
  /** Whether it has come from another host. */
  hasMoved?: boolean;
  /** What each host has printed for the VM, and when. A host is removed once it has had the chance to learn of the VM's end. */
  readonly printed: Map<string, { ip: string; at: number }>;
}

export class Site {
  readonly service: Service;
  readonly mode: ReleaseMode;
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
  /** Exception: a VM gets its address in the backup, even if it has released it since, and another guest had it at the restore. */
  reused: { ip: string; recorded: Vm; guest: Vm }[] = [];
  /** Lets a run choose the script that calls the hook, and change its variables. A reboot removes the host's folder. */
  launch: (host: string, verb: string, folder: string) => { wrapper?: string; env?: Env } = () => ({});
  readonly #folder = mkdtempSync(join(tmpdir(), 'ippool-hook-'));
  readonly #count: (name: string) => void;

  constructor(service: Service, mode: ReleaseMode, count: (name: string) => void) {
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

    const mustKeepAddress = this.mode !== 'stop' && vm.ip !== undefined && !this.warnedOf.has(vm.ip);
    if (mustKeepAddress) assert.equal(ip, vm.ip, `${vm.id} has silently got another address`);
    const other = this.running.find((each) => each.ip === ip);
    if (other) {
      const isExcused = this.warnedOf.has(ip) || this.wasReused(ip, vm, other);
      assert.ok(isExcused, `${vm.id} shares ${ip} with ${other.id}, and no call has warned of it`);
      this.#count('shared after a warning');
    }

    vm.hasMoved ||= host !== vm.host;
    Object.assign(vm, { host, ip, state: 'running', isForgotten: false });
    this.toRestart.delete(vm);
  }

  wasReused(ip: string, recorded: Vm, guest: Vm): boolean {
    return this.reused.some((each) => each.ip === ip && each.recorded === recorded && each.guest === guest);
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

  async migrate(vm: Vm, target: string): Promise<void> {
    assert.equal(await this.#allocate(target, 'migrate-begin', vm), vm.ip, `${vm.id} has migrated to another address`);
    const { code, lines } = await this.#run(vm.host, 'stop', vm.id);
    assert.equal(code, 0);
    if (this.isHealthy) for (const line of lines) assert.match(line, /normal after a migration/);

    Object.assign(vm, { host: target, hasMoved: true });
    if (this.mode !== 'stop') await this.#allocate(target, 'migrate-end', vm);
  }

  reboot(host: string): void {
    this.steps.push(`${host} reboots`);
    rmSync(join(this.#folder, host), { recursive: true, force: true });
    for (const vm of this.vms) {
      vm.printed.delete(host);
      if (vm.host === host && vm.state !== 'gone') Object.assign(vm, { state: 'stopped', isForgotten: true });
    }
  }

  /** Runs the host's timer, which must fail exactly if it warns. */
  async offer(host: string): Promise<void> {
    const { code, lines } = await this.#callWithOffer(host, 'offer');
    assert.equal(code, lines.length > 0 ? 1 : 0);
  }

  /** Makes a call that allocates. Returns the printed address, or undefined if the call was refused. */
  async #allocate(host: string, verb: string, vm: Vm): Promise<string | undefined> {
    const { code, stdout, lines } = await this.#callWithOffer(host, verb, vm.id);
    if (code !== 0) {
      const isExpected = this.refusal ? this.refusal.test(lines.at(-1)) : this.mode === 'stop';
      assert.ok(isExpected && verb === 'start', `the call for ${vm.id} was refused`);
      this.#count('refused');
      return undefined;
    }
    vm.printed.set(host, { ip: ipIn(stdout), at: this.service.now });
    return ipIn(stdout);
  }

  async #callWithOffer(host: string, ...args: string[]) {
    const { service } = this;
    const ended = this.vms.filter((each) => this.#showsEnd(each, host));
    const from = service.events.length;
    const { code, stdout, lines } = await this.call(host, ...args);

    for (const each of ended) each.printed.delete(host);
    for (const event of service.events.slice(from)) this.#checkRepair(host, event);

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

  find(id = ''): Vm | undefined {
    return this.vms.find((vm) => vm.id.toLowerCase() === id.toLowerCase());
  }

  /** Runs the hook, which must succeed silently on a healthy site. */
  async call(host: string, ...args: string[]) {
    const outcome = await this.#run(host, ...args);
    if (this.isHealthy) assert.deepEqual([outcome.code, outcome.lines], [0, []], 'a healthy site has raised an alarm');
    return outcome;
  }

  async #run(host: string, ...args: string[]) {
    this.service.pass(1000);
    const folder = join(this.#folder, host);
    const { wrapper, env: changes } = this.launch(host, args[0], folder);
    const env = { IPPOOL_HOST: host, IPPOOL_RELEASE: this.mode, IPPOOL_RUN_DIR: folder, ...changes };
    const surroundings = { folder: this.#folder, url: this.service.url, seconds: '100', env, wrapper };
    const { code, stdout, stderr } = await runHook(surroundings, args);

    // On a loaded machine, curl may report an attempt that has timed out.
    const lines = stderr.split('\n').filter((line) => line !== '' && !line.startsWith('curl: (28)'));
    this.steps.push(`${host} ${args.join(' ')}: ${code} ${ipIn(stdout)}`, ...lines.map((line) => `    ${line}`));
    return { code, stdout, lines };
  }
}
