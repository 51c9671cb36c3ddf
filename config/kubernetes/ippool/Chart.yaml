apiVersion: v2
name: ippool
description: Gives every VM its own IP address
type: application
version: 3.0.0
# The tag of the image, unless image.tag is set.
appVersion: 3.0.0
# Sidecars are init containers with `restartPolicy: Always`.
kubeVersion: '>=1.29.0-0'
