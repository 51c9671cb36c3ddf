import { editDistance } from '../../api/values/edit-distance.ts';

/** Returns `. Did you mean …?`, or an empty string if no candidate is close to the word. */
export function didYouMean(word: string, candidates: readonly string[]): string {
  const found = nearest(word, candidates);
  return found === undefined ? '' : `. Did you mean ${found}?`;
}

/**
 * Returns the candidate with the smallest edit distance, allowing one edit per three letters. Falls back to a candidate that begins with
 * the word.
 */
export function nearest(word: string, candidates: readonly string[]): string | undefined {
  const letters = word.replace(/^-+/, '');
  const limit = Math.max(1, Math.floor(letters.length / 3));
  const close = candidates
    .map((candidate) => ({ candidate, edits: editDistance(word.toLowerCase(), candidate) }))
    .filter(({ edits }) => edits <= limit)
    .sort((a, b) => a.edits - b.edits);
  return close[0]?.candidate ?? candidates.find((candidate) => letters.length > 1 && candidate.startsWith(word));
}
