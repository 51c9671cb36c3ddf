import { useEffect, useState } from 'preact/hooks';

/** Whether a page has been drawn with what it has loaded. What waits for this does not delay the first frame. */
export function useDrawn(loaded: unknown): boolean {
  const [isDrawn, setDrawn] = useState(false);
  useEffect(() => setDrawn(loaded !== undefined), [loaded]);
  return isDrawn;
}
