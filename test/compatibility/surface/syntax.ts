import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type TypeScript from 'typescript';

// `require` loads the compiler several times faster than `import`, which scans it for exports.
export const ts = createRequire(import.meta.url)('typescript') as typeof TypeScript;

export function statementsOf(file: string): readonly TypeScript.Statement[] {
  return ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest).statements;
}
