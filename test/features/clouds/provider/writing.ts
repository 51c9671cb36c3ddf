import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { CreateSubnet, ProviderAction } from '../../../../src/features/clouds/drift/action.ts';
import type { ObservedSubnet } from '../../../../src/features/observed/resource.ts';
import type { ProviderSettings, ProviderType } from '../../../../src/features/clouds/provider/provider.ts';
import type { ProviderWriter } from '../../../../src/features/clouds/provider/writer.ts';
import { until } from '../../../support/until.ts';
import { testContext, type TestContextOptions } from './context.ts';
import { never, pagesOf, resourcesOf } from './reading.ts';

export type Undo = () => unknown;
export type WriteFault = 'throttled' | 'transient' | 'denied';

/** A site in which subnets can be created, and how a provider reaches it. Its reads show each change at once, or as pending. */
export interface WritableSite extends TestContextOptions {
  readonly type: ProviderType;
  readonly settings: ProviderSettings;
  /** What all of its creations have in common. */
  readonly place: Pick<CreateSubnet, 'account' | 'region' | 'parent' | 'zone'>;
  /** The n-th of at least 200 free prefixes, from 1; for subnets and for ranges. */
  cidr(n: number): string;
  /** Where a subnet can have just one range, such as the IPv6 block in AWS: a free one. */
  readonly onlyRange?: string;
  /** Text that no error may contain, besides the contents of `secrets`. */
  readonly credentials?: readonly string[];
  /** Puts something into a subnet, such as an interface, until the function that it returns is called. Not called for a gap. */
  readonly occupy?: (subnet: ObservedSubnet) => Undo | Promise<Undo>;
  /** Makes every request that changes something fail, without effect, until the function that it returns is called. */
  readonly fail?: (fault: WriteFault) => Undo | Promise<Undo>;
  close?(): unknown;
}

/** The creation of the n-th prefix of a site, with a new mark. Its name is short enough for every provider. */
export function creationIn(site: Pick<WritableSite, 'place' | 'cidr'>, n: number): CreateSubnet {
  return {
    kind: 'create_subnet',
    provider: 'test',
    ...site.place,
    cidr: site.cidr(n),
    name: `w${n}`,
    mark: randomUUID(),
  };
}

/** What every action on a created subnet has. */
export function targetOf({ provider, account, region, cidr, mark }: CreateSubnet, { id }: Pick<ObservedSubnet, 'id'>) {
  return { provider, account, region, cidr, mark, subnet: id };
}

/** Sends what a writer names until the goal is reached, without any check of safety. */
export async function carryOut(writer: ProviderWriter, action: ProviderAction) {
  const sent: { readonly operation: string; readonly requestId: string | undefined }[] = [];
  for (;;) {
    const { subnet, next } = await until('no operation is pending', async () => {
      const inspection = await writer.inspect(action, never());
      return !inspection.isPending && inspection;
    });
    if (!next) return { subnet, sent };
    const { operation } = next;
    assert.ok(!sent.some((each) => each.operation === operation), `${operation} is named again after it has succeeded`);
    sent.push({ operation, requestId: (await next.send(randomUUID(), never())).requestId });
  }
}

/** A new writer for a site, as after a restart. */
export function writerOf(site: WritableSite, context = testContext(site)): ProviderWriter {
  return site.type.create(site.settings, context).writer ?? assert.fail('it has no writer');
}

/** The subnets that a listing of a site reports. */
export async function listedIn(site: WritableSite) {
  return resourcesOf(await pagesOf(site.type.create(site.settings, testContext(site)), 'subnet', site.place));
}

/** Sends the next call of an action. */
export async function sendNext(site: WritableSite, action: ProviderAction): Promise<void> {
  const { next = assert.fail('it has no next call') } = await writerOf(site).inspect(action, never());
  await next.send(randomUUID(), never());
}

/** Asserts that an action can be neither proposed nor inspected because of a member, and that this takes no request. */
export async function assertInvalid(site: WritableSite, action: ProviderAction, field: string): Promise<void> {
  const context = testContext(site);
  const writer = writerOf(site, context);
  assert.throws(() => writer.callsOf(action), { code: 'invalid_request', details: { field } });
  await assert.rejects(writer.inspect(action, never()), { failure: 'denied' });
  assert.deepEqual(context.attempts, []);
}
