import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { oldestNode } from '../../src/base/process/version.ts';

interface Job {
  readonly uses?: string;
  readonly if?: string;
  readonly needs?: string;
  readonly steps?: readonly { uses?: string; if?: string; run?: string }[];
  readonly container?: string | { image: string };
}

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const jobsOf = (name: string) => (parse(read(`.github/workflows/${name}.yml`)) as { jobs: Record<string, Job> }).jobs;
const imageOf = (job?: Job) => (typeof job?.container === 'object' ? job.container.image : job?.container);

// CI checks their syntax with actionlint.
describe('the workflows', () => {
  const test = jobsOf('test');
  const release = jobsOf('release');

  it('the CI workflows build no release file before the tests have passed', () => {
    const followsTests = (job?: Job): boolean =>
      job?.needs === undefined ? job?.uses === './.github/workflows/test.yml' : followsTests(release[job.needs]);
    for (const [name, job] of Object.entries(release)) assert.ok(followsTests(job), name);
  });

  it('the CI workflows run the tests for a release on a tag, and only there', () => {
    const step = test.quick?.steps?.find(({ run }) => run?.includes('.ci/run'));
    assert.equal(step?.run, "bash .ci/run ${{ github.ref_type == 'tag' && 'release' || '' }} ${{ matrix.part }}");
  });

  it('the CI workflows and the Docker image use the Node.js version that package.json requires', () => {
    const required = `node:${oldestNode()}-bookworm`;
    assert.equal(/^ARG BASE=(.*)$/m.exec(read('Dockerfile'))?.[1], `${required}-slim`);
    for (const job of [...Object.values(test), release.package, jobsOf('site').build]) {
      assert.equal(imageOf(job), required);
    }
  });

  it('the CI workflows measure the coverage once a week', () => {
    const job = Object.values(test).find(({ steps }) => steps?.some(({ run }) => run === 'npm run coverage'));
    assert.match(job?.if ?? '', /== 'schedule'/);
  });

  it('every CI test job uploads its artifacts even if the job has failed', () => {
    for (const [name, { steps = [] }] of Object.entries(test)) {
      const upload = steps.find(({ uses }) => uses?.startsWith('actions/upload-artifact@'));
      assert.match(upload?.if ?? '', /always\(\)/, name);
    }
  });

  it('the CI workflows use no action that needs Node.js 20', () => {
    // Versions whose action.yml says `using: node24`.
    const checked: Record<string, number> = {
      'actions/checkout': 7,
      'actions/upload-artifact': 7,
      'mamba-org/setup-micromamba': 3,
    };
    const steps = [...Object.values(test), ...Object.values(release)].flatMap((job) => job.steps ?? []);
    for (const action of steps.flatMap(({ uses }) => uses ?? [])) {
      const [name = '', version] = action.split('@v');
      assert.ok(Number(version) >= (checked[name] ?? Infinity), action);
    }
  });
});
