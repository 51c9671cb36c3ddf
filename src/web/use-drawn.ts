import { useEffect, useState } from 'preact/hooks';

/** Whether the page has been painted with its loaded data. Content that waits for this does not delay the first frame. */
export function useDrawn(loaded: unknown): boolean {
  const [isDrawn, setDrawn] = useState(false);
  useEffect(() => setDrawn(loaded !== undefined), [loaded]);
  return isDrawn;
}
