import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { compiled } from '../../support/bundle.ts';
import type { Count, Order, Run } from './worker.ts';

const FILE = fileURLToPath(new URL('worker.ts', import.meta.url));

/** Processes that write to etcd directly. They exit on request, and with this process. */
export class Workers {
  readonly #children: readonly ChildProcess[];

  private constructor(children: readonly ChildProcess[]) {
    this.#children = children;
  }

  static async start(count: number): Promise<Workers> {
    const args = await compiled(FILE);
    const options: SpawnOptions = { stdio: ['inherit', 'inherit', 'inherit', 'ipc'] };
    return new Workers(Array.from({ length: count }, () => spawn(process.execPath, args, options)));
  }

  /** Connects the first `count` of them to a prefix in etcd. */
  async prepare(order: Omit<Order, 'node'>, count = this.#children.length): Promise<void> {
    // One after the other, because the first one creates the network.
    for (const [n, child] of this.#children.slice(0, count).entries()) {
      await ask<'ready'>(child, { ...order, node: `n${n}` } satisfies Order);
    }
  }

  /** Runs the first `count` of them at the same time. */
  async run(run: Run, count = this.#children.length): Promise<Count> {
    return sumOf(await Promise.all(this.#children.slice(0, count).map((child) => ask<Count>(child, run))));
  }

  close(): void {
    for (const child of this.#children) if (child.connected) child.disconnect();
  }
}

function ask<Answer>(child: ChildProcess, message: Order | Run): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const ended = () => reject(new Error('a worker ended'));
    child.once('exit', ended);
    once(child, 'message').then(([response]) => {
      child.off('exit', ended);
      resolve(response as Answer);
    }, reject);
    child.send(message);
  });
}

function sumOf(counts: readonly Count[]): Count {
  const sum = (of: (count: Count) => number) => counts.reduce((total, count) => total + of(count), 0);
  return {
    done: sum(({ done }) => done),
    conflicts: sum(({ conflicts }) => conflicts),
    failed: sum(({ failed }) => failed),
    worst: Math.max(...counts.map(({ worst }) => worst)),
    seconds: Math.max(...counts.map(({ seconds }) => seconds)),
  };
}
