/** Replaces characters that would move the cursor or reverse the text: a description may contain anything. */
export function printable(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Cf}]/gu, '?');
}
