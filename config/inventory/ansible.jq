# Turns the output of vms.jq into an inventory for Ansible. Anyone who may allocate can choose IDs, names, and labels, so that text must
# never become an address, a template, or a connection variable.

# Keeps Ansible from evaluating a text as a template.
def text: {__ansible_unsafe: .};

# Ansible would read web:22 as a host and a port, and gives some names a meaning.
def host: @uri | if test("^(localhost|127[.].*|all|ungrouped)$") then "vm=" + . else . end;

(map({key: (.vm_id | host), value: {
  ansible_host: .ip,
  ippool_name: (.hostname | text),
  ippool_labels: (.labels // {} | map_values(text))
}}) | from_entries) as $hosts

# Each name is a group, unless it is also an ID, or would need encoding.
| reduce (.[] | select(.hostname // "" | . != "" and . == host and $hosts[.] == null)) as $vm
    ({all: {hosts: $hosts}}; .[$vm.hostname].hosts[$vm.vm_id | host] = {})
