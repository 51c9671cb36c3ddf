import type * as ServeFlagsModule from '../../../src/cli/flags/serve-flags.ts';
import type * as LoadModule from '../../../src/config/load.ts';
import { importSource } from './checkout.ts';

/** Some variables are read only together with a flag. */
const FLAGS = [{}, { postgres: 'postgres://localhost/ippool' }, { 'postgres-schema': 'ippool' }, { limits: 'dotmac' }];

/** Loads the settings of `serve` in several ways, without starting it, so that it reads all of its variables. */
export async function readServerVariables(root: string): Promise<void> {
  const { loadConfig } = await importSource<typeof LoadModule>(root, 'load');
  const { serveFlags } = await importSource<typeof ServeFlagsModule>(root, 'serveFlags');
  for (const flags of FLAGS) loadConfig(flags, undefined, process.env, 'ippool');
  serveFlags({ cluster: true }, process.env);
}
