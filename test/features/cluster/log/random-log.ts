import { decideAddToken, decideRevokeToken, decideRotateToken } from '../../../../src/core/access/decide.ts';
import { decideRemoveTenant, decideSetTenant } from '../../../../src/core/access/decide-tenant.ts';
import type { TokenTable } from '../../../../src/core/access/token-table.ts';
import type { ProviderEvent } from '../../../../src/features/observed/events.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { decideAddWebhook, decideRemoveWebhook, decideSeen } from '../../../../src/core/installation/decide.ts';
import type { HostEvent } from '../../../../src/features/hypervisors/host-state/events.ts';
import type { InstallationState } from '../../../../src/core/installation/state.ts';
import type { RosterEvent } from '../../../../src/core/roster/events.ts';
import type { DomainEvent } from '../../../../src/core/store/reducers.ts';
import type { Document } from '../../../../src/features/cluster/log/engine.ts';
import { segmentText } from '../../../../src/features/cluster/log/format.ts';
import { numbered, RECORD, SEGMENT } from '../../../../src/features/cluster/log/names.ts';
import { encodeLogRecord, unitText, type CommitUnit } from '../../../../src/features/cluster/log/record.ts';
import { Random } from '../../../faults/random.ts';
import { decideAny } from '../../../core/pool/any-change.ts';
import { Reader } from './reader.ts';

const EPOCH = 1_767_225_600_000;

/** Gives each new network a retired address, and a reservation with a stored kind. */
function withFieldsOf10(event: PoolEvent): PoolEvent[] {
  if (event.type !== 'network_added') return [event];
  const { network, vrf, cidr, at, actor, request_id } = event;
  const ip = cidr.split('/')[0]!;
  const reservation = { reservation: `r${request_id}`, range: ip, reason: 'In use by the host itself: hv1' };
  return [
    { ...event, retired: [{ ip, at }] },
    { type: 'reservation_added', network, vrf, ...reservation, kind: 'user', charged_to: 'ci', at, actor, request_id },
  ];
}

function withFieldsOf11(event: PoolEvent): PoolEvent {
  return event.type === 'ip_allocated' ? { ...event, lifetime: 'run' } : event;
}

/** A log as several nodes write it that are behind it: their changes are late, contradict each other, or come twice. */
export class RandomLog {
  readonly documents: Document[] = [];
  readonly #format: number;
  readonly #random: Random;
  readonly #nodes = [new Reader(), new Reader(), new Reader()];
  readonly #late: CommitUnit[] = [];
  #segment = 0;
  #steps = 0;

  constructor(seed: number, format = 1) {
    this.#format = format;
    this.#random = new Random(seed);
    this.#begin();
  }

