import { createInterface } from 'node:readline';
import { isatty } from 'node:tty';
import { STANDARD_INPUT } from '../../config/input-file.ts';
import { SETTINGS_BYTES } from '../../base/input/limits.ts';
import { readText } from './file.ts';
import type { Output } from '../output/output.ts';

/** Reads standard input. At a terminal, it prompts for one line, and does not show what is typed. */
export async function readSecret(out: Output, prompt: string): Promise<string> {
  // Using process.stdin would make a pipe non-blocking, and reading from a slow writer would then fail.
  if (!isatty(STANDARD_INPUT)) return readText('-', 'standard input', SETTINGS_BYTES).trim();
  // In terminal mode, readline turns off the terminal's echo. Without an output stream, it does not echo the input itself either.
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
