import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sized } from '../../../../support/size.ts';
import { setEnvironment } from '../environment.ts';
import { type Reply, serve } from '../fake-server.ts';
import { runKillPoints } from '../kill-points.ts';
import { runRealizations } from '../realization-run.ts';
import { failure, refusalOf } from './fake-wire.ts';
import { missingMoto } from './moto.ts';
import { writableAws, writableMoto } from './writable.ts';

/** A request that has reached the site, and the subnet in its response. */
interface Arrival {
  readonly input: Readonly<Record<string, string>>;
  readonly subnet: string | undefined;
}

/** Leads the SDK through a proxy that keeps a log, and that throttles a change if `isThrottled` says so. */
async function tap(isThrottled: (change: number) => boolean) {
  const target = process.env.AWS_ENDPOINT_URL!;
  const log: Arrival[] = [];
  let changes = 0;
  const proxy = await serve(async (request, body): Promise<Reply> => {
    const input = Object.fromEntries(new URLSearchParams(body));
    const isChange = !/^(Describe|GetCallerIdentity|AssumeRole)/.test(input.Action!);
    if (log.length > 0 && isChange && isThrottled(++changes)) return failure('ec2', refusalOf('throttled', 'ec2'));
    const names = ['authorization', 'content-type', 'x-amz-security-token'];
    const headers = names.flatMap((name) => request.headersDistinct[name]?.map((value) => [name, value]) ?? []);
    const response = await fetch(target, { method: 'POST', headers: headers as [string, string][], body });
    const text = await response.text();
    if (isChange) log.push({ input, subnet: /<subnetId>([\w-]+)/.exec(text)?.[1] });
    return { status: response.status, headers: { 'content-type': 'text/xml' }, body: text };
  });
  const restore = setEnvironment({ AWS_ENDPOINT_URL: proxy.url });
  return { log, close: () => (restore(), proxy.close()) };
}

function assertOnce(log: readonly Arrival[], cidrs: readonly string[]): void {
  const creations = log.filter(({ input }) => input.Action === 'CreateSubnet');
  assert.ok(cidrs.length > 4);
  assert.deepEqual(
    creations.map(({ input }) => input.CidrBlock),
    cidrs,
  );
  assert.ok(creations.every(({ input }) => Object.values(input).includes('ippool')));
  assert.deepEqual(
    log.filter(({ input }) => input.Action === 'DeleteSubnet').map(({ input }) => input.SubnetId),
    creations.map(({ subnet }) => subnet),
  );
}

// With runKillPoints, the first entry of a log is the creation of somebody else's subnet.
describe('AWS, with a node that is killed at every point', () => {
  it('at whichever step ippool is killed, it creates each AWS subnet once and deletes only its own subnets, despite throttling and stale reads', async (t) => {
    const site = await writableAws();
    const { log, close } = await tap((change) => change % 3 === 1);
    t.after(() => close().then(site.close));
    const { cidrs } = await runKillPoints(site, {
      isThrottled: () => false,
      killsBefore: sized(false, true),
      begin: () => (site.fake.subnets.hiddenFor = 1),
    });
    assertOnce(log.slice(1), cidrs);
  });

  it("each network's AWS subnet is created and deleted exactly once, although ippool is killed repeatedly", async (t) => {
    const site = await writableAws();
    const { log, close } = await tap((change) => change % 3 === 1);
    t.after(() => close().then(site.close));
    assertOnce(log, await runRealizations(site, 4));
  });

  it(
    'each subnet in the AWS emulator moto is created and deleted exactly once, although ippool is killed repeatedly',
    { skip: missingMoto() },
    async (t) => {
      const site = await writableMoto();
      const { log, close } = await tap((change) => change % 2 === 1);
      t.after(() => close().then(site.close));
      const { cidrs } = await runKillPoints(site, {
        isThrottled: () => false,
        killsBefore: sized(false, true),
        kinds: [],
      });
      assertOnce(log.slice(1), cidrs);
      const before = log.length;
      const realized = await runRealizations(site, 4);
      assertOnce(log.slice(before), realized);
    },
  );
});
