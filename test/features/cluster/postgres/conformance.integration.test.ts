import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { databaseConformance } from '../log/database.conformance.ts';
import { Site } from './site.ts';

if (!missingPostgres()) {
  databaseConformance('PostgreSQL', async () => {
    const site = await Site.start();
    return {
      place: () => site.schema(),
      engine: (schema) => site.engine(schema),
      store: (t, schema) => site.store(t, { schema }),
      compact: (schema) => site.postgres.sql(`SELECT "${schema}".purge('0 s', '1 day')`),
      stop: () => site.stop(),
    };
  });
}
