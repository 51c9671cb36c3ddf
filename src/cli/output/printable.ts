/** Replaces characters that would move the cursor or reverse the text: a description may contain anything. */
export function printable(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Cf}]/gu, '?');
}

/** A message may quote a file, a path, or the name of a VM, with line breaks and escape sequences. */
export function oneLine(text: string): string {
  return printable(text.replaceAll(/\s*[\r\n]\s*/g, ' '));
}
