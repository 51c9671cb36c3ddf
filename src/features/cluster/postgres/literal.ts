import { escapeIdentifier } from 'pg';

// These helpers escape values for SQL text, because `PostgresSession.query` uses the simple protocol, which has no parameters.

export const identifier = escapeIdentifier;

/**
 * An escape string constant, which means the same whatever `standard_conforming_strings` is (PostgreSQL manual, 4.1.2.2).
 * The `escapeLiteral` of pg appends character by character, which is slow for the 30 KB of a record.
 */
export function literal(text: string): string {
  return ` E'${text.replaceAll(/['\\]/g, '$&$&')}'`;
}

export function bytes(value: string | Buffer): string {
  return `E'\\\\x${Buffer.from(value).toString('hex')}'::bytea`; // whatever standard_conforming_strings is
}

export function textArray(values: readonly string[]): string {
  return `ARRAY[${values.map((value) => literal(value)).join()}]::text[]`;
}

export function bytesArray(values: readonly (string | Buffer | undefined)[]): string {
  return `ARRAY[${values.map((value) => (value === undefined ? 'NULL' : bytes(value))).join()}]::bytea[]`;
}
