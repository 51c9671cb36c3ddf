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
