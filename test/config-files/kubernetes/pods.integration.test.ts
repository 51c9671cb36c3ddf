import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { ConfigMap, Secret } from 'kubernetes-types/core/v1.js';
import { etcdctl, missingSeparateNodes } from '../../support/programs/separate-nodes.ts';
import { RAISED_LIMITS_ENV } from '../../support/limit.ts';
import { makeCertificates } from '../../support/programs/certificates.ts';
import { missingHelm } from '../../support/programs/helm.ts';
import { Machine, missingMachine } from '../../support/programs/machine.ts';
import { eventually } from '../../support/until.ts';
import { ComposeProject } from '../compose-project.ts';
import { FOLDER, MANIFESTS, objectsIn, render, statefulSets } from './manifest.ts';
import { commandOf, containersOf } from './pods.ts';

const TOKEN = 'a-secret-of-at-least-32-letters-and-digits';
const skip = missingSeparateNodes() || missingHelm() || missingMachine({ busybox: 'busybox-static' });

/** Starts the pods of a manifest, waits until they pass their probes, and allocates an address in ippool's pod. */
async function assertServes(
  t: TestContext,
  manifest: string,
  scheme: 'http' | 'https',
): Promise<{ machine: Machine; project: ComposeProject }> {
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
  const secret = objects.find(({ kind }) => kind === 'Secret') as Secret | undefined;
  mkdirSync(volume('etcd-tls'));
  for (const [name, text] of Object.entries(secret?.data ?? {})) {
    writeFileSync(volume(`etcd-tls/${name}`), text, 'base64');
  }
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
  return { machine, project };
}

describe('the pods of config/kubernetes', { skip }, () => {
  it("the pods of the chart's cluster start, and its etcd admits only those with the chart's certificate", async (t) => {
    const { machine, project } = await assertServes(
      t,
      await render(['--values', `${FOLDER}values/cluster.yaml`]),
      'http',
    );
    const keysAt = async (url: string, flags = '') => {
      const get = `${etcdctl()} --insecure-skip-tls-verify --command-timeout 2s get --prefix --keys-only ''`;
      return (await machine.run(`${get} --endpoints ${url} ${flags}`)).stdout;
    };
    const address = project.addressOf('ippool-etcd-0.ippool-etcd');
    const flagsFor = (folder: string) => `--cert volumes/${folder}/tls.crt --key volumes/${folder}/tls.key`;

    await eventually(async () => assert.match(await keysAt(`https://${address}:2379`, flagsFor('etcd-tls')), /ippool/));
    for (const port of [2379, 2380]) {
      const url = `https://${address}:${port}`;
      const keys = await Promise.all([keysAt(url), keysAt(url, flagsFor('tls')), keysAt(url.replace('https', 'http'))]);
      assert.deepEqual(keys, ['', '', '']);
    }
  });

  for (const manifest of MANIFESTS.filter((name) => name !== 'cluster')) {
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
