/** Replaces characters that would move the cursor or reverse the text: a description may contain anything. */
export function printable(text: string): string {
  // Most texts are ASCII, and this pattern is slow to compile.
  return isAscii(text) ? text : text.replaceAll(/[\p{Cc}\p{Cf}]/gu, '?');
}

/** Whether a text has only printable ASCII characters. */
export function isAscii(text: string): boolean {
  return /^[ -~]*$/.test(text);
}

/** Makes a message safe to print on one line. It may quote a file, a path, or a VM's name that has line breaks or escape sequences. */
export function oneLine(text: string): string {
  return printable(text.replaceAll(/\s*[\r\n]\s*/g, ' '));
}
