// The schemas of the files that users write. Like a request, such a file must stay valid.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { requestSchemaOf, type Schema } from './api.ts';
import { evaluateIn } from './checkout.ts';

const AGENT_SETTINGS = 'features/hypervisors/agent/settings.ts';
const CHART = 'config/kubernetes/ippool';

/** The schema in a constant of a module below `src/`. */
export async function schemaIn(root: string, path: string, name: string): Promise<Schema> {
  return requestSchemaOf(await evaluateIn(root, path, name));
}

/** The schema and the defaults of agent.json. */
export async function agentOf(root: string) {
  const { schema, defaults } = await evaluateIn<{ schema: object; defaults: object }>(
    root,
    AGENT_SETTINGS,
    '{ schema: SettingsFile, defaults: { ...withDefaults({}), hypervisor: hypervisorOf({}) } }',
  );
  // The default of `host` is the name of this machine.
  return { schema: requestSchemaOf(schema), defaults: { ...defaults, host: undefined } };
}

/** The schema and the defaults of the chart's values. */
export function helmOf(root: string) {
  const read = (name: string) => readFileSync(join(root, CHART, name), 'utf8');
  const defaults = parse(read('values.yaml'));
  // A release may update etcd.
  delete defaults.etcd?.image;
  return { schema: requestSchemaOf(JSON.parse(read('values.schema.json'))), defaults };
}
