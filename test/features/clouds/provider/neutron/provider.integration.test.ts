import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { NEUTRON } from '../../../../../src/features/clouds/provider/neutron/type.ts';
import type { Provider } from '../../../../../src/features/clouds/provider/provider.ts';
import { missingChroot } from '../../../../support/programs/chroot.ts';
import { type TestContext, testContext } from '../context.ts';
import { describeProvider } from '../provider.conformance.ts';
import { type Located, never, pagesOf, readSite, resourcesOf } from '../reading.ts';
import { OpenStack, PASSWORD } from './openstack.ts';
import { type Proxy, startProxy } from './proxy.ts';
import { seed, type Seeded } from './seed.ts';
import { STATUS } from './writable.ts';
import { describeNeutronWriter } from './writer.suite.ts';

const byAccount = (...site: Located[]) => site.sort((a, b) => (a.account < b.account ? -1 : 1));
const tokensOf = ({ attempts }: TestContext) => attempts.filter(({ operation }) => operation === 'tokens').length;

describe('Neutron and Keystone of Debian', { skip: missingChroot('openstack') }, () => {
  let site: OpenStack;
  let proxy: Proxy;
  let seeded: Seeded;
  let reader: string;
  const as = (user: string, project: string, more = {}) =>
    testContext({ environment: { ...site.variablesOf(user, project), OS_REGION_NAME: 'One', ...more } });
  const networksOf = (provider: Provider, at: Located) => pagesOf(provider, 'network', at);

  before(async () => {
    site = await OpenStack.start({ pageSize: 3, hasRouters: true });
    proxy = await startProxy(site.neutron);
    await site.publish(['One', 'Two'], proxy.url);
    seeded = await seed(site);
    await site.addUser('operator', 'admin', [site.adminProject]);
    reader = await site.addUser('reader', 'reader', [seeded.projects.shop, seeded.projects.lab]);
  });
  after(async () => {
    await site.chroot.stop();
    proxy.close();
  });

  describeProvider('neutron', () => ({
    type: NEUTRON,
    settings: { projects: 'shop' },
    environment: as('reader', 'shop').environment,
    credentials: [PASSWORD, 'gAAAAA'],
    expected: [seeded.shop],
    fail(fault) {
      proxy.refuse = () => STATUS[fault];
      return () => (proxy.refuse = undefined);
    },
  }));

  it("with an administrator's credentials, OpenStack discovery finds every project and exactly the resources of each", async () => {
    const context = as('operator', 'admin');
    const empty = { account: `openstack:${site.adminProject}`, region: 'One', resources: [] };
    assert.deepEqual(
      await readSite(NEUTRON.create({}, context)),
      byAccount(seeded.infra, seeded.shop, seeded.lab, empty),
    );
    assert.equal(tokensOf(context), 1);
  });

  it('with only the reader role, OpenStack discovery marks the network list as incomplete for projects that the user does not belong to', async () => {
    const provider = NEUTRON.create({}, as('reader', 'shop'));
    const accounts = await Array.fromAsync(provider.accounts(never()));
    assert.deepEqual(
      new Map(accounts.map(({ key, name }) => [key, name])),
      new Map([
        [seeded.infra.account, undefined],
        [seeded.shop.account, 'shop'],
        [seeded.lab.account, 'lab'],
      ]),
    );
    for (const [at, isSample] of [
      [seeded.lab, false],
      [seeded.infra, true],
    ] as const) {
      const pages = await networksOf(provider, at);
      assert.deepEqual(
        resourcesOf(pages),
        at.resources.filter(({ kind }) => kind === 'network'),
      );
      assert.equal(pages.at(-1)?.isSample, isSample);
    }
  });

  it('if a Neutron port belongs to no discovered project, discovery lists its address under the project that owns its network', async (t) => {
    const { id: network_id } = seeded.infra.resources.find(({ name }) => name === 'shared')!;
    const device_owner = 'network:router_interface_distributed';
    const fixed_ips = [{ ip_address: '10.0.0.7' }];
    const port = await site.create(site.neutron, 'port', { project_id: '', network_id, device_owner, fixed_ips });
    t.after(() => site.send('DELETE', `${site.neutron}/ports/${port}`));
    const ipsOf = async (settings: Record<string, string>) => {
      const pages = await pagesOf(NEUTRON.create(settings, as('operator', 'admin')), 'address', seeded.infra);
      return resourcesOf(pages)
        .flatMap((each) => (each.kind === 'address' ? each.ip : []))
        .sort();
    };
    const own = ['10.0.0.6', '10.0.0.7', '203.0.113.2'];
    assert.deepEqual(await ipsOf({ projects: 'infra' }), ['10.0.0.5', ...own, '203.0.113.9', 'fd00:0:0:1::5']);
    assert.deepEqual(await ipsOf({}), own);
  });

  it("OpenStack discovery can log in with an application credential from an openrc file, and then reads only that credential's project", async () => {
    const { token } = await site.logIn('reader', 'lab');
    const id = await site.create(
      `${site.keystone}/users/${reader}`,
      'application_credential',
      { name: 'ippool', secret: 's3' },
      token,
    );
    const openrc = (credential: string) =>
      `export OS_AUTH_URL=${site.keystone}\nexport OS_APPLICATION_CREDENTIAL_ID=${credential}\nexport OS_APPLICATION_CREDENTIAL_SECRET=s3\n`;
    const create = (text: string) =>
      NEUTRON.create({ credentials: 'openrc', projects: 'lab' }, testContext({ secrets: { openrc: text } }));
    const provider = create(openrc(id));
    assert.deepEqual(await readSite(provider), [seeded.lab, { ...seeded.lab, region: 'Two' }]);
    assert.deepEqual(await networksOf(provider, seeded.shop), [{ resources: [], isSample: true }]);
    await assert.rejects(create(openrc('unknown')).validate(never()), { failure: 'denied' });
  });

  it('validating an OpenStack provider fails with "denied" if the password, project, region, or endpoint interface is wrong', async () => {
    for (const [settings, variables, message] of [
      [{}, { OS_PASSWORD: 'wrong' }, /401: check/],
      [{ projects: 'shop,admin' }, {}, /project admin is not visible/],
      [{ regions: 'Three' }, {}, /Three has no Neutron endpoint: use (One or Two|Two or One)/],
      [{}, { OS_INTERFACE: 'internalURL' }, /no internal endpoint/],
    ] as const) {
      const provider = NEUTRON.create(settings, as('reader', 'shop', variables));
      await assert.rejects(provider.validate(never()), { failure: 'denied', message });
    }
  });

  it('the OpenStack provider gets a new Keystone token before the old one expires, whatever the local clock says', async () => {
    let minutes = 0;
    const context = { ...as('reader', 'lab'), now: () => minutes * 60_000 };
    const provider = NEUTRON.create({}, context);
    const counts = [];
    for (minutes of [0, 45, 50]) {
      await networksOf(provider, seeded.lab);
      counts.push(tokensOf(context));
    }
    assert.deepEqual(counts, [1, 1, 2]);
  });

  it('if Neutron refuses a Keystone token, the provider retries once with a new token, and then fails with "denied"', async (t) => {
    t.after(() => (proxy.refuse = undefined));
    const context = as('reader', 'lab');
    const provider = NEUTRON.create({}, context);
    const refusals = [401];
    proxy.refuse = () => refusals.pop();
    assert.equal(resourcesOf(await networksOf(provider, seeded.lab)).length, 1);
    assert.equal(tokensOf(context), 2);
    proxy.refuse = () => 401;
    await assert.rejects(networksOf(provider, seeded.lab), { failure: 'denied' });
    assert.equal(tokensOf(context), 3);
  });

  it('resuming a Neutron listing after a network that has been deleted fails with "gone"', async () => {
    const id = await site.create(site.neutron, 'network', { project_id: seeded.projects.lab });
    await site.send('DELETE', `${site.neutron}/networks/${id}`);
    const provider = NEUTRON.create({}, as('reader', 'lab'));
    await assert.rejects(pagesOf(provider, 'network', seeded.lab, `networks:${id}`), { failure: 'gone' });
  });

  it('the Neutron provider does not mistake an empty response for an empty list', async (t) => {
    t.after(() => (proxy.refuse = undefined));
    proxy.refuse = () => 200;
    await assert.rejects(networksOf(NEUTRON.create({}, as('reader', 'lab')), seeded.lab), { failure: 'denied' });
  });

  describeNeutronWriter(() => ({ openStack: site, proxy }));
});
