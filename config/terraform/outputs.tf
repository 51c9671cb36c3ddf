output "ip" {
  description = "The first address of the first NIC; IPv4 comes before IPv6."
  value       = try(local.addresses[var.nics[0].name][0].ip, null)
}

output "nics" {
  description = "The NICs by name, each with its mac and its addresses: ip, cidr, gateway, and dns_servers."
  value = {
    for name, addresses in local.addresses : name => {
      mac = try(local.nics[name].mac, null)
      addresses = [
        for address in addresses : {
          ip          = address.ip
          cidr        = "${address.ip}/${address.prefix_length}"
          gateway     = address.gateway
          dns_servers = try(address.dns_servers, [])
        }
      ]
    }
  }
}

output "settings" {
  description = "By NIC name, what the network of each address tells its guests, in the order of the addresses in nics."
  value = {
    for name, addresses in local.addresses : name => [
      for address in addresses : {
        gateway_on_link    = can(address.gateway_on_link) || can(address.point_to_point)
        domain             = try(address.domain, null)
        search_domains     = try(address.search_domains, [])
        ntp_servers        = try(address.ntp_servers, [])
        mtu                = try(address.mtu, null)
        routes             = try(address.routes, [])
        dhcp_lease_seconds = try(address.dhcp_lease_seconds, null)
        boot_server        = try(address.boot_server, null)
        boot_file          = try(address.boot_file, null)
        boot_file_uefi     = try(address.boot_file_uefi, null)
      }
    ]
  }
}
