#!/bin/sh
# Runs ippool with the Node.js that is packaged with it, wherever the tree is unpacked and however this file is linked.
self=$(command -p readlink -f -- "$0") || exit
folder=${self%/bin/*}/lib/ippool
# With exec, Node.js gets the signals, and is the main process of a systemd unit.
# The flag keeps the heap's young generation small. Under load, Node.js would let it grow many times larger.
exec "$folder/node" --max-semi-space-size=4 "$folder/dist/main.js" "$@"
