import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { helm, missingHelm } from '../../support/programs/helm.ts';
import { faultsOfFields } from './fields.ts';
import {
  CHART,
  FOLDER,
  type KubernetesObject,
  MANIFESTS,
  manifestText,
  objectsIn,
  render,
  statefulSets,
} from './manifest.ts';
import { violationsOf } from './restricted.ts';

const manifests = MANIFESTS.map((name) => ({
  name,
  objects: objectsIn(readFileSync(`${FOLDER}${name}.yaml`, 'utf8')),
}));
const FULL = fileURLToPath(new URL('./full.yaml', import.meta.url));

describe('config/kubernetes', { skip: missingHelm() }, () => {
  it('is a chart without faults', async () => {
    assert.match(await helm(['lint', '--strict', CHART]), / 0 chart\(s\) failed/);
  });

  for (const { name, objects } of manifests) {
    it(`has ${name}.yaml as the chart renders it: npm run manifests`, async () => {
      assert.ok(readFileSync(`${FOLDER}${name}.yaml`, 'utf8') === (await manifestText(name)));
    });

    it(`has only pods in ${name}.yaml that PodSecurity calls restricted, and whose files cannot be changed`, () => {
      for (const { spec } of statefulSets(objects)) {
        const pod = spec?.template.spec;
        assert.ok(pod);
        assert.deepEqual(violationsOf(pod), []);
        for (const { securityContext } of [...pod.containers, ...(pod.initContainers ?? [])]) {
          assert.equal(securityContext?.readOnlyRootFilesystem, true);
        }
      }
    });
  }

  it('has only fields that Kubernetes knows, with every setting of the chart', async () => {
    const rendered = [...manifests.flatMap(({ objects }) => objects), ...objectsIn(await render(['--values', FULL]))];
    assert.deepEqual(faultsOfFields(rendered), []);
  });

  it('gives its pods the identity that a cloud knows, and makes no secrets of its values', async () => {
    const objects = objectsIn(await render(['--values', FULL]));
    const { metadata } = objects.find(({ kind }) => kind === 'ServiceAccount') ?? assert.fail();
    assert.match(metadata.annotations?.['eks.amazonaws.com/role-arn'] ?? '', /^arn:/);
    const [set] = statefulSets(objects);
    assert.equal(set?.spec?.template.spec?.serviceAccountName, metadata.name);
    assert.equal(set?.spec?.template.metadata?.labels?.['azure.workload.identity/use'], 'true');
    assert.ok(![...objects, ...manifests.flatMap((each) => each.objects)].some(({ kind }) => kind === 'Secret'));
  });

  it('would not pass these checks with an unknown field, or with a privilege', () => {
    const [set] = statefulSets(manifests[0]?.objects ?? []);
    const pod = set?.spec?.template.spec;
    const [container] = pod?.containers ?? [];
    assert.ok(set?.spec && pod && container);
    const changed = (change: object) => ({ ...pod, containers: [{ ...container, ...change }] });
    const probe = { ...set, spec: { ...set.spec, template: { spec: changed({ livenesProbe: {} }) } } };
    assert.match(faultsOfFields([probe as KubernetesObject]).join(), /livenesProbe.* does not exist/);
    const securityContext = { ...container.securityContext, allowPrivilegeEscalation: true, capabilities: {} };
    const violations = ['ippool: allowPrivilegeEscalation', 'ippool: capabilities'];
    assert.deepEqual(violationsOf(changed({ securityContext })), violations);
    assert.deepEqual(violationsOf({ ...pod, hostNetwork: true, volumes: [{ name: 'a', hostPath: { path: '/' } }] }), [
      'hostNetwork',
      'volume a',
    ]);
  });

  it('refuses settings that it does not have, and several nodes without a shared database', async () => {
    for (const [setting, message] of [
      ['ectd.included=true', /'ectd' not allowed/],
      ['replicas=2', /database that they share/],
      ['etcd.endpoints={http://a},postgres.secret=b', /only one of/],
    ] as const) {
      await assert.rejects(render(['--set', setting]), message);
    }
  });

  it('has the version of ippool', () => {
    const { version } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8')) as {
      version: string;
    };
    const chart = readFileSync(`${CHART}/Chart.yaml`, 'utf8');
    assert.deepEqual(
      [...chart.matchAll(/^(?:v|appV)ersion: (.*)$/gm)].map(([, found]) => found),
      [version, version],
    );
  });
});
