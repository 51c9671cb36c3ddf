import type { Output } from '../output/output.ts';

/** Whether a person can answer a question. */
export function canAsk(out: Output): boolean {
  return !out.isJson && out.stdout.isTTY === true && out.stderr.isTTY === true && process.stdin.isTTY;
}

/** Asks a yes-or-no question. Without a terminal, or with JSON output, it returns false without asking, so a script never waits. */
export async function confirm(out: Output, question: string): Promise<boolean> {
  if (!canAsk(out)) return false;
  const { createInterface } = await import('node:readline');
  await out.flush();
  out.stderr.write(`${question} [y/N] `);
  const lines = createInterface({ input: process.stdin });
  try {
    for await (const line of lines) return /^y(?:es)?$/i.test(line.trim());
    return false;
  } finally {
    lines.close();
  }
}
