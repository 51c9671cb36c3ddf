import type { Connection } from './connection.ts';
import type { Store } from './store.ts';

/** What every page gets of the store. */
export interface PageProps extends Readonly<Pick<Store, 'client' | 'route' | 'can'>> {
  readonly live: Connection;
}
