# The addresses of one VM. See docs/guides/terraform.md.

terraform {
  required_version = ">= 1.4"
  required_providers {
    restapi = {
      source  = "Mastercard/restapi"
      version = "~> 3.0"
    }
  }
}

# The provider would update the object in place when its ID changes, and leave the old VM allocated.
resource "terraform_data" "identity" {
  triggers_replace = [var.vm_id, var.vrf]
}

locals {
  vrf_query = var.vrf == null ? null : "vrf=${urlencode(var.vrf)}"

  # A replacement may be created before the old instance is destroyed, and both have the same vm_id. So each instance has an ID of its
  # own, and the server ignores the DELETE of one that has been replaced. ignore_changes keeps the ID until the next replacement.
  instance_path = join("&", compact(["/api/v1/vms/{id}?instance=${uuid()}", local.vrf_query]))

  # What determines the addresses of each NIC.
  placements = [for nic in var.nics : { name = nic.name, networks = nic.networks, mac = nic.mac, ips = nic.ips, pool = nic.pool }]

  # The other inputs are sent only if they are set.
  declaration = merge(
    { for key, value in { aliases = var.aliases, ptr = var.ptr } : key => value if value != null },
    {
      hostname = var.hostname
      nics     = [for index, nic in var.nics : merge(local.placements[index], { for key, value in nic : key => value if value != null })]
    },
  )
}

resource "restapi_object" "vm" {
  # The default for update_path and destroy_path, which a resource lacks if an earlier version of this module created it.
  path = join("&", compact(["/api/v1/vms?instance=${terraform_data.identity.id}", local.vrf_query]))

  object_id     = var.vm_id
  read_path     = join("?", compact(["/api/v1/vms/{id}", local.vrf_query]))
  create_method = "PUT"
  create_path   = local.instance_path
  update_method = "PUT"
  update_path   = local.instance_path
  destroy_path  = local.instance_path
  data          = jsonencode(local.declaration)

  # The response has another shape than the request, so the provider cannot compare them. The postcondition does.
  ignore_server_additions = true

  lifecycle {
    replace_triggered_by = [terraform_data.identity]
    ignore_changes       = [create_path, update_path, destroy_path]

    # After a 404, the provider keeps the object in the state, with an empty ID and an empty response.
    postcondition {
      condition     = self.id != ""
      error_message = "The addresses of ${var.vm_id} were released outside this configuration, and its guest may still use them. To allocate again, apply with -replace=module.NAME.restapi_object.vm; set ips to ask for the former addresses."
    }
    postcondition {
      condition = self.api_response == "" ? true : alltrue([
        for wanted in var.nics : length(wanted.networks) <= length(flatten([
          for nic in jsondecode(self.api_response).nics : [for address in nic.addresses : address.ip if address.declared]
          if nic.name == wanted.name
        ]))
      ])
      error_message = "An address of ${var.vm_id} was released outside this configuration, and its guest may still use it. Set ips to the addresses that the guest has, and apply again."
    }
  }
}

# Only reads the VM, once for each NIC. The response of restapi_object.vm is unknown in the plan of any change, even of a new host name.
# Outputs that came from it would make the plan replace every resource that cannot change its address or MAC in place.
resource "restapi_object" "nic" {
  for_each = { for nic in local.placements : nic.name => nic }

  path           = "/api/v1/vms"
  object_id      = var.vm_id
  query_string   = local.vrf_query
  create_method  = "GET"
  create_path    = "/api/v1/vms/{id}"
  update_method  = "GET"
  destroy_method = "GET"
  destroy_path   = "/livez"
  data           = jsonencode(each.value)

  ignore_server_additions = true

  depends_on = [restapi_object.vm]

  lifecycle {
    replace_triggered_by = [restapi_object.vm.create_response]
  }
}

locals {
  nics = {
    for name, read in restapi_object.nic : name => try([for nic in jsondecode(read.api_response).nics : nic if nic.name == name][0], null)
  }

  # Without floating addresses, and without those that a renumbering replaces.
  addresses = {
    for name, nic in local.nics : name => [for address in try(nic.addresses, []) : address if address.declared && !can(address.replaced_by)]
  }
}
