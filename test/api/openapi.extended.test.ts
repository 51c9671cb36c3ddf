import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { Validator } from '@seriousme/openapi-schema-validator';
import request from 'supertest';
import { CLUSTER_ENDPOINTS, listEndpoints, NODE_ENDPOINTS } from '../../src/api/endpoints.ts';
import { Cluster } from '../../src/features/cluster/members/cluster.ts';
import { FakeMembership, UNPROBED } from '../support/fake-membership.ts';
import { createTestApp } from '../support/app.ts';
import { sampled } from '../support/size.ts';
import { documentOf, operationsOf } from './document.ts';

describe('GET /api/v1/openapi.json', () => {
  it('openapi.json is a valid OpenAPI 3.1 document with the current version', async () => {
    const { handler } = await createTestApp();
    const { body: document } = await request(handler).get('/api/v1/openapi.json').expect(200);
    const validator = new Validator();
    const { valid, errors } = await validator.validate(structuredClone(document));
    assert.equal(valid, true, JSON.stringify(errors, null, 1));
    assert.equal(validator.version, '3.1');
    assert.equal(document.info.version, '2.3.4');
  });

  it('openapi.json defines every request and response object as a named schema, and keeps the schema names stable', async () => {
    const { handler } = await createTestApp();
    const { body: document } = await request(handler).get('/api/v1/openapi.json');
    const names = readFileSync(new URL('schema-names.txt', import.meta.url), 'utf8')
      .trim()
      .split('\n');
    assert.deepEqual(Object.keys(document.components.schemas), names, 'a new name belongs in schema-names.txt');
    const unnamed = operationsOf(document).filter(({ operation }) =>
      JSON.stringify(operation).includes('"properties"'),
    );
    assert.deepEqual(
      unnamed.map(({ name }) => name),
      [],
      'export each schema of an object from a file that src/api/openapi/schema-names.ts lists',
    );
  });

  it('openapi.json describes every route that the application serves', async () => {
    const cluster = new Cluster({
      membership: new FakeMembership([]),
      node: '1',
      name: '1',
      ownsMembers: true,
      ...UNPROBED,
    });
    const { handler } = await createTestApp({ cluster });
    const endpoints = operationsOf(await documentOf(handler));
    const table = [...listEndpoints(NODE_ENDPOINTS), ...listEndpoints(CLUSTER_ENDPOINTS)];
    assert.deepEqual(
      endpoints.map(({ name }) => name),
      table.map(({ method, path }) => `${method} ${path}`),
    );
    for (const { method, path } of sampled(table, 7)) {
      const response = await request(handler).trace(path.replaceAll(/\{\w+\}/g, 'x'));
      assert.equal(response.status, 405, path);
      assert.ok(response.get('Allow')?.split(', ').includes(method.toUpperCase()), `${method} ${path}`);
    }
  });

  it('openapi.json has unique operation IDs, and declares every path parameter', async () => {
    const { handler } = await createTestApp();
    const operations = operationsOf(await documentOf(handler));
    const names = operations.map(({ operation }) => operation.operationId);
    assert.equal(new Set(names).size, names.length);
    for (const { path, operation } of operations) {
      const inPath = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => name);
      const named = operation.parameters.filter(({ in: place }) => place === 'path');
      assert.deepEqual(
        named.map(({ name }) => name),
        inPath,
      );
      for (const { required } of named) assert.equal(required, true);
      for (const { description } of Object.values(operation.responses)) assert.ok(description.length > 0);
    }
  });
});

describe('GET /api/v1/openapi-hook.json', () => {
  it('the reduced OpenAPI document for hypervisor hooks is valid OpenAPI 3.0, and uses the same operation IDs as the full document', async () => {
    const { handler } = await createTestApp();
    const { body: document, text } = await request(handler).get('/api/v1/openapi-hook.json').expect(200);
    const validator = new Validator();
    const { valid, errors } = await validator.validate(structuredClone(document));
    assert.equal(valid, true, JSON.stringify(errors, null, 1));
    assert.equal(validator.version, '3.0');
    const idsOf = (operations) => operations.map(({ name, operation }) => `${name} ${operation.operationId}`);
    const usual = operationsOf(await documentOf(handler)).filter(({ path }) =>
      /^\/api\/v1\/(ip\/|reconcile|health)/.test(path),
    );
    assert.deepEqual(idsOf(operationsOf(document)), idsOf(usual));
    assert.equal(usual.length, 9);
    assert.doesNotMatch(text, /"null"|"pattern"/);
    const { gateway } = document.components.schemas.Allocation.properties;
    assert.deepEqual([gateway.type, gateway.nullable], ['string', true]);
  });
});
