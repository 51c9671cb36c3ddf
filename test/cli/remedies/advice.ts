import assert from 'node:assert/strict';
import { ippool } from '../in-process.ts';

/** Returns the line with this command that a message advises, without "ippool", up to the end of its clause. */
export function adviceIn(message: string, command: string): string {
  const pattern = new RegExp(`ippool (${command} .*?)(?=[,;.] |[)"]| \\(| && |$)`, 'm');
  return pattern.exec(message)?.[1] ?? assert.fail(`No advice in: ${message}`);
}

/** Runs the advised line, with any further arguments. */
export function runAdvice(message: string, command: string, more: string[] = [], env: Record<string, string> = {}) {
  return ippool([...adviceIn(message, command).split(' '), ...more], { env });
}
