import { createInterface } from 'node:readline';
import { isatty } from 'node:tty';
import { STANDARD_INPUT } from '../config/input-file.ts';
import { SETTINGS_BYTES } from '../input/limits.ts';
import { readText } from './file.ts';
import type { Output } from './output/output.ts';

/** Reads standard input. At a terminal, it prompts for one line, and does not show what is typed. */
export async function readSecret(out: Output, prompt: string): Promise<string> {
  // Using process.stdin would make a pipe non-blocking, and reading from a slow writer would then fail.
  if (!isatty(STANDARD_INPUT)) return readText('-', 'standard input', { limit: SETTINGS_BYTES }).trim();
  // This turns the terminal's echo off, and has no output for its own.
  const lines = createInterface({ input: process.stdin, terminal: true });
  lines.on('SIGINT', () => process.kill(process.pid, 'SIGINT'));
  out.stderr.write(prompt);
  try {
    for await (const line of lines) return line.trim();
    return '';
  } finally {
    lines.close();
    out.stderr.write('\n');
  }
}
