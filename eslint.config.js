// The rules that need types are in .oxlintrc.json. Those here read one file at a time, so their results can be cached.
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { defineConfig } from 'eslint/config';
import tseslint from 'typescript-eslint';
import { rules } from './scripts/lint/rules.js';

const SOURCE = 'src/**/*.{ts,tsx}';

/** ESLint discards its cached results when the version of a plugin changes. */
const version = hash('sha256', readFileSync(new URL('scripts/lint/rules.js', import.meta.url)));

/** Turns a rule of scripts/lint/rules.js on for src/, except in these paths below it. */
const except = (rule, ...paths) => ({
  files: [SOURCE],
  ignores: paths.map((path) => `src/${path}`),
  rules: { [`ippool/${rule}`]: 'error' },
});

/** An array literal whose elements are all written out. */
const TUPLE = 'ArrayExpression:not(:has(> SpreadElement))';

export default defineConfig(
  {
    ignores: [
      'dist/',
      'coverage/',
      '.test-results/',
      'site/{dist,.vitepress/.temp}/',
      // Scripts that are not linted.
      'src/bin.cjs',
      'scripts/{build,bundle,setup}.mjs',
      'scripts/container/{app,files,system}.mjs',
      'scripts/web/bundle.mjs',
      'test/run.mjs',
      'test/bench/http/raw.mjs',
      'test/bench/restart/{holds,koa,lines}.mjs',
      'test/faults/siege/guesser.mjs',
    ],
  },
  {
    files: ['**/*.{ts,tsx,js,mjs,cjs}'],
    extends: [tseslint.configs.strict],
    plugins: { ippool: { meta: { name: 'ippool', version }, rules } },
  },
  {
    rules: {
      '@typescript-eslint/consistent-type-imports': 'error',
      // It refuses `Promise.withResolvers<void>()`.
      '@typescript-eslint/no-invalid-void-type': 'off',
      '@typescript-eslint/no-unused-vars': ['error', { ignoreRestSiblings: true, ignoreUsingDeclarations: true }],
    },
  },
  { files: ['test/**'], rules: { '@typescript-eslint/no-non-null-assertion': 'off' } },

  // Each line does one thing.
  {
    files: ['**/*.{ts,tsx}'],
    rules: {
      curly: ['error', 'multi-line', 'consistent'],
      'one-var': ['error', 'never'],
      'no-restricted-syntax': [
        'error',
        {
          selector: `VariableDeclarator[id.type=ArrayPattern] > ${TUPLE}, VariableDeclarator[id.type=ArrayPattern] > TSAsExpression > ${TUPLE}`,
          message: 'Declare each variable in a statement of its own.',
        },
        {
          selector: 'ExpressionStatement > CallExpression[callee.object.name=fc][callee.property.name=assert]',
          message: 'Await fc.assert, or the test ends before the property has been checked.',
        },
        {
          selector: `AssignmentExpression[left.type=ArrayPattern] > ${TUPLE}`,
          message: 'Assign each variable in a statement of its own. For a real swap, disable this rule on that line.',
        },
        {
          selector: ':matches(SpreadElement, JSXSpreadAttribute) > :matches(ObjectExpression, ArrayExpression)',
          message: 'Write the members out, instead of spreading a literal.',
        },
      ],
    },
  },

  // The clock, the random source, and the environment are parameters, so that tests can replace them.
  except('no-environment', 'config/environment.ts'),
  except('no-date-now', 'server/wiring/**', 'cli/**'),
  except('no-new-date', 'cli/**', 'web/**'),
  except('no-performance', 'server/http/**', 'server/webhooks/**', 'server/wiring/**', 'web/**'),
  except('no-random', 'server/wiring/**'),
  except('no-console'),
  // A tenant must not see the networks and allocations of another.
  except('no-unfiltered-lookup', 'core/pool/**', 'core/engine/scope/visibility.ts'),
  except('no-unfiltered-vrf', 'core/pool/**', 'core/engine/scope/own-blocks.ts'),
  // All long work of a process shares one event loop, and therefore one queue. Its lookups of names share a few threads too.
  except('no-module-state', 'base/timing/time-slicer.ts', 'features/cluster/etcd-member/shared-lookup.ts'),
  except('no-module-write', 'base/timing/time-slicer.ts', 'features/cluster/etcd-member/shared-lookup.ts'),
  // Code that answers requests never ends the process.
  {
    files: [
      'src/{api,base/{net,collections},core}/**/*.ts',
      'src/features/{hypervisors/{vms,hosts,holds,sightings,why},ipam,clouds/service,cluster/members}/**/*.ts',
      'src/server/*.ts',
    ],
    ignores: ['src/core/store/**'],
    rules: { 'ippool/no-start-error': 'error' },
  },
);
