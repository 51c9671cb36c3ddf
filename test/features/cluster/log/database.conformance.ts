import { after, before, type TestContext } from 'node:test';
import type { Engine } from '../../../../src/features/cluster/log/engine.ts';
import type { LogStore } from '../../../../src/features/cluster/log/store.ts';
import { conformance } from '../../../core/store/conformance.ts';
import { conformance as historyConformance } from '../../../core/store/history.conformance.ts';
import { engineConformance } from './engine.conformance.ts';
import { Numbered } from './numbered.ts';

/** A database that runs as long as the suites. */
export interface Database {
  /** The name of a place that nobody else uses. */
  place(): string;
  engine(place: string): Engine;
  /** A store; it is closed with the test. */
  store(t: TestContext, place: string): LogStore;
  /** Discards what a watch would need to deliver the past of a place. */
  compact(place: string): Promise<unknown>;
  stop(): Promise<void>;
}

/**
 * The suites of all ports that a log in a database implements.
 *
 * @param ports `engine` leaves out the store and its history, which reach the database only through the engine
 */
export function databaseConformance(
  name: string,
  start: () => Promise<Database>,
  ports: 'all' | 'engine' = 'all',
): void {
  let database: Database;
  before(async () => {
    database = await start();
  });
  after(() => database.stop());

  engineConformance({
    name,
    place: (t) => {
      const place = database.place();
      return {
        engine: () => {
          const engine = database.engine(place);
          t.after(() => engine.close());
          return engine;
        },
        compact: async () => {
          await database.compact(place);
        },
      };
    },
  });
  if (ports === 'engine') return;

  conformance({
    name,
    place: (t) => {
      const place = database.place();
      return Promise.resolve(() => database.store(t, place));
    },
  });

  historyConformance({
    name,
    place: (t) => {
      const store = database.store(t, database.place());
      const history = new Numbered(store.history);
      const open: LogStore['open'] = (deliver) => store.open(deliver);
      const commit: LogStore['commit'] = (events) => store.commit(events);
      return Promise.resolve(Object.assign(Object.create(store) as LogStore, { history, open, commit }));
    },
  });
}
