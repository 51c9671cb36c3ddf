# The deliberate breaks since the previous release. Each key quotes the words with which CHANGELOG.md names a break. Its list has
# regular expressions for the beginning of what the comparison reports:
#
# 'The flag `--old` is gone':
#   - commands > serve > flags > --old VALUE is gone
'The scripts and examples ignore `IPPOOL_HOST`':
  - (hook|scripts > [\w./-]+) > reads > IPPOOL_HOST is gone
"libvirt's `migrate` call no longer reaches the service":
  - hook-calls > guest release end - > after changed
