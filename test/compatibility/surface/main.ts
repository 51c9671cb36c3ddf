// Prints the public surface of a built checkout as JSON. Its arguments are CHECKOUT [SERVER]; see extract.ts.
// It is a process of its own because it replaces the environment, the working directory, and standard output.
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { alertsOf, checkCodesOf } from './alarms.ts';
import { apiOf, type OpenApi } from './api.ts';
import { withServer } from './checkout.ts';
import { cniOf, netboxOf } from './integrations.ts';
import { outputOf } from './output.ts';
import { probeOvn, routesOf } from './routes.ts';
import { agentOf, helmOf } from './schemas.ts';
import { hookOf, scriptsOf } from './scripts.ts';
import { commandsOf, errorsOf, settingsOf } from './tables.ts';
import { cliOf, watchEnvironment } from './terminal.ts';
import { readablePaths } from './types.ts';
import { readServerVariables } from './variables.ts';

const root = realpathSync(process.argv[2] ?? '.');
const serverRoot = realpathSync(process.argv[3] ?? root);
const folder = mkdtempSync(join(tmpdir(), 'ippool-surface-'));
process.chdir(folder);
try {
  const features = ['--ovn', '--webhook-allow', '127.0.0.1'];
  const surface = await withServer(serverRoot, ['--data', 'data', ...features], async ({ url }) => {
    const document = (await (await fetch(`${url}/api/v1/openapi.json`)).json()) as OpenApi;
    return serverRoot === root ? wholeSurface(url, document) : outputOnly(url, document);
  });
  console.log(JSON.stringify(surface));
} finally {
  rmSync(folder, { recursive: true, force: true });
}

function environmentFor(url: string) {
  return { IPPOOL_SERVER: url, USER: 'anna' };
}

async function outputOnly(url: string, document: OpenApi) {
  // As in the recording, where these requests have left their traces in the server.
  await probeOvn(url);
  const run = await cliOf(root);
  process.env = environmentFor(url);
  return outputOf(run, url, readablePaths(document));
}

async function wholeSurface(url: string, document: OpenApi) {
  const routes = await routesOf(root, url, document);
  const run = await cliOf(root);
  const variables = watchEnvironment(root, environmentFor(url));
  const { output, types } = await outputOf(run, url, readablePaths(document));
  await readServerVariables(root);

  // These load the TypeScript compiler.
  const [{ clientOf, libraryOf }, { formatsOf }] = await Promise.all([import('./client.ts'), import('./formats.ts')]);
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
    alerts: alertsOf(root),
    'check-codes': await checkCodesOf(root),
    netbox: await netboxOf(root),
    cni: await cniOf(root),
    agent: await agentOf(root),
    helm: helmOf(root),
    scripts: scriptsOf(root),
  };
}
