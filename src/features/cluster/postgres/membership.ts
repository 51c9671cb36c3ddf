import { PoolError } from '../../../base/errors.ts';
import type { LiveNode, Member, Membership } from '../membership.ts';
import { fenceOff, publishedNodes } from '../log/nodes.ts';
import type { PostgresEngine } from './engine.ts';

/** Queries the server's ID, its address, its timeline (which increases with each failover), its version, and the size of the database. */
const SERVER = `SELECT system_identifier::text, concat_ws(':', host(inet_server_addr()), current_setting('port')),
  timeline_id, current_setting('server_version'), pg_database_size(current_database()) FROM pg_control_system(), pg_control_checkpoint()`;

/** The membership of a cluster on PostgreSQL. The only member is the primary server; the operator manages the standbys. */
export class PostgresMembership implements Membership {
  readonly #engine: PostgresEngine;

  constructor(engine: PostgresEngine) {
    this.#engine = engine;
  }

  async cluster(): Promise<{ id: string; members: Member[] }> {
    const { position: index } = await this.#engine.last();
    const [found] = await this.#engine.ask(SERVER);
    const [id, address, term, version, size] = found as [string, string, number, string, string];
    const space = { bytes: Number(size), bytesInUse: Number(size), quota: undefined, alarms: [] };
    const state = { leader: id, version, term, index, applied: index, ...space };
    return { id, members: [{ id, node: address, address, isLearner: false, state }] };
  }

  async nodes(): Promise<LiveNode[]> {
    return publishedNodes(await this.#engine.view());
  }

  add(): Promise<void> {
    const text = 'With PostgreSQL, nodes do not need to be added: start the new node with the same --postgres';
    return Promise.reject(new PoolError('invalid_request', text));
  }

  promote(): Promise<boolean> {
    return Promise.resolve(true); // there are no learners
  }

  remove(): Promise<void> {
    return Promise.resolve(); // the only server is never removed: see features/cluster/members/cluster.ts
  }

  fenceOff(node: string): Promise<boolean> {
    return fenceOff(this.#engine, node);
  }
}
