# What ippool needs besides gcp-role.yaml in each project whose subnetworks it changes. See docs/guides/providers/gcp.md.
title: ippool write
description: Creates and deletes subnetworks, and changes their secondary ranges
stage: GA
includedPermissions:
  # Google checks it on the network of a new subnetwork.
  - compute.networks.updatePolicy
  - compute.regionOperations.get
  - compute.regionOperations.list
  - compute.subnetworks.create
  - compute.subnetworks.delete
  - compute.subnetworks.get
  # Only for secondary ranges.
  - compute.subnetworks.update
