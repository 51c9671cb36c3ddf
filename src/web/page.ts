import type { OperationId } from '../access/rules.ts';
import type { Client } from '../client/client.ts';
import type { Live } from './live.ts';
import type { Route } from './route.ts';

/** What every page gets. */
export interface PageProps {
  readonly client: Client;
  /** Undefined: the role of the caller does not permit it. */
  readonly live: Live | undefined;
  readonly route: Route;
  /** Whether the role of the caller permits an operation. */
  readonly can: (operation: OperationId) => boolean;
}
