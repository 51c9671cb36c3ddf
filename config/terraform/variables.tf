variable "vm_id" {
  description = "The ID of the VM, unique among all users of the server. Changing it releases the addresses and allocates new ones."
  type        = string
  nullable    = false

  validation {
    condition     = can(regex("^[A-Za-z0-9_]([A-Za-z0-9._:@-]{0,126}[A-Za-z0-9_])?$", var.vm_id))
    error_message = "vm_id must be 1 to 128 characters from A-Z a-z 0-9 . _ : @ -, and must not start or end with . : @ -."
  }
}

variable "hostname" {
  description = "The host name of the VM. Changing it keeps the addresses."
  type        = string
  default     = null
}

variable "aliases" {
  description = "Further DNS names of the VM, in the domain of its networks. null leaves them as they are, and [] removes them."
  type        = list(string)
  default     = null
}

variable "ptr" {
  description = "The name in the VM's PTR records. null leaves it as it is, and an empty string removes it."
  type        = string
  default     = null
}

variable "vrf" {
  description = "The VRF of the networks. Required if several VRFs have such a network, or a VM with this ID."
  type        = string
  default     = null
}

variable "nics" {
  description = "All NICs of the VM. Each gets one address in each of its networks, which are given by ID, name, or CIDR."
  type = list(object({
    name     = string
    networks = list(string)
    mac      = optional(string, "auto")
    ips      = optional(list(string))
    pool     = optional(string)

    # Whether the NIC has the default route, and which of its networks give the gateway. null leaves the choice as it is.
    primary          = optional(bool)
    primary_networks = optional(list(string))
  }))
  default  = [{ name = "eth0", networks = ["default"] }]
  nullable = false

  validation {
    condition     = length(var.nics) > 0
    error_message = "nics must have at least one NIC. To release all addresses, remove the module."
  }
}
