import type { LiveVm } from '../../api/schemas/host-lists.ts';
import { readJson } from '../../base/input/json.ts';
import { lineError, quotedExcerpt } from '../../base/input/file-error.ts';
import { MIB } from '../../base/input/limits.ts';
import { readText } from './file.ts';

/** The characters and the length of a VM's ID. api/values/vm-id.ts has the complete pattern. */
const VM_ID = /^[\w.:@+~{}-]{1,128}$/;

/**
 * Reads the VMs that exist: their IDs, one per line, or JSON. Empty lines and comments are skipped. Any other line fails the whole file,
 * because a VM whose ID is misread would lose its address.
 *
 * @throws PoolError `usage`, `import_refused`
 */
export function readLiveVms(file: string): (string | LiveVm)[] {
  const text = readText(file, '--live', 64 * MIB);
  // An ID may begin with a brace too.
  if (/^\s*(?:\[|\{\s*")/.test(text)) return entriesIn(text, file);
  return text.split('\n').flatMap((content, index) => {
    const id = content.replace(/(?:^|\s)#.*/s, '').trim();
    if (id === '') return [];
    if (VM_ID.test(id) && !/^[.:@-]|[.:@-]$/.test(id)) return id;
    const problem = `has ${quotedExcerpt(id)}, which cannot be the ID of a VM: write one ID per line, or begin the line with #`;
    throw lineError(file, index + 1, `${problem}. Nothing was changed`);
  });
}

/** Reads JSON objects and lists that follow each other, as `cat` joins saved responses. The service checks the entries. */
function entriesIn(text: string, file: string): (string | LiveVm)[] {
  const first = text.search(/\S/);
  let depth = 0;
  const separated = text.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]/g, (token, at: number) => {
    if (token === ']' || token === '}') depth--;
    const isNext = (token === '[' || token === '{') && depth++ === 0 && at > first;
    return isNext ? `,${token}` : token;
  });
  return (readJson(`[${separated}]`, file) as (string | LiveVm | (string | LiveVm)[])[]).flat();
}
