# The commands of go-ipam's README and of its guide to clusters. Each target calls an npm script or an example.
.PHONY: build test test-cli test-integration test-race bench coverage cluster-3-node

# ./ipam is the command under the name of go-ipam.
build:
	npm run build
	ln -sf src/bin.cjs ipam

test:
	npm test

test-cli:
	npm test -- test/cli

# Needs the programs that `npm run test:setup` installs.
test-integration:
	npm run test:integration

# JavaScript has no data races. These tests run requests in every order, and many at once.
test-race:
	npm test -- test/core/engine/commit/interleavings.test.ts test/core/engine/commit/together.test.ts test/server/http/ippool-client.extended.test.ts

bench:
	npm run bench

coverage:
	npm run coverage

cluster-3-node:
	cd examples/cluster && docker-compose up -d
