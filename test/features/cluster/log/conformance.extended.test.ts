import type { LogStore } from '../../../../src/features/cluster/log/store.ts';
import { conformance } from '../../../core/store/conformance.ts';
import { conformance as historyConformance } from '../../../core/store/history.conformance.ts';
import { engineConformance } from './engine.conformance.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';
import { Numbered } from './numbered.ts';

engineConformance({
  name: 'in memory',
  place: () => {
    const shelf = new Shelf();
    return { engine: () => new MemoryEngine(shelf), compact: () => Promise.resolve().then(() => shelf.compact()) };
  },
});

conformance({
  name: 'log',
  place: (t) => {
    const shelf = new Shelf();
    return Promise.resolve(() => logStore(t, new MemoryEngine(shelf)));
  },
});

for (const segmentBytes of [undefined, 100]) {
  historyConformance({
    name: segmentBytes === undefined ? 'log' : 'log, archived',
    place: (t) => {
      const store = logStore(t, new MemoryEngine(), segmentBytes === undefined ? {} : { segmentBytes });
      const history = new Numbered(store.history);
      const open: LogStore['open'] = (deliver) => store.open(deliver);
      const commit: LogStore['commit'] = (events) => store.commit(events);
      return Promise.resolve(Object.assign(Object.create(store) as LogStore, { history, open, commit }));
    },
  });
}
