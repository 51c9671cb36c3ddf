import type { TestContext } from 'node:test';
import { EtcdClient } from '../../../../src/features/cluster/etcd/client.ts';
import { EtcdEngine } from '../../../../src/features/cluster/etcd/engine.ts';
import type { LogStoreOptions } from '../../../../src/features/cluster/log/options.ts';
import type { LogStore } from '../../../../src/features/cluster/log/store.ts';
import { TIME_LIMITS } from '../../../../src/base/timing/time-limits.ts';
import { LIMIT_MS, RAISED_LIMITS } from '../../../support/limit.ts';
import { EtcdGateway } from '../../../support/programs/etcd-gateway.ts';
import { type Etcd, type EtcdOptions, startEtcd } from '../../../support/programs/etcd.ts';
import { logStore } from '../log/node.ts';

/** An etcd that runs as long as a file of tests. */
export class Site {
  readonly etcd: Etcd;
  #places = 0;

  private constructor(etcd: Etcd) {
    this.etcd = etcd;
  }

  static async start(options?: EtcdOptions): Promise<Site> {
    return new Site(await startEtcd(options));
  }

  stop(): Promise<void> {
    return this.etcd.stop();
  }

  /** A prefix that nobody else uses. */
  prefix(): string {
    return `/test/${++this.#places}/`;
  }

  /** @param endpoints with a proxy among them, it gives up as soon as a node does; otherwise it waits for a slow disk */
  client(t: TestContext, endpoints?: readonly string[]): EtcdClient {
    const patience = endpoints ? {} : { timeoutMs: RAISED_LIMITS.etcdCallMs };
    const client = new EtcdClient({ endpoints: endpoints ?? this.etcd.endpoints, now: () => Date.now(), ...patience });
    t.after(() => client.close());
    return client;
  }

  /** For what an operator does to etcd. */
  get gateway(): EtcdGateway {
    return new EtcdGateway(this.etcd.endpoints[0] ?? '', 30_000);
  }

  /** @param endpoints if given, the engine gives up as soon as a node does; otherwise it waits for a busy machine */
  engine(
    prefix = this.prefix(),
    endpoints?: readonly string[],
    patience: { timeoutMs?: number } = endpoints ? {} : { timeoutMs: LIMIT_MS },
  ): EtcdEngine {
    const client = new EtcdClient({ endpoints: endpoints ?? this.etcd.endpoints, now: () => Date.now(), ...patience });
    return new EtcdEngine(client, prefix);
  }

  /** A store on a prefix; it is closed with the test. Only with `endpoints` does it give up as soon as a node does. */
  store(t: TestContext, { prefix, endpoints, ...options }: Partial<LogStoreOptions> & Place = {}): LogStore {
    return logStore(t, this.engine(prefix, endpoints), {
      ...(endpoints && { timeLimits: TIME_LIMITS }),
      ...options,
    });
  }
}

interface Place {
  readonly prefix?: string;
  readonly endpoints?: readonly string[];
}
