// Lenient calls ignore unknown names, so their clients may already send any name that a later release gives a meaning. Such a
// request must keep working. So this file lists the *established* names, which even a lenient call checks strictly: it refuses an invalid
// value, a wrong place, or a similar spelling. names.ts has the rules for other names.
//
// Never add a name here. A new field or parameter needs no entry.

const NETWORK = `
  account account_id account_key cidr cooldown_policy cooldown_seconds description dns_servers domain drain
  environment excluded gateway is_active kind labels location max_addresses max_prefixes max_ttl min_ttl mtu
  name network_name owner platform pools purpose range ranges region role routes share site site_id special
  status sticky_seconds strategy tags tier to ttl unique_mac via vlan vlan_id vrf`;

const ALLOCATION = `
  allocation_type assigned_resource_id assigned_resource_type assigned_to cidr count description end_ip
  environment expires_at floating host hostname ip ip_address labels lease_time mac mac_address migrating
  migrating_to network network_id nic pool prefix prefix_length purpose role tags tenant_id ttl ttl_hours vm_id
  vrf`;

/** The fields, at any depth, and the query parameters of each lenient operation, and the fields of the rows of an import. */
const NAMES: Readonly<Record<string, string>> = {
  'POST /api/v1/ip/allocate': 'host hostname migrating network networks pool vm_id vrf wait',
  'DELETE /api/v1/ip/release/{vm_id}': 'host ip network vrf',
  'DELETE /api/v1/ip/release-by-ip/{ip}': 'network vrf',
  'GET /api/v1/ip/allocations': 'containing cursor ip limit network vm_id_prefix vrf within',
  'GET /api/v1/ip/stats': 'network vrf',
  'GET /api/v1/ip/{vm_id}': 'network vrf',
  'GET /api/v1/networks': `
    account collapsed containing cursor deleted environment free_ranges has_room kind label limit owner platform
    purpose q region role site sort stats status tier tree vlan vrf within`,
  'POST /api/v1/networks': `
    ${NETWORK} dhcp_enabled dry_run network_type provider provider_network range_of realize reason reserve_first
    reserve_last source template tenant_id type zone`,
  'GET /api/v1/networks/{network}': 'names vrf',
  'PATCH /api/v1/networks/{network}': `${NETWORK} dry_run provider provider_network range_of realize reason zone`,
  'DELETE /api/v1/networks/{network}': 'force purge vrf',
  'GET /api/v1/networks/{network}/stats': 'free_ranges names vrf',
  'GET /api/v1/networks/{network}/reservations': 'containing vrf within',
  'POST /api/v1/networks/{network}/reservations': `
    description expires_at ip_address nic priority range reason reservation_time reserved_for ttl ttl_hours vm_id
    vrf`,
  'DELETE /api/v1/networks/{network}/reservations/{reservation}': 'vrf',
  'GET /api/v1/allocations': `
    account all cidr containing cursor environment expires_within hostname ip label limit mac missing network
    network_id platform purpose q region role status tag tier vm_id vm_id_prefix vrf within`,
  'POST /api/v1/allocations': `${ALLOCATION} claim contiguous family id networks select site wait`,
  'POST /api/v1/allocations/bulk': `${ALLOCATION} atomic requests`,
  'GET /api/v1/allocations/{id}': 'names',
  'PATCH /api/v1/allocations/{id}': `
    description dry_run environment force hostname ip labels mac network network_id nic purpose role tags vm_id
    vrf`,
  'POST /api/v1/allocations/{id}/release': 'dry_run host',
  'POST /api/v1/allocations/{id}/renew': 'dry_run ttl ttl_hours',
  'GET /api/v1/audit': `
    account action containing cursor details environment label limit platform purpose region request_id resource
    role since tier until user vrf within`,
  'GET /api/v1/history': 'at containing ip limit vm_id vrf within',
  'POST /api/v1/reconcile': 'dry_run force grace_seconds live network scope tag vm_id_prefix vrf',
  'POST /api/v1/import': `
    accounts allocations created_at description dry_run environment external_id format key name networks platform
    provider regions released reservations tier version`,
  'POST /api/v1/cluster/nodes': 'addr node_id',
  'network row': `${NETWORK} dhcp_enabled network_type reserve_first reserve_last source template tenant_id type`,
  'allocation row': `${ALLOCATION} status`,
};

/** Query parameters and settings that have an effect on some endpoint, so that a client probably expects one on others too. */
export const EFFECTIVE_NAMES = wordsOf(`
  account account_id account_key action after all all_vrfs allocation_type assigned_resource_id
  assigned_resource_type assigned_to at by cells cidr claim collapsed containing contiguous cooldown_policy
  cooldown_seconds count cursor deleted description details dhcp_enabled dns_servers domain drain drift dry_run
  end_ip environment excluded expires_at expires_within family floating force format free_ranges from gateway
  has_room history host hostname id include ip ip_address is_active kind label labels lease_time limit location
  mac mac_address max_addresses max_prefixes migrating migrating_to missing mtu name names network network_id
  network_name network_type networks nic observation owner plan platform pool pools prefix prefix_length
  provider provider_network purge purpose q range_of ranges realize reason region request_id reserve_first
  reserve_last resource role routes save select severity since site site_id sort source special state stats
  status step sticky_seconds strategy tag tags template tenant tenant_id tier to tree ttl ttl_hours type
  unique_mac until user vlan vlan_id vm_id vm_id_prefix vrf wait within zone`);

/** @param id an operation, `network row`, or `allocation row` */
export function establishedNamesOf(id: string): ReadonlySet<string> {
  return wordsOf(NAMES[id] ?? '');
}

function wordsOf(text: string): ReadonlySet<string> {
  return new Set(text.match(/\S+/g));
}
