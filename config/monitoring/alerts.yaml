# Alerts for Prometheus: name this file in `rule_files`. Each runbook says what is wrong, what to look at, and what to do.
# The runbooks are in the manual that is installed with ippool; docs/operate/monitoring.md shows how to link to another copy.
# Every node of a cluster reports the same networks: let Alertmanager group them, by [alertname, network].
groups:
  - name: ippool
    rules:
      - alert: IppoolDown
        expr: up{job=~".*ippool.*"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is unreachable, so VMs cannot get addresses from it'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippooldown

      - alert: IppoolNetworkExhausted
        # A network that is meant to be full has no ratio. The series without a pool is for the requests that name none.
        expr: ippool_fits_ratio{pool=""} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.cidr }} has no address for a new VM'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolnetworkexhausted

      - alert: IppoolNetworkNearlyExhausted
        expr: ippool_fits_ratio < 0.1 unless ippool_fits_ratio{pool=""} == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.cidr }}{{ with $labels.pool }} (pool {{ . }}){{ end }} has only {{ $value | humanizePercentage }} of its room left'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolnetworknearlyexhausted

      - alert: IppoolNetworkFullSoon
        expr: ippool_network_full_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.cidr }} will be full in {{ $value | humanizeDuration }} at the current rate'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolnetworkfullsoon

      - alert: IppoolDiskFull
        expr: ippool_store_writable{store="journal"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot write to its data folder and is refusing changes'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippooldiskfull

      - alert: IppoolDiskNearlyFull
        expr: ippool_data_disk_free_bytes / ippool_data_disk_size_bytes < 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Only {{ $value | humanizePercentage }} of the disk on {{ $labels.instance }} is free'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippooldisknearlyfull

      - alert: IppoolSlowSync
        expr: |
          histogram_quantile(0.9, sum by (job, instance, le) (rate(ippool_store_sync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} needs {{ $value | humanizeDuration }} to store a change'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolslowsync

      - alert: IppoolContradiction
        expr: increase(ippool_store_contradictions_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} refused a change that would have damaged the data, which is a bug in ippool'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolcontradiction

      - alert: IppoolOverloaded
        expr: increase(ippool_http_requests_refused_total{reason="overloaded"}[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is overloaded and is refusing requests'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippooloverloaded

      - alert: IppoolLeakSuspects
        expr: ippool_leak_suspects > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} addresses belong to VMs that no longer exist'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolleaksuspects

      - alert: IppoolNoQuorum
        expr: ippool_store_writable{store=~"etcd|postgres"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot write to {{ $labels.store }} and is refusing changes'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolnoquorum

      - alert: IppoolMemberDown
        expr: ippool_cluster_member_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Member {{ $labels.member }} is unreachable; another failure may cost the quorum'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolmemberdown

      - alert: IppoolLeaderChanges
        expr: changes(ippool_cluster_term[1h]) >= 3
        labels: { severity: warning }
        annotations:
          summary: 'The leader has changed {{ $value }} times within an hour'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolleaderchanges

      - alert: IppoolDatabaseNearlyFull
        expr: ippool_cluster_database_bytes / ippool_cluster_database_quota_bytes > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The database of member {{ $labels.member }} has used {{ $value | humanizePercentage }} of its quota'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippooldatabasenearlyfull

      - alert: IppoolCertificateExpires
        expr: ippool_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'The certificate {{ $labels.certificate }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolcertificateexpires

      - alert: IppoolProposalHalfDone
        expr: ippool_proposals_unattended > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Proposals that stopped partway and need an operator: {{ $value }}'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolproposalhalfdone

      # Each node of a cluster has its own view of a host, and the node that gets its reports has the best one.
      - alert: IppoolHostOffline
        expr: max without (instance) (ippool_host_online) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The agent on {{ $labels.host }} does not report'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolhostoffline

      - alert: IppoolHostOutOfStep
        expr: max without (instance) (ippool_host_in_step) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'DHCP or DNS on {{ $labels.host }} does not match the allocations'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolhostoutofstep

      - alert: IppoolGuestMisconfigured
        expr: max without (instance) (ippool_filter_finding) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'VM {{ $labels.vm_id }} on {{ $labels.host }} has triggered the port filter: {{ $labels.kind }} {{ $labels.used }} (owner: {{ or $labels.owner "none" }}, blocked: {{ $labels.blocked }})'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolguestmisconfigured

      - alert: IppoolAddressConflict
        expr: max without (instance) (ippool_drift{kind="mac_mismatch"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'An allocated address is in use with another MAC'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippooladdressconflict

      - alert: IppoolDnsBehind
        expr: ippool_dns_lag_seconds > 120
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: 'The DNS zone {{ $labels.zone }} is not being updated'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippooldnsbehind

      - alert: IppoolDnsNamesFail
        expr: ippool_dns_failed_names > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Names that cannot be updated in {{ $labels.zone }}: {{ $value }}'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippooldnsnamesfail

      # The errors and warnings of `ippool status` that no alert above covers. To switch a code off, add it to the first list.
      # critical_drift counts only if networks overlap or differ. Otherwise it is a device at a free address, which ippool avoids.
      - alert: IppoolProblem
        expr: |
          max without (instance, pod) (
            ippool_problems{
              severity!="note",
              code!~"networks_full|networks_nearly_full|pools_full|vms_missing",
              code!~"hosts_offline|hosts_not_in_step|port_filter|database_nearly_full"
            }
            unless (
              ippool_problems{code="address_conflict"}
                and on (job, instance) ippool_drift{kind="mac_mismatch"} > 0
              or ippool_problems{code="critical_drift"}
                unless on (job, instance) ippool_drift{kind=~"overlap|cidr_mismatch"} > 0
              or ippool_problems{code="dns_fault"}
                and on (job, instance) (ippool_dns_lag_seconds > 120 or ippool_dns_failed_names > 0)
              or ippool_problems{code=~"member_unhealthy|cluster_unknown"}
                and on (job, instance) (ippool_cluster_member_up == 0 or ippool_store_writable{store=~"etcd|postgres"} == 0)
            )
          )
        for: 5m
        labels: { severity: '{{ if eq $labels.severity "error" }}critical{{ else }}warning{{ end }}' }
        annotations:
          summary: 'ippool status lists the problem {{ $labels.code }}'
          runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolproblem
