import { createHash } from 'node:crypto';
import { PoolError } from '../../../base/errors.ts';
import { DOCUMENTS } from './documents.sql.ts';
import { HISTORY } from './history.sql.ts';
import { RULE } from './rule.sql.ts';
import { SUBNETS } from './subnets.sql.ts';
import { TABLES_SQL } from './tables.sql.ts';
import { TREE_SQL } from './tree.sql.ts';
import type { PostgresSession } from './connection.ts';
import { identifier, literal } from './literal.ts';

/** A step of the schema. Never change one that was released: append another. */
interface Migration {
  readonly sql: string;
  /** The lowest schema version that a build must support to keep serving after this step. */
  readonly minimum: number;
  /**
   * The checksum that the step had when it was released. It replaces the computed checksum, which differs because the step's SQL then also
   * contained the functions of rule.sql.ts.
   */
  readonly checksum?: string;
}

/** The steps of the schema. Only the newest step contains the rule's functions, which replace those of all earlier steps. */
const MIGRATIONS: readonly Migration[] = [
  { sql: DOCUMENTS + HISTORY + TABLES_SQL, minimum: 1, checksum: 'cb98397444f296ed' },
  { sql: TREE_SQL, minimum: 1, checksum: 'a0313c69666203e4' },
  { sql: SUBNETS + RULE, minimum: 1 },
];

/** The version of the schema that this build makes. */
export const NEWEST_SCHEMA = MIGRATIONS.length;
/** The functions that nodes call. They run with the privileges of the role that created them. */
const ENTRIES: readonly string[] = ['verify', 'require_versions', 'change_documents', 'append', 'announce', 'purge'];
/** The tables that nodes read. They are listed by name, because the schema may also contain the tables of other programs. */
const READ: readonly string[] = ['schema_info', 'change', 'document'];

/** The installed version of ippool's schema in a database. */
export interface SchemaState {
  /** The number of steps applied, or 0 if there is no schema. */
  readonly version: number;
  readonly minimum: number;
  /** The version of ippool that applied the last step. */
  readonly application: string;
  readonly checksums: readonly string[];
}

const TIMEOUT_MS = 60_000;
const EMPTY: SchemaState = {
  version: 0,
  minimum: 0,
  application: '',
  checksums: [],
};

export async function readSchemaState(session: PostgresSession, schema: string): Promise<SchemaState> {
  const info = `${identifier(schema)}.schema_info`;
  // Scan pg_tables, because a lookup by name may miss a table that another session has created since this transaction began.
  const found = `SELECT FROM pg_tables WHERE schemaname = ${literal(schema)} AND tablename = 'schema_info'`;
  if ((await session.query(found, TIMEOUT_MS))[0]?.rowCount !== 1) return EMPTY;
  const [steps] = await session.query(
    `SELECT version, minimum, application, checksum FROM ${info} ORDER BY version`,
    TIMEOUT_MS,
  );
  const rows = (steps?.rows ?? []) as [number, number, string, string][];
  const [version, minimum, application] = rows.at(-1) ?? [0, 0, ''];
  return {
    version,
    minimum,
    application,
    checksums: rows.map(([, , , checksum]) => checksum),
  };
}

/**
 * Upgrades the schema to the version of this build, with one transaction per step. If several nodes start together, a lock ensures that
 * only one applies each step.
 *
 * @throws PoolError `data_mismatch` when a later, incompatible build has upgraded the schema, or when the role may not change it
 */
export async function migrateSchema(
  session: PostgresSession,
  schema: string,
  application: string,
): Promise<SchemaState> {
  for (;;) {
    const before = await readSchemaState(session, schema);
    refuseUnknown(before, schema);
    const number = before.version + 1;
    const next = MIGRATIONS[before.version];
    if (!next) return before;
    const place = identifier(schema);
    await session.query(`BEGIN; SELECT pg_advisory_xact_lock(hashtext(${literal(`ippool ${schema}`)}))`, TIMEOUT_MS);
    if ((await readSchemaState(session, schema)).version !== before.version) {
      await session.query('ROLLBACK', TIMEOUT_MS);
      continue;
    }
    if (number > 1) await becomeOwner(session, schema, before);
    const [schemas] = await session.query(`SELECT FROM pg_namespace WHERE nspname = ${literal(schema)}`, TIMEOUT_MS);
    // Create the schema only if it is missing: if an administrator created it, the role may lack the right to create schemas.
    const first = `${schemas?.rowCount === 0 ? `CREATE SCHEMA ${place};` : ''}
      CREATE TABLE ${place}.schema_info (version int PRIMARY KEY, minimum int NOT NULL, application text NOT NULL,
        checksum text NOT NULL, at timestamptz NOT NULL DEFAULT now());`;
    const values = [number, next.minimum, literal(application), literal(checksumOf(next))].join(', ');
    await session.query(
      `SET LOCAL client_min_messages = error; ${number === 1 ? first : ''}
       SET LOCAL search_path = ${place}, pg_temp; ${next.sql};
       REVOKE EXECUTE ON FUNCTION ${qualified(schema, ENTRIES)} FROM PUBLIC;
       INSERT INTO schema_info (version, minimum, application, checksum) VALUES (${values}); COMMIT`,
      TIMEOUT_MS,
    );
  }
}

/**
 * Switches to the role that owns the tables, until the transaction ends. The functions run with their owner's rights, and could not write
 * to tables that another role owns.
 */
async function becomeOwner(session: PostgresSession, schema: string, { version }: SchemaState): Promise<void> {
  const [found] = await session.query(
    `SELECT set_config('role', tableowner, true) FROM pg_tables
     WHERE schemaname = ${literal(schema)} AND tablename = 'schema_info' AND pg_has_role(tableowner, 'MEMBER')`,
    TIMEOUT_MS,
  );
  if (found?.rowCount === 1) return;
  await session.query('ROLLBACK', TIMEOUT_MS);
  throw outdatedError(schema, version);
}

/** Grants a role the minimum rights to run a node: it cannot change tables or the schema directly. Repeat it after a migration. */
export async function permit(session: PostgresSession, schema: string, role: string): Promise<void> {
  const to = identifier(role);
  await session.query(
    `GRANT USAGE ON SCHEMA ${identifier(schema)} TO ${to}; GRANT SELECT ON ${qualified(schema, READ)} TO ${to};
     GRANT EXECUTE ON FUNCTION ${qualified(schema, ENTRIES)} TO ${to}`,
    TIMEOUT_MS,
  );
}

/**
 * Marks the schema as current without changing its tables. Use it for a schema that was copied or completed by hand.
 *
 * @throws PoolError `data_mismatch` when there is no schema
 */
export async function stamp(session: PostgresSession, schema: string, application: string): Promise<void> {
  const { version } = await readSchemaState(session, schema);
  if (version === 0) throw noSchemaError(schema);
  const rows = MIGRATIONS.map((each, i) =>
    [i + 1, each.minimum, literal(application), literal(checksumOf(each))].join(),
  );
  const info = `${identifier(schema)}.schema_info`;
  await session.query(
    `BEGIN; DELETE FROM ${info}; INSERT INTO ${info} (version, minimum, application, checksum)
     VALUES (${rows.join('), (')}); COMMIT`,
    TIMEOUT_MS,
  );
}

/** @throws PoolError `data_mismatch` when this build cannot serve a schema, or has to migrate it first */
export function refuseOther(state: SchemaState, schema: string): void {
  refuseUnknown(state, schema);
  if (state.version >= NEWEST_SCHEMA) return;
  throw state.version === 0 ? noSchemaError(schema) : outdatedError(schema, state.version);
}

function outdatedError(schema: string, version: number): PoolError {
  const text = `The schema ${schema} has version ${version}, and this ippool needs ${NEWEST_SCHEMA}: run ippool db migrate as the owner of its tables`;
  return new PoolError('data_mismatch', text, { version });
}

function noSchemaError(schema: string): PoolError {
  const remedy = 'specify another --postgres-schema, or create them with ippool db migrate';
  return new PoolError('data_mismatch', `The schema ${schema} has no ippool tables: ${remedy}`);
}

function refuseUnknown({ version, minimum, application, checksums }: SchemaState, schema: string): void {
  if (version > MIGRATIONS.length && minimum > MIGRATIONS.length) {
    const text = `The schema ${schema} has version ${version}, written by ippool ${application}, which this version does not support. Use the newer ippool`;
    throw new PoolError('data_mismatch', text, { version });
  }
  const changed = MIGRATIONS.findIndex((each, i) => checksums[i] !== undefined && checksums[i] !== checksumOf(each));
  if (changed < 0) return;
  const text = `The schema ${schema} was created by a different build of the same version (migration ${changed + 1} differs): use that build`;
  throw new PoolError('data_mismatch', text, { version });
}

function qualified(schema: string, names: readonly string[]): string {
  return names.map((name) => `${identifier(schema)}.${name}`).join();
}

function checksumOf({ sql, checksum }: Migration): string {
  return checksum ?? createHash('sha256').update(sql).digest('hex').slice(0, 16);
}
