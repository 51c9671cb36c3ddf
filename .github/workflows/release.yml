# Tests a release, builds its files, and keeps them as artifacts of the run. RELEASING.md says how to publish them.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  package:
    needs: test
    runs-on: ubuntu-24.04
    # The package includes this Node.js, which is the same binary as in the base image of the Dockerfile.
    container: node:24-bookworm
    timeout-minutes: 30
    steps:
      - &checkout
        uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Let Git use a checkout that belongs to another user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Check that the tag names the version
        run: |
          version=$(node --print 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but package.json has version $version. Correct one of them." >&2
            exit 1
          fi
      - run: npm run package
      - name: Install the package
        run: apt-get update && apt-get install --yes ./build/ippool_*.deb && ippool --version
      - run: sha256sum ippool_* > SHA256SUMS
        working-directory: build
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: build/
          if-no-files-found: error

  image:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - *checkout
      - name: Build the image
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --tag "ippool:$version" .
          docker run --rm "ippool:$version" --version
          docker save --output "ippool_${version}_image.tar" "ippool:$version"
      - uses: actions/upload-artifact@v7
        with:
          name: image
          path: ippool_*_image.tar
          if-no-files-found: error
