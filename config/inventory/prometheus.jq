# Turns the output of vms.jq into targets for Prometheus, at the port of the node exporter, or that of `--arg port PORT`.
# Anyone who may allocate can choose labels, so they get a prefix, and cannot replace instance, job, or the address.
map({
  targets: [(if .ip | contains(":") then "[\(.ip)]" else .ip end) + ":" + ($ARGS.named.port // "9100")],
  labels: ({instance: .vm_id, name: .hostname} + (.labels // {} | with_entries(.key |= "label_" + gsub("[^A-Za-z0-9]"; "_"))))
})
