# The commands of go-ipam's README and of its guide to clusters. Each calls what package.json and config/ have.
.PHONY: build test test-cli test-integration test-race bench coverage cluster-3-node

# ./ipam is the command under the name of go-ipam.
build:
	node scripts/setup.mjs
	ln -sf src/bin.cjs ipam

test:
	npm test

test-cli:
	npm test -- $$(find test/cli -name '*.test.ts')

# With real clusters, files, and tools.
test-integration:
	npm test -- test/etcd-member/all.ts test/store/etcd/all.ts test/config-files/all.ts

# JavaScript has no data races. These tests run requests in every order, and many at once.
test-race:
	npm test -- test/service/core/interleavings.test.ts test/service/core/together.test.ts test/http/ippool-client.test.ts

bench:
	npm run bench

coverage:
	npm run coverage

cluster-3-node:
	cd examples/cluster && docker-compose up -d
