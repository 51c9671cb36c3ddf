import type { TestContext } from 'node:test';
import { Servers } from '../../../../src/features/cluster/postgres/connection.ts';
import { PostgresEngine } from '../../../../src/features/cluster/postgres/engine.ts';
import type { LogStoreOptions } from '../../../../src/features/cluster/log/options.ts';
import type { LogStore } from '../../../../src/features/cluster/log/store.ts';
import { RAISED_LIMITS } from '../../../support/limit.ts';
import { Postgres, type PostgresOptions } from '../../../support/programs/postgres.ts';
import { logStore } from '../log/node.ts';

/** A PostgreSQL that runs as long as a file of tests. */
export class Site {
  readonly postgres: Postgres;
  #places = 0;

  private constructor(postgres: Postgres) {
    this.postgres = postgres;
  }

  static async start(options?: PostgresOptions): Promise<Site> {
    return new Site(await Postgres.start(options));
  }

  stop(): Promise<void> {
    return this.postgres.stop();
  }

  /** A schema that nobody else uses. */
  schema(): string {
    return `test ${++this.#places}`;
  }

  engine(schema = this.schema()): PostgresEngine {
    return new PostgresEngine({
      servers: new Servers(this.postgres.url),
      schema,
      application: 'test',
      retentionMs: () => 1000,
      queryMs: RAISED_LIMITS.postgresQueryMs,
    });
  }

  /** A store on a schema, whose changes wait for a busy machine; it is closed with the test. */
  store(
    t: TestContext,
    { schema, ...options }: Partial<LogStoreOptions> & { readonly schema?: string } = {},
  ): LogStore {
    return logStore(t, this.engine(schema), options);
  }
}
