import type { LiveConnection } from './connection.ts';
import type { ConsoleStore } from './store.ts';

/** The parts of the store that every page receives. */
export interface PageProps extends Readonly<Pick<ConsoleStore, 'client' | 'route' | 'can'>> {
  readonly live: LiveConnection;
}
