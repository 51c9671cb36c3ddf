import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { ConfigMap, Container, EnvVar, Probe } from 'kubernetes-types/core/v1.js';
import type { ComposeService } from '../../support/compose-file.ts';
import { quoted } from '../../support/programs/machine.ts';

/** A container of a pod that this machine can run. */
export interface RunnableContainer {
  /** The name of the pod in its network. */
  readonly name: string;
  readonly service: ComposeService;
  readonly probes: readonly Probe[];
  readonly container: Container;
}

/**
 * The containers of a StatefulSet whose image is known here, with the arguments and variables that Kubernetes gives them. Volumes
 * have the names that the pod gives them, those of claims one for each pod.
 *
 * @param configMaps those of the manifest
 * @param replicas how many pods; all by default
 */
export function containersOf(
  { metadata, spec }: StatefulSet,
  configMaps: readonly ConfigMap[],
  replicas = spec?.replicas,
): RunnableContainer[] {
  const { containers = [], initContainers = [], volumes = [] } = spec?.template.spec ?? {};
  const known = [...initContainers, ...containers].filter(({ image = '' }) => /^ippool:|\/etcd:/.test(image));
  return Array.from({ length: replicas ?? 1 }, (_, index) => `${metadata?.name ?? ''}-${index}`).flatMap((pod) =>
    known.map((container) => {
      const {
        image = '',
        args = [],
        env = [],
        volumeMounts = [],
        startupProbe,
        livenessProbe,
        readinessProbe,
      } = container;
      const environment = Object.fromEntries(
        env.map((variable) => [variable.name, valueOf(variable, pod, configMaps)]),
      );
      const isShared = (volume: string) => volumes.some(({ name }) => name === volume);
      return {
        name: `${pod}.${spec?.serviceName ?? ''}`,
        service: {
          image,
          environment,
          command: args.map((word) =>
            word.replaceAll(/\$\((\w+)\)/g, (whole, name: string) => environment[name] ?? whole),
          ),
          volumes: volumeMounts.map(
            ({ name, mountPath }) => `${isShared(name) ? name : `${pod}-${name}`}:${mountPath}`,
          ),
        },
        probes: [startupProbe, livenessProbe, readinessProbe].filter((probe) => probe !== undefined),
        container,
      };
    }),
  );
}

/** The line of shell that does what the kubelet does for a probe. @param address of the pod */
export function commandOf({ httpGet, exec }: Probe, { name, container }: RunnableContainer, address: string): string {
  if (exec?.command) {
    const [program, ...args] = exec.command;
    const words = program === 'node' ? [process.execPath, ...args] : ['busybox', ...exec.command];
    return `ip netns exec ${name} ${words.map(quoted).join(' ')}`;
  }
  const port = container.ports?.find((one) => one.name === httpGet?.port)?.containerPort;
  if (httpGet?.path === undefined || port === undefined) throw new Error('a probe needs a path and the name of a port');
  const url = `${httpGet.scheme ?? 'HTTP'}://${address}:${port}${httpGet.path}`;
  return `curl --silent --fail --insecure --max-time 5 ${quoted(url)}`;
}

function valueOf({ name, value, valueFrom }: EnvVar, pod: string, configMaps: readonly ConfigMap[]): string {
  const { fieldRef, configMapKeyRef } = valueFrom ?? {};
  let found = value;
  if (fieldRef) found = { 'metadata.name': pod, 'metadata.namespace': 'default' }[fieldRef.fieldPath];
  if (configMapKeyRef) {
    found = configMaps.find(({ metadata }) => metadata?.name === configMapKeyRef.name)?.data?.[configMapKeyRef.key];
  }
  if (found === undefined) throw new Error(`${name} has no value here`);
  return found;
}
