/**
 * Parses JSON, or returns undefined if it is invalid. The error of `JSON.parse` is dropped because it quotes the text, which may be secret.
 */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
