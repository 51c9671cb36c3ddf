import { dirname, join } from 'node:path';
import type TypeScript from 'typescript';
import type * as ClientModule from '../../../src/client/client.ts';
import type * as LibraryModule from '../../../src/library/open.ts';
import { importExport } from './checkout.ts';
import { statementsOf, ts } from './syntax.ts';

/** The exports of `ippool/client`: values and their members from the build, and the names of types from the source. */
export async function clientOf(root: string) {
  const exported = await importExport<typeof ClientModule>(root, 'ippool/client');
  const client = new exported.Client({ server: 'http://localhost' });
  const parts = Object.entries(client).filter(([, part]) => typeof part === 'object');
  const error = { error: '', code: '', status: 400, details: {}, request_id: '' };
  return {
    values: Object.keys(exported),
    members: {
      Client: membersOf(client),
      ...Object.fromEntries(parts.map(([name, part]) => [`Client.${name}`, membersOf(part as object)])),
      ApiError: membersOf(new exported.ApiError(error)),
      Unreachable: membersOf(new exported.Unreachable('', '')),
    },
    names: exportedNames(join(root, 'src/client/client.ts')).sort(),
  };
}

/** The exports of `ippool`, the options of `open`, and the members of a pool. */
export async function libraryOf(root: string) {
  const exported = await importExport<typeof LibraryModule>(root, 'ippool');
  const pool = await exported.open({ memory: true, jobs: 'off' });
  await pool.close();
  const types = join(root, 'src/library/types.ts');
  const interfaces = statementsOf(types).filter(ts.isInterfaceDeclaration);
  const settings = interfaces.find(({ name }) => name.text === 'Settings');
  return {
    values: Object.keys(exported),
    options: settings?.members.map(({ name }) => (name as TypeScript.Identifier).text),
    members: { Pool: membersOf(pool), PoolError: membersOf(new exported.PoolError('usage', '')) },
    names: exportedNames(types).sort(),
  };
}

/** Fields, and methods with parentheses, including inherited ones. */
function membersOf(object: object): string[] {
  if (object === Object.prototype || object === Error.prototype) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(object))
    .filter(([name]) => name !== 'constructor')
    .map(([name, { value }]) => (typeof value === 'function' ? `${name}()` : name));
  return [...own, ...membersOf(Object.getPrototypeOf(object) as object)].sort();
}

function exportedNames(file: string): string[] {
  return statementsOf(file).flatMap((statement) => {
    if (ts.isExportDeclaration(statement)) {
      const { exportClause: clause, moduleSpecifier: from } = statement;
      if (!clause) return exportedNames(join(dirname(file), (from as TypeScript.StringLiteral).text));
      return ts.isNamedExports(clause) ? clause.elements.map(({ name }) => name.text) : clause.name.text;
    }
    const modifiers = ts.canHaveModifiers(statement) ? ts.getModifiers(statement) : undefined;
    if (!modifiers?.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword)) return [];
    // Constants are left out: `export type *` offers them only to `typeof`, and real ones are among the values.
    const { name } = statement as TypeScript.DeclarationStatement;
    return name?.text ?? [];
  });
}
