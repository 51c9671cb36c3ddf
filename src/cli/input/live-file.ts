import { lineError, quotedExcerpt } from '../../base/input/file-error.ts';
import { MIB } from '../../base/input/limits.ts';
import { readText } from './file.ts';

/** The characters and the length of a VM's ID. api/values/vm-id.ts has the complete pattern. */
const VM_ID = /^[\w.:@+~{}-]{1,128}$/;

/**
 * Reads the IDs of existing VMs, one per line, and skips empty lines and comments. Any other line fails the whole file, because a VM whose
 * ID is misread would lose its address.
 *
 * @throws PoolError `usage`, `import_refused`
 */
export function readLiveVms(file: string): string[] {
  return readText(file, '--live', { limit: 64 * MIB })
    .split('\n')
    .flatMap((content, index) => {
      const id = content.replace(/(?:^|\s)#.*/s, '').trim();
      if (id === '') return [];
      if (VM_ID.test(id) && !/^[.:@-]|[.:@-]$/.test(id)) return id;
      const problem = `has ${quotedExcerpt(id)}, which cannot be the ID of a VM: write one ID per line, or begin the line with #`;
      throw lineError(file, index + 1, `${problem}. Nothing was changed`);
    });
}
