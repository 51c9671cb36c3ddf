# Turns the output of vms.jq into an inventory for Ansible. Anyone who may allocate can choose IDs, names, and labels, so that text must
# never become an address, a template, a connection variable, or one of your own hosts or groups.

# Keeps Ansible from evaluating a text as a template.
def text: {__ansible_unsafe: .};

# Ansible merges hosts and groups of the same name, so both get a prefix, which also spares your own ippool-1 and
# ippool_servers. Ansible would read web:22 as a host and a port.
def host: "ippool-id-" + (.vm_id | @uri);
def group: "ippool_name_" + .hostname;

(map({key: host, value: {
  ansible_host: .ip,
  ippool_id: (.vm_id | text),
  ippool_name: (.hostname | text),
  ippool_labels: (.labels // {} | map_values(text))
}}) | from_entries) as $hosts

# Each name has a group, unless it would need encoding.
| reduce (.[] | select(.hostname // "" | . != "" and . == @uri)) as $vm
    ({all: {hosts: $hosts}}; .[$vm | group].hosts[$vm | host] = {})
