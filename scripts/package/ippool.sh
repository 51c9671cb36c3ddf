#!/bin/sh
# Runs ippool with the Node.js that is packaged with it, wherever the tree is unpacked and however this file is linked.
# It uses no compile cache, so that nothing is written to the installation.
self=$(command -p readlink -f -- "$0") || exit
folder=${self%/bin/*}/lib/ippool
# With exec, Node.js gets the signals, and is the main process of a systemd unit.
exec "$folder/node" "$folder/dist/main.js" "$@"