  /** Adds a record, and sometimes a segment. */
  grow(): void {
    const random = this.#random;
    if (random.below(12) === 0) this.#begin();
    const node = random.pick(this.#nodes);
    const seen = random.below(3) === 0 ? this.documents.length : node.read + random.below(4);
    for (const document of this.documents.slice(node.read, Math.max(1, seen))) node.see(document);
    const units: CommitUnit[] = [];
    for (let count = 1 + random.below(4); count > 0; count--) {
      const unit = node.unit(this.#decide(node));
      if (unit.events.length > 0) (random.below(4) === 0 ? this.#late : units).push(unit);
      if (random.below(8) === 0) units.push(...units.slice(-1));
    }
    if (this.#late.length > 0 && random.below(3) === 0) {
      units.push(...this.#late.splice(random.below(this.#late.length), 1));
    }
    if (units.length > 0) {
      this.#put(
        `${numbered(RECORD, this.#segment)}/n/w/${this.documents.length}`,
        encodeLogRecord(units.map(unitText)),
      );
    }
  }

  #decide(node: Reader): DomainEvent[] {
    const at = EPOCH + ++this.#steps * 300;
    try {
      if (this.#format > 1 && this.#random.below(4) === 0) return this.#decideAccess(node.access.tokens, at);
      if (this.#format > 2 && this.#random.below(6) === 0) return this.#decideSite(node.site.installation, at);
      if (this.#format > 3 && this.#random.below(6) === 0) return this.#decideProvider(at);
      if (this.#format > 5 && this.#random.below(4) === 0) return this.#decideHost(at);
      if (this.#format > 11 && this.#random.below(3) === 0) return this.#decideRoster(at);
      node.reducer.pool.advance(at);
      const events = decideAny(node.reducer.pool, this.#random, { at, actor: 'test', request_id: `q${this.#steps}` });
      const ofFormat10 = this.#format > 9 ? events.flatMap(withFieldsOf10) : events;
      return this.#format > 10 ? ofFormat10.map(withFieldsOf11) : ofFormat10;
    } catch (error) {
      if (error instanceof PoolError) return [];
      throw error;
    }
  }

  /** Names are few, so that nodes often want the same. */
  #decideAccess(tokens: TokenTable, at: number): DomainEvent[] {
    const choice = this.#random.below(6);
    const name = this.#random.pick(['a', 'b', 'c']);
    const origin = { at, actor: 'test', request_id: `q${this.#steps}` };
    const digest = `digest-${this.#steps}`;
    if (choice === 0) return decideRevokeToken(tokens, name, false, origin);
    if (choice === 1) return decideRotateToken(tokens, name, digest, 1000, origin);
    if (choice === 2) {
      return decideSetTenant(tokens, { name, vrfs: [this.#random.pick(['r', 'g'])], networks: [] }, origin);
    }
    if (choice === 3) return decideRemoveTenant(tokens, name, origin);
    return decideAddToken(tokens, `token-${this.#steps}`, { name, digest, role: 'admin' }, origin);
  }

  #decideSite(installation: InstallationState, at: number): DomainEvent[] {
    const random = this.#random;
    const origin = { at, actor: 'test', request_id: `q${this.#steps}` };
    const url = random.pick(['https://a.example/', 'https://b.example/']);
    const [first] = installation.webhooks.keys();
    const choice = random.below(5);
    if (choice === 0) return decideRemoveWebhook(installation, url, origin);
    if (choice === 1 && first !== undefined) {
      return [{ type: 'webhook_advanced', at, webhook: first, after: String(at) } as DomainEvent];
    }
    if (choice < 4) {
      return decideAddWebhook(installation, `hook-${this.#steps}`, { url, secret: 'whsec_' }, undefined, origin);
    }
    const nodes = ['a', 'b', 'c'].filter(() => random.below(2) === 0);
    const members = nodes.map((node) => ({ id: `m-${node}`, node, address: `${node}:1` }));
    return decideSeen(installation, { nodes, members, leader: nodes[0] }, origin);
  }

  #decideProvider(at: number): ProviderEvent[] {
    const origin = { provider: this.#random.pick(['a', 'b']), at, actor: 'test', request_id: `q${this.#steps}` };
    const listing = { provider: origin.provider, at, account: 'onprem:a', region: '', kind: 'vm' } as const;
    const id = this.#random.pick(['vm-1', 'vm-2']);
    return [
      this.#random.pick<ProviderEvent>([
        { type: 'provider_set', provider_type: 'push', settings: {}, ...origin },
        { type: 'resources_observed', ...listing, resources: [{ kind: 'vm', id }] },
        { type: 'resources_missed', ...listing, ids: [id] },
        { type: 'provider_removed', ...origin },
      ]),
    ];
  }

  #decideHost(at: number): DomainEvent[] {
    const origin = { name: this.#random.pick(['hv1', 'hv2']), at, actor: 'test', request_id: `q${this.#steps}` };
    const report = { type: 'host_reported', networks: ['n0'], problems: [], ...origin } as const;
    if (this.#format > 9 && this.#random.below(3) === 0) {
      const vm_id = 'web';
      const ip = '10.0.0.2';
      const disputed = [{ vm_id, vrf: 'default', ip, mac: '52:54:00:00:00:01' }];
      const settings = [{ network: 'n0', filter: 'report', keep_dhcp: true }];
      return [
        { ...report, peers: ['hv1', 'hv2'], former_networks: ['n1'], disputed, ...(this.#format > 10 && { settings }) },
        { type: 'start_forced', vm_id, started_at: at, addresses: [ip], disputed: [ip], other_host: 'hv2', ...origin },
        this.#random.pick([
          { type: 'fenced_group_set', hosts: ['hv1', 'hv2'], vms: [vm_id], ...origin },
          { type: 'fenced_group_removed', ...origin },
        ]),
      ];
    }
    return [
      this.#random.pick<HostEvent>([
        report,
        { ...report, named_by_cidr: ['n0'], problems: ['dnsmasq is not running'], restored_at: EPOCH },
        { type: 'host_declared_dead', ...origin },
        { type: 'host_removed', ...origin },
        ...(this.#format > 8 ? [{ type: 'guests_reported', faults: [], ...origin }] : []),
      ]),
    ];
  }

  #decideRoster(at: number): RosterEvent[] {
    const origin = { at, actor: 'test', request_id: `q${this.#steps}` };
    const name = this.#random.pick(['hv1', 'hv2']);
    const reporter = { type: 'reporter_set', name, program: 'hook', realm: '', ...origin } as const;
    return this.#random.pick<RosterEvent[]>([
      [{ type: 'run_began', number: this.#steps, run: `run${this.#steps}`, ...origin }],
      [{ ...reporter, status: 'heard', has_started: true, called_at: at, held_at: at }],
      [
        { type: 'loss_noticed', realm: '', generation: this.#steps, networks: ['n0'], ...origin },
        { ...reporter, status: 'awaited', is_inferred: true, networks: ['n0'] },
      ],
      [{ type: 'wait_resumed', name, ...origin }],
      [{ type: 'named_hosts_heard', ...origin }],
      [{ type: 'host_retired', name, ...origin }],
    ]);
  }

  #begin(): void {
    this.#put(numbered(SEGMENT, ++this.#segment), Buffer.from(segmentText('w', this.#format)));
  }

  /** Other changes of the store lie between two of the log. */
  #put(name: string, value: Buffer): void {
    const position = (this.documents.at(-1)?.position ?? 0) + 1 + this.#random.below(3);
    this.documents.push({ name, position, value });
  }
}
