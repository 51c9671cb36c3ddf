# The deliberate breaks since the previous release. Each key quotes the words with which CHANGELOG.md names a break. Its list has
# regular expressions for the beginning of what the comparison reports:
#
# 'The flag `--old` is gone':
#   - commands > serve > flags > --old VALUE is gone

"`host_unprepared` and the summary's `unprepared_hosts` are gone":
  - GET /api/v1/summary > 200 application/json\.unprepared_hosts is gone
  - check-codes > (codes|severities) > host_unprepared is gone

'An unknown field or query parameter, or a malformed value, is a 400 in every call':
  - GET /api/v1/health > (200|503) application/json\.ignored_names is gone

'`csrf_token` is gone':
  - routes > GET /login/session.* > fields > csrf_token null is gone

'The fields `remaining` and `release_all` are gone':
  - (DELETE /api/v1/(ip|hook)/|types > ).*\bremaining\b.* is gone

'The types `BulkAnswer`, `ReconcileAnswer`, and `ImportAnswer` are gone':
  - (client|library) > .*(Bulk|Reconcile|Import)Answer is gone

'A renewal or a reservation with `ttl_hours` gets 400':
  - POST /api/v1/(allocations/\{id\}/renew|networks/\{network\}/reservations) > .*\bttl_hours is gone

'The lists of allocations, VMs, and networks no longer take `q`':
  - GET /api/v1/(allocations|vms|networks) > .*\bq is gone

'`reservation add --description` is gone':
  - commands > (reservation add|reservation create|reserve) > flags > --description is --reason is gone
