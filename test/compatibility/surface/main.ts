// Prints the public surface of a built checkout as JSON. Its arguments are CHECKOUT [SERVER]; see extract.ts.
// It is a process of its own because it replaces the environment, the working directory, and standard output.
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { apiOf, type OpenApi } from './api.ts';
import { hasSource, withServer } from './checkout.ts';
import { hookOf } from './hook.ts';
import { outputOf } from './output.ts';
import { routesOf } from './routes.ts';
import { commandsOf, errorsOf, settingsOf } from './tables.ts';
import { cliOf, watchEnvironment } from './terminal.ts';
import { readablePaths } from './types.ts';
import { readServerVariables } from './variables.ts';

const root = realpathSync(process.argv[2] ?? '.');
const serverRoot = realpathSync(process.argv[3] ?? root);
const folder = mkdtempSync(join(tmpdir(), 'ippool-surface-'));
process.chdir(folder);
try {
  const surface = await withServer(
    serverRoot,
    [
      '--data',
      'data',
      ...(hasSource(serverRoot, 'server/integration') ? ['--ovn', '--webhook-allow', '127.0.0.1'] : []),
    ],
    async ({ url }) => {
      const document = (await (await fetch(`${url}/api/v1/openapi.json`)).json()) as OpenApi;
      const routes = await routesOf(serverRoot, url, document);
      const run = await cliOf(root);
      const variables = watchEnvironment(root, { IPPOOL_SERVER: url, USER: 'anna' });
      const { output, types } = await outputOf(run, url, readablePaths(document));
      if (serverRoot !== root) return { output, types };
      await readServerVariables(root);
      // These load the TypeScript compiler.
      const [{ clientOf, libraryOf }, { formatsOf }] = await Promise.all([
        import('./client.ts'),
        import('./formats.ts'),
      ]);
      return {
        api: apiOf(document),
        routes,
        errors: await errorsOf(root),
        commands: await commandsOf(root),
        output,
        types,
        settings: await settingsOf(root),
        variables: [...variables].sort(),
        client: await clientOf(root),
        library: await libraryOf(root),
        hook: hookOf(root),
        formats: await formatsOf(root),
      };
    },
  );
  console.log(JSON.stringify(surface));
} finally {
  rmSync(folder, { recursive: true, force: true });
}
