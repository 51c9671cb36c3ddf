// The fields that the rows of an import have always had. A name that resembles one of them is refused as a misspelling. A name that
// resembles a newer field is ignored like any unknown name, because the users' files may have had it before that field existed.
//
// Never add a name here. A new field needs no entry.

const NAMES = {
  'network row': `
    account account_id account_key cidr cooldown_policy cooldown_seconds description dhcp_enabled dns_servers domain drain
    environment excluded gateway is_active kind labels location max_addresses max_prefixes max_ttl min_ttl mtu
    name network_name network_type owner platform pools purpose range ranges region reserve_first reserve_last role routes
    share site site_id source special status sticky_seconds strategy tags template tenant_id tier to ttl type unique_mac
    via vlan vlan_id vrf`,
  'allocation row': `
    allocation_type assigned_resource_id assigned_resource_type assigned_to cidr count description end_ip
    environment expires_at floating host hostname ip ip_address labels lease_time mac mac_address migrating
    migrating_to network network_id nic pool prefix prefix_length purpose role status tags tenant_id ttl ttl_hours vm_id
    vrf`,
} as const;

export type RowKind = keyof typeof NAMES;

export function establishedNamesOf(kind: RowKind): ReadonlySet<string> {
  return new Set(NAMES[kind].match(/\S+/g));
}
