import assert from 'node:assert/strict';
import { unwrappedText } from '../support/page.ts';
import type { Hypervisor } from '../support/programs/hypervisor.ts';
import { reconciled } from './node.ts';

/** The blocks of shell in the Proxmox guide. */
export function guideBlocks(): string[] {
  return Array.from(
    unwrappedText('docs/guides/proxmox.md').matchAll(/^```shell\n([^]*?)\n```$/gm),
    ([, block]) => block,
  );
}

/** Runs each command of a block, and checks the `# >` lines after it. @returns the output of the last one */
export async function runBlock(node: Hypervisor, block: string): Promise<string> {
  let output = '';
  for (const [command = '', ...expected] of block.split(/\n(?!# >)/).map((text) => text.split('\n# > '))) {
    if (command.startsWith('#')) continue;
    if (command.startsWith('ippool vm show')) await reconciled(node);
    output = await node.run(command);
    for (const line of expected) assert.ok(output.includes(line.replace('SECRET', '')), `${command}\n${output}`);
  }
  return output;
}
