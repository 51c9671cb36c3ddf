import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { ConfigMap } from 'kubernetes-types/core/v1.js';
import { RAISED_LIMITS_ENV } from '../../support/limit.ts';
import { makeCertificates } from '../../support/programs/certificates.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { missingHelm } from '../../support/programs/helm.ts';
import { Machine, missingMachine } from '../../support/programs/machine.ts';
import { ComposeProject } from '../compose-project.ts';
import { FOLDER, MANIFESTS, objectsIn, render, statefulSets } from './manifest.ts';
import { commandOf, containersOf } from './pods.ts';

const TOKEN = 'a-secret-of-at-least-32-letters-and-digits';
const skip = missingEtcd() || missingHelm() || missingMachine({ busybox: 'busybox-static' });

/** Starts the pods of a manifest, waits until they pass their probes, and allocates an address in ippool's pod. */
async function assertServes(t: TestContext, manifest: string, scheme: 'http' | 'https'): Promise<void> {
  const objects = objectsIn(manifest);
  const configMaps = objects.filter(({ kind }) => kind === 'ConfigMap') as ConfigMap[];
  // The nodes of a cluster differ in their names only, so one is enough.
  const containers = statefulSets(objects).flatMap((set) =>
    containersOf(set, configMaps, set.metadata?.name === 'ippool' ? 1 : undefined),
  );
  const machine = await Machine.make([], [], RAISED_LIMITS_ENV);
  t.after(() => machine.stop());
  const volume = (path: string) => join(machine.folder, 'volumes', path);
  mkdirSync(volume('admin-token'), { recursive: true });
  writeFileSync(volume('admin-token/token'), TOKEN);
  const { cert, key } = makeCertificates(volume('tls'));
  renameSync(cert, volume('tls/tls.crt'));
  renameSync(key, volume('tls/tls.key'));
  const services = Object.fromEntries(containers.map(({ name, service }) => [name, service]));
  const project = await ComposeProject.make(machine, services);
  await project.up();

  for (const container of containers) {
    for (const probe of container.probes) {
      await machine.until(commandOf(probe, container, project.addressOf(container.name)));
    }
  }
  const { name = '' } = containers.find(({ service }) => service.image?.startsWith('ippool')) ?? {};
  const request = `curl --silent --insecure --header 'Authorization: Bearer ${TOKEN}' --json '{"vm_id":"vm-1"}'`;
  const { stdout } = await machine.run(
    `ip netns exec ${name} ${request} ${scheme}://127.0.0.1:8080/api/v1/ip/allocate`,
  );
  assert.match(stdout, /"ip":"172\.16\.0\.\d+"/);
}

describe('the pods of config/kubernetes', { skip }, () => {
  for (const manifest of MANIFESTS) {
    it(`the pods of ${manifest}.yaml start, and pass their probes`, (t) =>
      assertServes(t, readFileSync(`${FOLDER}${manifest}.yaml`, 'utf8'), 'http'));
  }

  for (const [values, setting] of [
    ['sidecar', 'tls.secret=certificate'],
    ['single', 'settings.tls-auto=true'],
  ] as const) {
    it(`the chart's pod passes its probes over TLS, with values/${values}.yaml and ${setting}`, async (t) =>
      assertServes(t, await render(['--values', `${FOLDER}values/${values}.yaml`, '--set', setting]), 'https'));
  }
});
