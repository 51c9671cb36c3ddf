# For `promtool test rules`: every alert fires, with its labels, and does not without its reason.
rule_files: [../../config/monitoring/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a healthy node is silent
    interval: 1m
    input_series:
      - { series: 'up{job="ippool", instance="a"}', values: '1x600' }
      - { series: 'ippool_fits_ratio{network="n", cidr="10.0.0.0/24"}', values: '0.1x600' }
      - { series: 'ippool_network_full_timestamp_seconds{network="n", cidr="10.0.0.0/24"}', values: '5000000x600' }
      - { series: 'ippool_store_writable{store="journal"}', values: '1x600' }
      - { series: 'ippool_store_writable{store="etcd"}', values: '1x600' }
      - { series: 'ippool_data_disk_free_bytes', values: '50x600' }
      - { series: 'ippool_data_disk_size_bytes', values: '100x600' }
      - { series: 'ippool_store_sync_duration_seconds_bucket{le="0.01"}', values: '0+10x600' }
      - { series: 'ippool_store_sync_duration_seconds_bucket{le="1"}', values: '0+10x600' }
      - { series: 'ippool_store_sync_duration_seconds_bucket{le="+Inf"}', values: '0+10x600' }
      - { series: 'ippool_http_requests_refused_total{reason="overloaded"}', values: '5x600' }
      - { series: 'ippool_http_requests_refused_total{reason="rate_limited"}', values: '0+9x600' }
      - { series: 'ippool_leak_suspects', values: '0x600' }
      - { series: 'ippool_cluster_member_up{member="1"}', values: '1x600' }
      - { series: 'ippool_cluster_term', values: '3x300 4x299' }
      - { series: 'ippool_cluster_database_bytes{member="1"}', values: '10x600' }
      - { series: 'ippool_cluster_database_quota_bytes{member="1"}', values: '100x600' }
      - { series: 'ippool_certificate_expiry_timestamp_seconds{certificate="api"}', values: '5000000x600' }
      - { series: 'ippool_proposals_unattended', values: '0x600' }
      - { series: 'ippool_host_online{host="hv1"}', values: '1x600' }
      - { series: 'ippool_host_in_step{host="hv1"}', values: '1x600' }
      - { series: 'ippool_drift{kind="mac_mismatch"}', values: '0x600' }
      - { series: 'ippool_drift{kind="unmanaged"}', values: '3x600' }
      - { series: 'ippool_dns_lag_seconds{zone="vm.test"}', values: '1x600' }
      - { series: 'ippool_dns_failed_names{zone="vm.test"}', values: '0x600' }
    promql_expr_test:
      - { expr: 'count(ALERTS) or vector(0)', eval_time: 3m, exp_samples: [{ labels: '{}', value: 0 }] }
      - { expr: 'count(ALERTS) or vector(0)', eval_time: 9h, exp_samples: [{ labels: '{}', value: 0 }] }

  - name: every reason has its alert
    interval: 1m
    input_series:
      - { series: 'up{job="ippool", instance="a"}', values: '0x600' }
      - { series: 'ippool_fits_ratio{network="full", cidr="10.0.0.0/24"}', values: '0x600' }
      - { series: 'ippool_fits_ratio{network="nearly", cidr="10.1.0.0/24"}', values: '0.05x600' }
      - { series: 'ippool_network_full_timestamp_seconds{network="soon", cidr="10.2.0.0/24"}', values: '900000x600' }
      - { series: 'ippool_store_writable{store="journal", instance="a"}', values: '0x600' }
      - { series: 'ippool_store_writable{store="postgres", instance="b"}', values: '0x600' }
      - { series: 'ippool_data_disk_free_bytes', values: '5x600' }
      - { series: 'ippool_data_disk_size_bytes', values: '100x600' }
      - { series: 'ippool_store_sync_duration_seconds_bucket{le="0.1"}', values: '0+1x600' }
      - { series: 'ippool_store_sync_duration_seconds_bucket{le="0.2"}', values: '0+10x600' }
      - { series: 'ippool_store_sync_duration_seconds_bucket{le="+Inf"}', values: '0+10x600' }
      - { series: 'ippool_http_requests_refused_total{reason="overloaded"}', values: '0+1x600' }
      - { series: 'ippool_leak_suspects', values: '7x600' }
      - { series: 'ippool_cluster_member_up{member="2"}', values: '0x600' }
      - { series: 'ippool_cluster_term', values: '0x580 1x5 2x5 3x50' }
      - { series: 'ippool_cluster_database_bytes{member="1"}', values: '90x600' }
      - { series: 'ippool_cluster_database_quota_bytes{member="1"}', values: '100x600' }
      - { series: 'ippool_certificate_expiry_timestamp_seconds{certificate="api"}', values: '1000000x600' }
      - { series: 'ippool_proposals_unattended', values: '1x600' }
      - { series: 'ippool_store_contradictions_total', values: '0+1x600' }
      - { series: 'ippool_host_online{host="hv1"}', values: '0x600' }
      - { series: 'ippool_host_in_step{host="hv2"}', values: '0x600' }
      - { series: 'ippool_filter_finding{host="hv1", vm_id="b", used="10.0.0.2", owner="a"}', values: '1x600' }
      - { series: 'ippool_drift{kind="mac_mismatch"}', values: '1x600' }
      - { series: 'ippool_dns_lag_seconds{zone="vm.test"}', values: '300x600' }
      - { series: 'ippool_dns_failed_names{zone="vm.test"}', values: '2x600' }
      - { series: 'ippool_problems{code="duplicate_mac", severity="error"}', values: '1x600' }
      # Other alerts cover these.
      - { series: 'ippool_problems{code="address_conflict", severity="error"}', values: '1x600' }
      - { series: 'ippool_problems{code="dns_fault", severity="warning"}', values: '1x600' }
      - { series: 'ippool_problems{code="member_unhealthy", severity="error"}', values: '1x600' }
      - { series: 'ippool_problems{code="hosts_offline", severity="error"}', values: '1x600' }
      - { series: 'ippool_problems{code="networks_full", severity="error"}', values: '1x600' }
    promql_expr_test:
      - expr: sort(count by (alertname) (ALERTS{alertstate="firing"}))
        eval_time: 10h
        exp_samples:
          - { labels: '{alertname="IppoolDown"}', value: 1 }
          - { labels: '{alertname="IppoolNetworkExhausted"}', value: 1 }
          - { labels: '{alertname="IppoolNetworkNearlyExhausted"}', value: 1 }
          - { labels: '{alertname="IppoolNetworkFullSoon"}', value: 1 }
          - { labels: '{alertname="IppoolDiskFull"}', value: 1 }
          - { labels: '{alertname="IppoolDiskNearlyFull"}', value: 1 }
          - { labels: '{alertname="IppoolSlowSync"}', value: 1 }
          - { labels: '{alertname="IppoolContradiction"}', value: 1 }
          - { labels: '{alertname="IppoolOverloaded"}', value: 1 }
          - { labels: '{alertname="IppoolLeakSuspects"}', value: 1 }
          - { labels: '{alertname="IppoolNoQuorum"}', value: 1 }
          - { labels: '{alertname="IppoolMemberDown"}', value: 1 }
          - { labels: '{alertname="IppoolLeaderChanges"}', value: 1 }
          - { labels: '{alertname="IppoolDatabaseNearlyFull"}', value: 1 }
          - { labels: '{alertname="IppoolCertificateExpires"}', value: 1 }
          - { labels: '{alertname="IppoolProposalHalfDone"}', value: 1 }
          - { labels: '{alertname="IppoolHostOffline"}', value: 1 }
          - { labels: '{alertname="IppoolHostOutOfStep"}', value: 1 }
          - { labels: '{alertname="IppoolGuestMisconfigured"}', value: 1 }
          - { labels: '{alertname="IppoolAddressConflict"}', value: 1 }
          - { labels: '{alertname="IppoolDnsBehind"}', value: 1 }
          - { labels: '{alertname="IppoolDnsNamesFail"}', value: 1 }
          - { labels: '{alertname="IppoolProblem"}', value: 1 }
    alert_rule_test:
      - alertname: IppoolNetworkNearlyExhausted
        eval_time: 10h
        exp_alerts:
          - exp_labels: { severity: warning, network: nearly, cidr: 10.1.0.0/24 }
            exp_annotations:
              summary: '10.1.0.0/24 has only 5% of its room left'
              runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolnetworknearlyexhausted
      - alertname: IppoolNetworkFullSoon
        eval_time: 10h
        exp_alerts:
          - exp_labels: { severity: warning, network: soon, cidr: 10.2.0.0/24 }
            exp_annotations:
              summary: '10.2.0.0/24 will be full in 10d 0h 0m 0s at the current rate'
              runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolnetworkfullsoon

  - name: a full network is critical, and a full pool is a warning
    interval: 1m
    input_series:
      - { series: 'ippool_fits_ratio{cidr="10.0.0.0/29"}', values: '0x60' }
      - { series: 'ippool_fits_ratio{cidr="10.1.0.0/24", pool="vms"}', values: '0x60' }
    alert_rule_test:
      - alertname: IppoolNetworkExhausted
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: critical, cidr: 10.0.0.0/29 }
            exp_annotations:
              summary: '10.0.0.0/29 has no address for a new VM'
              runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolnetworkexhausted
      - alertname: IppoolNetworkNearlyExhausted
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning, cidr: 10.1.0.0/24, pool: vms }
            exp_annotations:
              summary: '10.1.0.0/24 (pool vms) has only 0% of its room left'
              runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolnetworknearlyexhausted

  - name: a single contradiction raises an alert for one hour, and a restart raises none
    interval: 1m
    input_series:
      - { series: 'ippool_store_contradictions_total{instance="a"}', values: '0x9 1x80 0x30' }
    alert_rule_test:
      - { alertname: IppoolContradiction, eval_time: 9m, exp_alerts: [] }
      - alertname: IppoolContradiction
        eval_time: 10m
        exp_alerts: &contradiction
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 'a refused a change that would have damaged the data, which is a bug in ippool'
              runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolcontradiction
      - { alertname: IppoolContradiction, eval_time: 65m, exp_alerts: *contradiction }
      - { alertname: IppoolContradiction, eval_time: 75m, exp_alerts: [] }
      - { alertname: IppoolContradiction, eval_time: 100m, exp_alerts: [] }

  - name: a problem raises one alert for all nodes after five minutes, and a note raises none
    interval: 1m
    input_series:
      - { series: 'ippool_problems{instance="a", pod="a", code="runs_twice", severity="error"}', values: '1x9' }
      - { series: 'ippool_problems{instance="b", pod="b", code="runs_twice", severity="error"}', values: '1x9' }
      - { series: 'ippool_problems{instance="b", code="dns_fault", severity="warning"}', values: '1x9' }
      - { series: 'ippool_problems{instance="a", code="address_conflict", severity="note"}', values: '1x9' }
    alert_rule_test:
      - { alertname: IppoolProblem, eval_time: 4m, exp_alerts: [] }
      - alertname: IppoolProblem
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, code: runs_twice }
            exp_annotations:
              summary: 'ippool status lists the problem runs_twice'
              runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolproblem
          - exp_labels: { severity: warning, code: dns_fault }
            exp_annotations:
              summary: 'ippool status lists the problem dns_fault'
              runbook_url: file:///usr/local/lib/node_modules/ippool/docs/operate/runbooks.md#ippoolproblem
