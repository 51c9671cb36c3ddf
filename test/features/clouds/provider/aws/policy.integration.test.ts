import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { never, readSite } from '../reading.ts';
import { SHOP, EVERYTHING, providerOfFake } from './site.ts';
import { changeEverything, writableAws } from './writable.ts';

interface Statement {
  readonly Action: string[];
  readonly Condition?: Record<string, Record<string, string>>;
}

function statementsOf(file: string): Statement[] {
  const text = readFileSync(new URL(`../../../../../config/providers/${file}`, import.meta.url), 'utf8');
  return (JSON.parse(text) as { Statement: Statement[] }).Statement;
}

const actionsOf = (file: string) => statementsOf(file).flatMap(({ Action }) => Action);

describe('policies for AWS', () => {
  it('the supplied IAM policies for discovery list exactly the AWS actions that ippool needs', async (t) => {
    const { provider, fake, calls } = await providerOfFake(t, EVERYTHING);
    fake.messages = ['{}'];
    await provider.validate(never());
    await readSite(provider);
    await provider.waitForChanges?.(never());

    const read = actionsOf('aws-read-policy.json');
    const hub = actionsOf('aws-hub-policy.json');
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

  it('the supplied IAM write policy lists exactly the extra AWS actions that ippool needs to change subnets', async (t) => {
    const site = await writableAws();
    t.after(site.close);
    await changeEverything(site);
    const read = actionsOf('aws-read-policy.json');
    const needed = site.calls.filter(({ account, action }) => account === SHOP && !read.includes(action));
    assert.deepEqual(new Set(needed.map(({ action }) => action)), new Set(actionsOf('aws-write-policy.json')));
  });

  it('the supplied AWS IAM write policy allows creating subnets, but allows changing only resources that have the "ippool" tag', () => {
    const unconditional = statementsOf('aws-write-policy.json').filter(
      ({ Condition }) =>
        Condition?.Null?.['aws:ResourceTag/ippool'] !== 'false' && !Condition?.StringEquals?.['ec2:CreateAction'],
    );
    assert.deepEqual(new Set(unconditional.flatMap(({ Action }) => Action)), new Set(['ec2:CreateSubnet']));
  });
});
