// Shortens output for the list of failures. The end of a long log is often all that a CI service keeps.
const MAX_LINES = 8;
export const MAX_LINE_LENGTH = 600;
const STACK_FRAME = /^ +at .*/gm;

/** The beginning of some output, on one line. */
export function excerptOf(output: string): string {
  const lines = output.match(/\S.*/g) ?? [];
  return lines
    .slice(0, MAX_LINES)
    .map((line) => line.slice(0, MAX_LINE_LENGTH))
    .join(' | ');
}

/** One line for the message of a printed error, and one for its stack without the frames of Node itself. */
export function errorExcerptOf(error: string): string[] {
  const frames = error.match(STACK_FRAME)?.filter((frame) => /:\d+:\d+/.test(frame) && !frame.includes('node:')) ?? [];
  return [error.replace(STACK_FRAME, ''), frames.join('\n')].map(excerptOf).filter(Boolean);
}
