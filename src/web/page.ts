import type { Connection } from './connection.ts';
import type { Store } from './store.ts';

/** The parts of the store that every page receives. */
export interface PageProps extends Readonly<Pick<Store, 'client' | 'route' | 'can'>> {
  readonly live: Connection;
}
