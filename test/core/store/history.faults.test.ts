import { conformance } from './history.conformance.ts';
import { Place } from './journal/place.ts';

// Every commit is in a separate file, and most files are already history.
conformance({
  name: 'journal, compacted after every batch',
  place: async (t) => (await Place.make(t)).journal({ compactBytes: 1, compactRatio: 0 }),
});
