import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from '../../support/site.ts';

// The calls in the README of DotMac's IPAM, with its arguments as bodies, and the members that its schemas name for the responses.

type Body = Readonly<Record<string, unknown>>;

const NETWORK = { tenant_id: 'tenant_123', cidr: '10.0.1.0/24', network_type: 'customer', network_name: 'Customer-A' };
const RESOURCE = { assigned_resource_id: '42', assigned_resource_type: 'router' };

async function start() {
  const site = await startSite();
  const network = await site.post<Body>('/networks', {
    ...NETWORK,
    enable_planning: true,
    custom_fields: { rack: 7 },
    vlan_id: 7,
    location: 'Amsterdam',
  });
  assert.equal(network.status, 201, network.text);
  const network_id = String(network.body.network_id);
  const request = { tenant_id: 'tenant_123', network_id };
  const device = { ...request, assigned_to: 'customer_device_1', mac_address: '00:11:22:33:44:55', lease_time: 86_400 };
  const { warnings, ...added } = network.body;
  assert.deepEqual(warnings, ['Unknown names are ignored: enable_planning, custom_fields']);
  return { ...site, network: added, network_id, request, device };
}

describe("DotMac's documented calls", () => {
  it("a network that is created with the DotMac IPAM's field names is returned with DotMac's field names", async () => {
    const { network, get, patch, network_id } = await start();
    const theirs = {
      ...NETWORK,
      network_id: network.id,
      description: '',
      gateway: null,
      dns_servers: [],
      dhcp_enabled: false,
      site_id: null,
      vlan_id: 7,
      location: 'Amsterdam',
      is_active: true,
      total_addresses: 256,
      usable_addresses: 254,
    };
    assert.deepEqual({ ...network, ...theirs }, network);
    assert.deepEqual((await get(`/networks/${network_id}?names=dotmac`)).body, network);
    const changed = await patch<Body>(`/networks/${network_id}`, { is_active: false, network_name: 'B' });
    assert.deepEqual([changed.body.is_active, changed.body.drain, changed.body.network_name], [false, true, 'B']);
    assert.equal('network_id' in (await get<Body>(`/networks/${network_id}`)).body, false);
  });

  it("single and bulk allocations that are requested with the DotMac IPAM's field names are returned with those names", async () => {
    const { post, get, request, device, pass } = await start();
    const { body } = await post<Body>('/allocations', { ...device, ...RESOURCE });
    const theirs = {
      ...device,
      ...RESOURCE,
      renewed_at: null,
      last_seen: null,
      created_at: body.allocated_at,
      updated_at: body.allocated_at,
      allocation_id: body.id,
      ip_address: body.ip,
      allocation_type: 'dynamic',
      allocation_status: 'allocated',
      hostname: '',
      description: '',
      expires_at: '2026-01-03T03:04:05.678Z',
      released_at: null,
      is_expired: false,
      is_active: true,
      days_until_expiry: 1,
    };
    assert.deepEqual({ ...body, ...theirs }, body);
    pass(3_600_000);
    const later = await get<Body>(`/allocations/${String(body.id)}?names=dotmac`);
    assert.deepEqual(later.body, { ...body, days_until_expiry: 0 });
    await post(`/allocations/${String(body.id)}/renew`);
    const { renewed_at, lease_time } = (await get<Body>(`/allocations/${String(body.id)}?names=dotmac`)).body;
    assert.deepEqual([renewed_at, lease_time], ['2026-01-02T04:04:05.678Z', 86_400]);
    const bulk = await post<Body[]>('/allocations', { ...request, count: 10, contiguous: false });
    assert.deepEqual(
      bulk.body.map((one) => [one.ip_address, one.allocation_type, one.lease_time]),
      bulk.body.map(({ ip }) => [ip, 'static', null]),
    );
    assert.equal(bulk.body.length, 10);
  });

  it('network stats with ?names=dotmac include the analytics and utilization fields of the DotMac IPAM', async () => {
    const { post, get, request, device, network_id, pass } = await start();
    await post('/allocations', { ...request, count: 10, contiguous: false });
    pass(48 * 3_600_000);
    await post('/allocations', device);
    const { body } = await get<Body>(`/networks/${network_id}/stats?names=dotmac`);
    const theirs = {
      network_id,
      network_name: 'Customer-A',
      cidr: '10.0.1.0/24',
      network_type: 'customer',
      total_addresses: 256,
      usable_addresses: 254,
      allocated_addresses: 11,
      reserved_addresses: 2,
      available_addresses: 243,
      allocation_breakdown: { static: 10, dynamic: 1 },
      recent_allocations: 1,
      expiring_soon: 1,
    };
    assert.deepEqual({ ...body, ...theirs }, body);
    assert.equal(typeof body.utilization_percent, 'number');
  });

  it('reservations and IP availability checks can be returned with the field names of the DotMac IPAM', async () => {
    const { post, get, request, network_id } = await start();
    const reservation = { ip_address: '10.0.1.9', reserved_for: 'router', reservation_time: 3600, priority: 5 };
    const { body } = await post<Body>(`/networks/${network_id}/reservations`, reservation);
    const theirs = {
      ...reservation,
      reservation_id: body.id,
      network_id,
      reservation_status: 'reserved',
      reserved_at: body.created_at,
      expires_at: '2026-01-02T04:04:05.678Z',
      is_expired: false,
      is_active: true,
      minutes_until_expiry: 60,
    };
    assert.deepEqual({ ...body, ...theirs }, body);
    const taken = (await post<Body>('/allocations', { ...request, ip_address: '10.0.1.8' })).body;
    const availabilityOf = async (ip: string) => {
      const path = `/networks/${network_id}/addresses/${ip}?names=dotmac`;
      const { available, ip_address, ...found } = (await get<Body>(path)).body;
      assert.equal(ip_address, ip);
      assert.equal(typeof found.reason, available ? 'object' : 'string');
      assert.equal((found.suggested_alternatives as []).length, available ? 0 : 5);
      return [available, found.conflicting_allocation_id, found.conflicting_reservation_id];
    };
    assert.deepEqual(await availabilityOf('10.0.1.7'), [true, null, null]);
    assert.deepEqual(await availabilityOf('10.0.1.8'), [false, taken.allocation_id, null]);
    assert.deepEqual(await availabilityOf('10.0.1.9'), [false, null, body.id]);
  });
});
