import assert from 'node:assert/strict';
import { Chroot } from '../../../../support/programs/chroot.ts';
import { freePorts } from '../../../../support/programs/etcd.ts';

export const PASSWORD = 'a "pass" $word';

interface OpenStackOptions {
  /** The most items of a page of Neutron. */
  readonly pageSize: number;
  readonly hasRouters: boolean;
}

const KEYSTONE_CONF = `[database]
connection = sqlite:////var/lib/keystone.db
[identity]
password_hash_rounds = 4
[cache]
backend = dogpile.cache.memory
`;

const neutronConf = (port: number, keystone: string, { pageSize, hasRouters }: OpenStackOptions) => `[DEFAULT]
core_plugin = ml2
service_plugins = ${hasRouters ? 'router' : ''}
bind_host = 127.0.0.1
bind_port = ${port}
transport_url = fake://
api_workers = 0
rpc_workers = 0
rpc_state_report_workers = 0
periodic_interval = 86400
state_path = /var/lib
api_paste_config = /usr/share/neutron-common/api-paste.ini
pagination_max_limit = ${pageSize}
dhcp_agent_notification = false
notify_nova_on_port_status_changes = false
notify_nova_on_port_data_changes = false
[oslo_concurrency]
lock_path = /run
[database]
connection = sqlite:////var/lib/neutron.db
[ml2]
type_drivers = local
tenant_network_types = local
[quotas]
quota_driver = neutron.db.quota.driver_null.DbQuotaDriverNull
[keystone_authtoken]
www_authenticate_uri = ${keystone}
auth_url = ${keystone}
interface = public
service_type = network
auth_type = password
username = admin
password = admin
project_name = admin
user_domain_id = default
project_domain_id = default
`;

/** Starts both scripts. By default, the garbage collector scans their large heaps again and again. */
const preamble = (database: string) => `import gc, sqlite3
gc.set_threshold(100_000)
# Otherwise, a connection that reads locks out one that writes.
sqlite3.connect('/var/lib/${database}.db').execute('PRAGMA journal_mode=WAL').connection.close()
`;

/** Importing Keystone takes longer than any of its commands, so they run in forks of the server. */
const keystonePy = (port: number, url: string) => `${preamble('keystone')}
import os, runpy, sys
from keystone.cmd import cli
for command in [
    'db_sync',
    'fernet_setup --keystone-user root --keystone-group root',
    'bootstrap --bootstrap-password admin --bootstrap-region-id One --bootstrap-public-url ${url}',
]:
    if os.fork() == 0:
        cli.main(argv=['keystone-manage', *command.split()])
        os._exit(0)
    if os.wait()[1] != 0:
        sys.exit(command + ' failed')
sys.argv[1:] = ['--host', '127.0.0.1', '--port', '${port}']
runpy.run_path('/usr/bin/keystone-wsgi-public', run_name='__main__')
`;

/**
 * The migrations of Neutron do not run on SQLite, so its tables are made from its models. SQLAlchemy's loader `subquery` builds its
 * statements again for each request; `selectin` loads the same rows with cached statements.
 */
const NEUTRON_PY = `${preamble('neutron')}
from neutron.cmd.eventlet import server
import sqlalchemy.orm.strategies
sqlalchemy.orm.RelationshipProperty.strategy_for(lazy='subquery')(sqlalchemy.orm.strategies.SelectInLoader)
from neutron.db.migration.models import head
sqlalchemy.orm.configure_mappers()
head.get_metadata().create_all(sqlalchemy.create_engine('sqlite:////var/lib/neutron.db'))
server.main()
`;

/** Debian's Keystone and Neutron on the loopback interface, without agents. */
export class OpenStack {
  readonly chroot: Chroot;
  readonly keystone: string;
  readonly neutron: string;
  /** The id of the project `admin`. */
  adminProject = '';
  #token = '';

  private constructor(chroot: Chroot, keystone: number, neutron: number) {
    this.chroot = chroot;
    this.keystone = `http://127.0.0.1:${keystone}/v3`;
    this.neutron = `http://127.0.0.1:${neutron}/v2.0`;
  }

