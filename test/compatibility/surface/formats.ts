// What a checkout stores: the numbers of its formats, and the fields of its events and files.
import { readFileSync } from 'node:fs';
import type TypeScript from 'typescript';
import { evaluateIn, sourceOf } from './checkout.ts';
import { statementsOf, ts } from './syntax.ts';

/** The name of a format, or an entry for each field of an object. */
export type Entry = string | { readonly [name: string]: Entry };

export interface Formats {
  readonly rows: Readonly<Record<string, { readonly journal: number; readonly log: number }>>;
  readonly events: Entry;
  readonly files: Readonly<Record<string, { readonly version: number; readonly fields: readonly string[] }>>;
}

/** Takes the place of an interface's name if a module passes an object literal to this function. */
const LITERAL = 'JSON.stringify';

/**
 * For each kind of file: the module whose `VERSION…` constants number it, and the interfaces of its content, by their modules. A file
 * without such a constant has version 0.
 */
const FILES: Record<string, { versions: string; content: Record<string, string[]> }> = {
  'agent state': {
    versions: 'features/hypervisors/agent/state-files.ts',
    content: {
      'features/hypervisors/agent/record.ts': ['VmRecord'],
      'features/hypervisors/agent/state-folder.ts': ['SavedNetworks', 'CacheOwner'],
    },
  },
  'setup.json': { versions: 'cli/setup/record.ts', content: { 'cli/setup/record.ts': ['SetupRecord'] } },
  'login.json': { versions: 'cli/connect/login.ts', content: { 'cli/connect/login.ts': ['LoginDetails'] } },
  'nodes.json': {
    versions: 'client/nodes-file.ts',
    content: { 'client/nodes-file.ts': [LITERAL], 'client/known-nodes.ts': ['KnownNode'] },
  },
  'succession.json': {
    versions: 'server/succession/file.ts',
    content: { 'server/succession/file.ts': [LITERAL, 'SuccessionFile'], 'core/installation/events.ts': ['Recovery'] },
  },
  'succession proof': {
    versions: 'server/succession/proof.ts',
    content: { 'server/succession/proof.ts': ['SuccessionStatement'] },
  },
  'successor.json': {
    versions: 'features/hypervisors/agent/successor.ts',
    content: { 'features/hypervisors/agent/successor.ts': [LITERAL] },
  },
  'cluster.json': { versions: 'config/cluster-file.ts', content: { 'config/cluster-file.ts': ['ClusterFile'] } },
  secrets: {
    versions: 'api/joining/join-secret.ts',
    content: { 'api/joining/join-secret.ts': ['JoinSecret', 'NodeSecret'] },
  },
  'lost.json': {
    versions: 'features/hypervisors/agent/state-files.ts',
    content: { 'features/hypervisors/agent/state-folder.ts': ['LostAddress'] },
  },
  'notes.json': {
    versions: 'features/hypervisors/agent/state-files.ts',
    content: { 'features/hypervisors/agent/state-folder.ts': ['SavedNotes'] },
  },
};

export async function formatsOf(root: string): Promise<Formats> {
  const tables = await evaluateIn<Pick<Formats, 'rows' | 'events'>>(
    root,
    'server/wiring/stored-fields.ts',
    '{ rows: FORMATS, events: EVENTS }',
  );
  const files = Object.entries(FILES).map(([name, { versions, content }]) => {
    const fields = Object.entries(content).flatMap(([path, names]) =>
      names.flatMap((each) => {
        const file = sourceOf(root, path);
        return each === LITERAL ? literalFieldsOf(file) : fieldsOf(file, each);
      }),
    );
    return [name, { version: versionOf(sourceOf(root, versions)), fields }] as const;
  });
  return { ...tables, files: Object.fromEntries(files) };
}

function versionOf(file: string): number {
  const constants = readFileSync(file, 'utf8').matchAll(/\bconst VERSION\w* = (\d+);/g);
  return Math.max(0, ...Array.from(constants, ([, number]) => Number(number)));
}

/** The paths of all fields of an interface. It follows only the interfaces of the same module: the others belong to the API. */
function fieldsOf(file: string, name: string): string[] {
  const interfaces = statementsOf(file).filter(ts.isInterfaceDeclaration);
  const named = (text: string) => interfaces.find((each) => each.name.text === text);
  const fields = new Set<string>();
  const visit = (node: TypeScript.Node, path: string): void => {
    if (ts.isPropertySignature(node) && node.type) {
      const field = `${path}.${(node.name as TypeScript.Identifier).text}`;
      fields.add(field);
      visit(node.type, field);
    } else {
      const declaration = ts.isIdentifier(node) ? named(node.text) : node;
      declaration?.forEachChild((child) => {
        if (!ts.isInterfaceDeclaration(declaration) || child !== declaration.name) visit(child, path);
      });
    }
  };
  const declaration = named(name);
  if (!declaration) throw new Error(`${file} has no interface ${name}. Update FILES in ${import.meta.url}`);
  visit(declaration, name);
  return [...fields];
}

/** The keys of the object literals that a module converts to JSON. */
function literalFieldsOf(file: string): string[] {
  const fields: string[] = [];
  const collect = (node: TypeScript.Node): void => {
    if (ts.isPropertyAssignment(node) || ts.isShorthandPropertyAssignment(node)) {
      fields.push((node.name as TypeScript.Identifier).text);
    }
    node.forEachChild(collect);
  };
  const search = (node: TypeScript.Node): void => {
    const callee = ts.isCallExpression(node) && node.expression;
    const isStringify = callee && ts.isPropertyAccessExpression(callee) && callee.name.text === 'stringify';
    node.forEachChild(isStringify ? collect : search);
  };
  statementsOf(file).forEach(search);
  return fields;
}
