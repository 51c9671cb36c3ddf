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
    # Each file is built on its own architecture, because the build runs the Node.js that it includes.
    strategy: &architectures
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    # The package includes this Node.js, which is the same binary as in the base image of the Dockerfile.
    container: node:26-bookworm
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
        run: apt-get update && apt-get install --yes ./build/ippool_*_${{ matrix.architecture }}.deb && ippool --version
      - name: Run the tarball
        run: tar -xf build/ippool_*_${{ matrix.architecture }}.tar.gz -C /opt && /opt/ippool/bin/ippool --version
      - run: sha256sum ippool_* > SHA256SUMS_${{ matrix.architecture }}
        working-directory: build
      - uses: actions/upload-artifact@v7
        with:
          name: packages-${{ matrix.architecture }}
          path: build/
          if-no-files-found: error

  image:
    needs: package
    strategy: *architectures
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - *checkout
      - name: Build the image
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --tag "ippool:$version" .
          docker run --rm "ippool:$version" --version
          docker save --output "ippool_${version}_${{ matrix.architecture }}_image.tar" "ippool:$version"
      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ matrix.architecture }}
          path: ippool_*_image.tar
          if-no-files-found: error