  static async start(options: OpenStackOptions): Promise<OpenStack> {
    const chroot = await Chroot.start({ name: 'openstack', network: 'host' });
    const [keystone = 0, neutron = 0] = await freePorts(2);
    const site = new OpenStack(chroot, keystone, neutron);
    await site.#start(keystone, neutron, options);
    return site;
  }

  async #start(keystone: number, neutron: number, options: OpenStackOptions): Promise<void> {
    const { chroot } = this;
    chroot.write('etc/keystone/keystone.conf', KEYSTONE_CONF);
    chroot.write('etc/neutron/neutron.conf', neutronConf(neutron, this.keystone, options));
    chroot.write('etc/neutron/plugins/ml2/ml2_conf.ini', '');
    chroot.write('serve-keystone.py', keystonePy(keystone, this.keystone));
    chroot.write('serve-neutron.py', NEUTRON_PY);
    for (const name of ['keystone', 'neutron']) await chroot.spawn(name, `python3 serve-${name}.py`);
    await chroot.until(async () => {
      ({ token: this.#token, project: this.adminProject } = await this.logIn('admin', 'admin', 'admin'));
    });
    await chroot.until(() => this.send('GET', `${this.neutron}/networks`));
  }

  async logIn(user: string, project: string, password = PASSWORD): Promise<{ token: string; project: string }> {
    const domain = { id: 'default' };
    const identity = { methods: ['password'], password: { user: { name: user, domain, password } } };
    const auth = { identity, scope: { project: { name: project, domain } } };
    const response = await this.send('POST', `${this.keystone}/auth/tokens`, { auth });
    const { token } = (await response.json()) as { token: { project: { id: string } } };
    return { token: response.headers.get('x-subject-token') ?? '', project: token.project.id };
  }

  /** Sends a request, by default as the administrator. @throws AssertionError unless it succeeds */
  async send(method: string, url: string, body?: object, token = this.#token): Promise<Response> {
    const headers = { 'x-auth-token': token, 'content-type': 'application/json', connection: 'close' };
    const response = await fetch(url, { method, headers, body: body ? JSON.stringify(body) : null });
    if (response.ok) return response;
    return assert.fail(`${method} ${url}: ${response.status} ${await response.text()}\n${await this.chroot.logs()}`);
  }

  /** Creates an object, such as a `network` in `this.neutron`, and resolves with its id. */
  async create(service: string, kind: string, members: object, token?: string): Promise<string> {
    const response = await this.send('POST', `${service}/${kind}s`, { [kind]: members }, token);
    return ((await response.json()) as Record<string, { id: string }>)[kind]?.id ?? '';
  }

  /** Puts Neutron into the catalog, in these regions. */
  async publish(regions: readonly string[], url = new URL(this.neutron).origin): Promise<void> {
    const service_id = await this.create(this.keystone, 'service', { type: 'network', name: 'neutron' });
    for (const region of regions) {
      await this.create(this.keystone, 'endpoint', { service_id, interface: 'public', region, url });
    }
  }

  /** Adds a user who has {@link PASSWORD}, and a role in each of these projects. Resolves with its id. */
  async addUser(name: string, role: string, projects: readonly string[]): Promise<string> {
    const user = await this.create(this.keystone, 'user', { name, password: PASSWORD });
    const response = await this.send('GET', `${this.keystone}/roles?name=${role}`);
    const { roles } = (await response.json()) as { roles: { id: string }[] };
    for (const id of projects) {
      await this.send('PUT', `${this.keystone}/projects/${id}/users/${user}/roles/${roles[0]?.id}`);
    }
    return user;
  }

  /** The variables with which such a user works in a project. */
  variablesOf(user: string, project: string): Record<string, string> {
    return { OS_AUTH_URL: this.keystone, OS_USERNAME: user, OS_PASSWORD: PASSWORD, OS_PROJECT_NAME: project };
  }
}
