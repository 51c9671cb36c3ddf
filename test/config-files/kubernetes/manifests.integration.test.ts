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
  it('the Helm chart passes helm lint --strict', async () => {
    assert.match(await helm(['lint', '--strict', CHART]), / 0 chart\(s\) failed/);
  });

  for (const { name, objects } of manifests) {
    it(`${name}.yaml matches the rendered Helm chart (to update it: npm run manifests)`, async () => {
      assert.ok(readFileSync(`${FOLDER}${name}.yaml`, 'utf8') === (await manifestText(name)));
    });

    it(`the pods in ${name}.yaml meet PodSecurity's restricted level, and have read-only files`, () => {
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

  it('the Helm chart renders only valid Kubernetes fields, with every chart setting', async () => {
    const rendered = [...manifests.flatMap(({ objects }) => objects), ...objectsIn(await render(['--values', FULL]))];
    assert.deepEqual(faultsOfFields(rendered), []);
  });

  it('the Helm chart can give its pods an AWS or Azure workload identity, and creates no Kubernetes Secret', async () => {
    const objects = objectsIn(await render(['--values', FULL]));
    const { metadata } = objects.find(({ kind }) => kind === 'ServiceAccount') ?? assert.fail();
    assert.match(metadata.annotations?.['eks.amazonaws.com/role-arn'] ?? '', /^arn:/);
    const [set] = statefulSets(objects);
    assert.equal(set?.spec?.template.spec?.serviceAccountName, metadata.name);
    assert.equal(set?.spec?.template.metadata?.labels?.['azure.workload.identity/use'], 'true');
    assert.ok(![...objects, ...manifests.flatMap((each) => each.objects)].some(({ kind }) => kind === 'Secret'));
  });

  it('the checks of Kubernetes manifests detect an unknown field and an added privilege', () => {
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

  it('the Helm chart refuses unknown settings, and several nodes without a shared database', async () => {
    for (const [setting, message] of [
      ['ectd.included=true', /'ectd' not allowed/],
      ['replicas=2', /database that they share/],
      ['etcd.endpoints={http://a},postgres.secret=b', /only one of/],
    ] as const) {
      await assert.rejects(render(['--set', setting]), message);
    }
  });

  it('the Helm chart passes the numbers of a values file to the server as they are written', async () => {
    const [set] = statefulSets(objectsIn(await render(['--values', FULL])));
    const { args = [] } = set?.spec?.template.spec?.containers[0] ?? {};
    assert.ok(args.includes('--compact-bytes=33554432'), args.join(' '));
  });

  it('the Helm chart has the same version as ippool', () => {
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
