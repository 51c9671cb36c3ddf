import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import { format, resolveConfig } from 'prettier';
import { parseAllDocuments } from 'yaml';
import { helm } from '../../support/programs/helm.ts';

export const FOLDER = fileURLToPath(new URL('../../../config/kubernetes/', import.meta.url));
export const CHART = `${FOLDER}ippool`;
/** Each is config/kubernetes/NAME.yaml, made of the chart with values/NAME.yaml. */
export const MANIFESTS = ['single', 'cluster', 'sidecar'] as const;

/** An object of Kubernetes, of any kind. */
export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
}

/** What the chart makes of some values. @param values as arguments of helm */
export async function render(values: readonly string[]): Promise<string> {
  return helm(['template', 'ippool', CHART, ...values]);
}

/** The text of a manifest for kubectl: what the chart renders, with the first comment of its values. */
export async function manifestText(name: (typeof MANIFESTS)[number]): Promise<string> {
  const values = `${FOLDER}values/${name}.yaml`;
  const [about = ''] = readFileSync(values, 'utf8').split('\n');
  // A manifest must not contain a key, so it names a Secret that the user creates.
  const secret = name === 'cluster' ? ['--set', 'etcd.tls=ippool-etcd-tls'] : [];
  const objects = (await render(['--values', values, ...secret])).replaceAll(/^# Source: .*\n/gm, '');
  const text = `${about}\n# docs/operate/kubernetes.md says how to use it. \`npm run manifests\` writes it, from the chart.\n${objects}`;
  const filepath = `${FOLDER}${name}.yaml`;
  return format(text, { ...(await resolveConfig(filepath)), filepath });
}

export function objectsIn(text: string): readonly KubernetesObject[] {
  return parseAllDocuments(text).map((document) => {
    if (document.errors[0]) throw document.errors[0];
    return document.toJS() as KubernetesObject;
  });
}

export function statefulSets(objects: readonly KubernetesObject[]): readonly StatefulSet[] {
  return objects.filter(({ kind }) => kind === 'StatefulSet') as readonly StatefulSet[];
}
