# What ippool needs in each project that it reads. See docs/guides/providers/gcp.md.
title: ippool read
description: Lists networks, subnetworks, and the addresses in them
stage: GA
includedPermissions:
  - compute.addresses.list
  - compute.globalAddresses.list
  - compute.instances.list
  - compute.networks.list
  - compute.regions.list
  - compute.subnetworks.list
  # Only with the setting `subscription`. It applies to all subscriptions of a project: to allow just one, remove this line, and
  # grant roles/pubsub.subscriber on that subscription.
  - pubsub.subscriptions.consume
