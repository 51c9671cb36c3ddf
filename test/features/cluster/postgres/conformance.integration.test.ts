import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { IS_FULL_SIZE } from '../../../support/size.ts';
import { type Database, databaseConformance } from '../log/database.conformance.ts';
import { Site } from './site.ts';

/** versions.faults.test.ts repeats this file on other versions of PostgreSQL. At quick size, it tests only the engine, which has the SQL. */
const PORTS = process.env.POSTGRES_VERSION === undefined || IS_FULL_SIZE ? 'all' : 'engine';

async function start(): Promise<Database> {
  const site = await Site.start();
  return {
    place: () => site.schema(),
    engine: (schema) => site.engine(schema),
    store: (t, schema) => site.store(t, { schema }),
    compact: (schema) => site.postgres.sql(`SELECT "${schema}".purge('0 s', '1 day')`),
    stop: () => site.stop(),
  };
}

if (!missingPostgres()) databaseConformance('PostgreSQL', start, PORTS);
