import assert from 'node:assert/strict';
import { pageText, shellBlocks } from '../../support/page.ts';
import { RELEASED_HOOK } from './images.ts';
import type { Cluster } from './cluster.ts';

export const PAGE = 'docs/operate/kubernetes.md';
export type Form = 'single' | 'cluster' | 'sidecar';

const [[, CREATE_SECRET]] = shellBlocks(PAGE, '## Start');
const [, READ_TOKEN] = /`(kubectl get secret .*?)`/.exec(pageText(PAGE))!;
const [, EXEC] = /`(kubectl exec .*) list`/.exec(pageText(PAGE))!;

/** ippool in a namespace of its own, and the addresses that it has given to the test's VMs. */
export class Installation {
  addresses: Record<string, string> = {};
  readonly #cluster: Cluster;
  readonly #form: Form;
  readonly #namespace: string;
  /** A sidecar needs none. */
  #token = '';
  #vms = 0;
  /** Whether the hosts still run the hook of the previous release. */
  hasReleasedHook = false;

  private constructor(cluster: Cluster, form: Form, namespace: string) {
    this.#cluster = cluster;
    this.#form = form;
    this.#namespace = namespace;
  }

  /** Replaces the cluster's previous installation. @param install a line of shell */
  static async make(cluster: Cluster, form: Form, namespace: string, install: string): Promise<Installation> {
    const installation = new Installation(cluster, form, namespace);
    await cluster.enter(namespace);
    if (form !== 'sidecar') {
      await cluster.run(CREATE_SECRET);
      installation.#token = await cluster.run(READ_TOKEN);
    }
    await cluster.run(install);
    await installation.untilRolledOut();
    return installation;
  }

  /** Runs lines of shell with the admin's token in IPPOOL_TOKEN. */
  run(...lines: readonly string[]): Promise<string> {
    return this.#cluster.run(`export IPPOOL_TOKEN=${this.#token}`, ...lines);
  }

  /** Runs a command of ippool in its pod, as the manual does. */
  ippool(words: string): Promise<string> {
    return this.run(`${EXEC.replace('…', '$IPPOOL_TOKEN')} ${words}`);
  }

  async untilRolledOut(): Promise<void> {
    await this.run('kubectl get statefulset --output name | xargs -n 1 kubectl rollout status');
  }

  /** Calls the hook once for a new VM. The hook gets an empty folder, so that it cannot bring back an address that ippool has lost. */
  async startVm(): Promise<void> {
    const id = `vm-${++this.#vms}`;
    const url = `http://ippool.${this.#namespace}.svc.cluster.local:8080`;
    const hook =
      this.#form === 'sidecar'
        ? `kubectl exec ippool-0 -c hypervisor -- env IPPOOL_RUN_DIR=/dev/shm/${id} ${this.hasReleasedHook ? RELEASED_HOOK : 'vm-hook.sh'}`
        : `IPPOOL_URL=${url} IPPOOL_RUN_DIR=$(mktemp -d) ${this.hasReleasedHook ? '/srv/released/' : ''}config/vm-hook.sh`;
    const settings = await this.run(`${hook} start ${id}`);
    this.addresses[id] = /^IP='(.+)'$/m.exec(settings)?.[1] ?? assert.fail(settings);
  }

  /** Starts one VM after another while `work` runs. Every start must succeed within the hook's usual time. */
  async whileVmsStart(work: () => Promise<void>): Promise<void> {
    const working = work();
    let hasEnded = false;
    const ended = Promise.allSettled([working]).then(() => (hasEnded = true));
    try {
      while (!hasEnded) await this.startVm();
    } finally {
      await ended;
    }
    await working;
  }

  /** Asserts that neither `doctor` nor `status --check` finds a fault, apart from the speed of this machine's disk. */
  async assertHealthy(): Promise<void> {
    const { findings } = JSON.parse(await this.ippool('doctor --json || [ $? = 1 ]'));
    const open = findings.filter(({ level, about }) => /warning|problem/.test(level) && about !== 'Sync time');
    assert.deepEqual(open, []);
    assert.equal(findings.find(({ about }) => about === 'Service').level, 'ok');
    await this.ippool('status --check');
  }

  async allocations(): Promise<{ vm_id: string; ip: string; allocated_at: string }[]> {
    return JSON.parse(await this.ippool('list --json'));
  }

  /** Asserts that ippool records exactly the addresses of the test's VMs, each a different one. */
  async assertPool(): Promise<void> {
    const allocations = await this.allocations();
    const own = allocations.filter(({ vm_id }) => vm_id.startsWith('vm-'));
    assert.deepEqual(Object.fromEntries(own.map(({ vm_id, ip }) => [vm_id, ip])), this.addresses);
    assert.equal(new Set(allocations.map(({ ip }) => ip)).size, allocations.length);
  }
}
