import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { never, readSite } from '../reading.ts';
import { SHOP, EVERYTHING, providerOfFake } from './site.ts';

function actionsOf(file: string): string[] {
  const text = readFileSync(new URL(`../../../config/providers/${file}`, import.meta.url), 'utf8');
  return (JSON.parse(text) as { Statement: { Action: string[] }[] }).Statement.flatMap(({ Action }) => Action);
}

describe('policies for AWS', () => {
  it('list exactly the calls that the provider makes', async (t) => {
    const { provider, fake, calls } = await providerOfFake(t, EVERYTHING);
    fake.messages = ['{}'];
    await provider.validate(never());
    await readSite(provider);
    await provider.waitForChanges?.(never());

    const [read, hub] = [actionsOf('aws-read-policy.json'), actionsOf('aws-hub-policy.json')];
    // https://docs.aws.amazon.com/service-authorization/latest/reference/
    const needed = calls
      .map(({ action }) => action.replace('sqs:DeleteMessageBatch', 'sqs:DeleteMessage'))
      .filter((action) => action !== 'sts:GetCallerIdentity');
    assert.deepEqual(new Set(needed), new Set([...read, ...hub]));
    const withRole = calls.filter(({ account }) => account === SHOP);
    assert.deepEqual(
      withRole.filter(({ action }) => !read.includes(action)),
      [],
    );
  });
});
