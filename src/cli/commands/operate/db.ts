import type * as Parts from '../../../server/wiring/postgres-node.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Command, Context } from '../../command.ts';
import type { Flag } from '../../parse/flag.ts';
import { defined } from '../../parse/input.ts';
import { withoutScriptVariables } from '../../../config/environment.ts';
import { settingsNamed } from '../../../config/settings.ts';

const FLAGS: readonly Flag[] = [
  { name: 'postgres', kind: 'text', help: 'URL of the database, postgresql://user@host/database' },
  ...settingsNamed('postgres-schema'),
  { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
];

const MISSING =
  '--postgres is missing: give the URL of the database. DATABASE_URL is used only together with --postgres-schema';

type Work = (parts: typeof Parts, ...schema: Parameters<Parameters<typeof Parts.withSchema>[1]>) => Promise<unknown>;

/** Works on the database that the flags or the settings name, and prints the state of its schema afterwards. */
async function runOn({ input, out, env }: Context, work: Work = () => Promise.resolve()): Promise<number> {
  const [{ loadConfig }, parts] = await Promise.all([
    import('../../../config/load.ts'),
    import('../../../server/wiring/postgres-node.ts'),
  ]);
  const names = ['postgres', 'postgres-schema'] as const;
  const flags = defined(Object.fromEntries(names.map((name) => [name, input.text(name)])));
  const config = loadConfig(flags, undefined, withoutScriptVariables(env));
  if (config.postgres === undefined) throw new PoolError('usage', MISSING, { field: '--postgres' });
  const newest = parts.NEWEST_SCHEMA;
  return parts.withSchema(config, async (session, schema, own) => {
    await work(parts, session, schema, own);
    const { version, minimum, application } = await parts.readSchemaState(session, schema);
    const facts = { schema, version, minimum, application, newest };
    await out.value(facts, version === 0 ? `There is no schema ${schema} yet` : `Schema ${schema}`, [
      ['Version', version === 0 ? undefined : `${version}, made by ippool ${application}`],
      ['Serves', version === 0 ? undefined : `an ippool that knows version ${minimum} or later`],
      ['This ippool', `knows version ${newest}`],
    ]);
    return 0;
  });
}

export const dbStatus: Command = {
  words: 'db status',
  group: 'Cluster',
  help: 'Show the version of the PostgreSQL schema',
  flags: FLAGS,
  examples: ['db status --postgres postgresql://ippool@db.example.com/ippool'],
  isLocal: true,
  run: (context) => runOn(context),
};

export const dbMigrate: Command = {
  words: 'db migrate',
  group: 'Cluster',
  help: 'Create or upgrade the PostgreSQL schema',
  flags: [
    {
      name: 'grant',
      kind: 'text',
      help: 'Let this database role run the service, without the right to alter tables',
    },
    ...FLAGS,
  ],
  examples: ['db migrate --postgres postgresql://owner@db.example.com/ippool --grant ippool'],
  isLocal: true,
  run: (context) =>
    runOn(context, async ({ migrateSchema, permit }, session, schema, application) => {
      const role = context.input.text('grant');
      await migrateSchema(session, schema, application);
      if (role !== undefined) await permit(session, schema, role);
    }),
};

export const dbCheck: Command = {
  words: 'db check',
  group: 'Cluster',
  help: 'Fail unless this ippool can use the PostgreSQL schema as it is',
  flags: FLAGS,
  examples: ['db check --postgres postgresql://ippool@db.example.com/ippool'],
  isLocal: true,
  run: (context) =>
    runOn(context, async ({ refuseOther, readSchemaState }, session, schema) => {
      refuseOther(await readSchemaState(session, schema), schema);
    }),
};

export const dbStamp: Command = {
  words: 'db stamp',
  group: 'Cluster',
  help: 'Mark a manually migrated PostgreSQL schema as current',
  flags: FLAGS,
  examples: ['db stamp --postgres postgresql://owner@db.example.com/ippool'],
  isLocal: true,
  run: (context) => runOn(context, ({ stamp }, session, schema, application) => stamp(session, schema, application)),
};
