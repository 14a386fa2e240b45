# Builds and publishes a release when its tag, such as v1.2.3, is pushed.
name: release
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
          - architecture: amd64
            runner: ubuntu-24.04
          - architecture: arm64
            runner: ubuntu-24.04-arm
    runs-on: ${{ matrix.runner }}
    # The image with a shell contains Debian's BusyBox, and says where its source is.
    container: rust:1.100-bookworm
    timeout-minutes: 150
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends busybox-static mold musl-tools
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: the tag is the version of both programs
        run: |
          grep --line-regexp "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: |
          # The files belong to the user of the runner, which is not that of the container.
          git config --global --add safe.directory "$PWD"
          cargo xtask dist --architecture ${{ matrix.architecture }} --out dist --no-test-packages
      - name: the worker runs on this processor
        run: dist/milena-connect --version
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.architecture }}
          path: |
            dist/*.deb
            dist/*.tar
            dist/*.tar.gz
            dist/*.cdx.json
            dist/SHA256SUMS
          if-no-files-found: error

  # The container of the build has only Rust.
  test-packages:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/languages
      - uses: actions/download-artifact@v8
      - run: rustup toolchain install 1.100.1 --profile minimal && rustup default 1.100.1
      - run: sudo apt-get update && sudo apt-get install --yes advancecomp
      - run: |
          for architecture in amd64 arm64; do
            tar --extract --strip-components=1 --directory=$architecture --file $architecture/milena-*.tar.gz
          done
          # The size limits are those of x86-64.
          cargo xtask test-packages --binary amd64/milena --out test-packages --release
          cargo xtask test-packages --binary arm64/milena --out test-packages
      - uses: actions/upload-artifact@v7
        with:
          name: test-packages
          path: test-packages
          if-no-files-found: error

  test:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      MILENA_BINARY: ${{ github.workspace }}/unpacked/milena
      MILENA_CONNECT_BINARY: ${{ github.workspace }}/unpacked/milena-connect
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/suites
      - uses: actions/download-artifact@v8
        with:
          name: amd64
          path: unpacked
      - run: tar --extract --strip-components=1 --directory=unpacked --file unpacked/milena-*.tar.gz
      - run: sudo --preserve-env env "PATH=$PATH" python3 conformance/run.py --selection

  # If this fails, the release has no files for macOS.
  macos:
    runs-on: macos-15
    continue-on-error: true
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/languages
      - run: rustup toolchain install 1.100.1 --profile minimal && rustup default 1.100.1
      - run: cargo test --workspace --locked --no-fail-fast
      - run: cargo build --profile dist --locked --package milena
      - run: cargo build --profile dist --locked --package milena-connect --all-features
      - name: packages
        run: |
          cargo xtask test-packages --binary target/dist/milena --out packages
          name=milena-${GITHUB_REF_NAME#v}-macos-aarch64
          mkdir "$name"
          cp target/dist/milena{,-connect} LICENSE packaging/licenses{,-connect}.txt "$name"
          tar -czf "packages/$name.tar.gz" "$name"
      - name: the wheel works
        run: |
          pip install --requirement conformance/languages/requirements.txt packages/*.whl
          mkdir check && cp conformance/languages/test_methods.py check
          sed -n '/^# payments.py$/,/^```$/p' docs/testing.md | sed '$d' >check/payments.py
          # These two need the environments that the suite `languages` creates.
          pytest check -k 'not target_directory and not command_is_installed'
      - uses: actions/upload-artifact@v7
        with:
          name: macos
          path: |
            packages/*macos*
            packages/*darwin*
          if-no-files-found: error

  publish:
    needs: [test, test-packages, macos]
    # Also if the job for macOS has timed out.
    if: ${{ !cancelled() && needs.test.result == 'success' && needs.test-packages.result == 'success' }}
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          sparse-checkout: packaging/helm
      - uses: actions/download-artifact@v8
      - name: images
        run: |
          publish() {
            podman manifest create "$1"
            podman manifest add "$1" "oci-archive:amd64/$2"
            podman manifest add "$1" "oci-archive:arm64/$2"
            podman manifest push --all "$1" "docker://$1"
          }
          # Names of images have no capital letters.
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          podman login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          publish "$image" milena-oci.tar
          publish "$image-shell" milena-shell-oci.tar
      - name: the chart, whose default is the published image
        run: |
          sed --in-place "s|^  repository: milena$|  repository: ghcr.io/${GITHUB_REPOSITORY,,}|" packaging/helm/milena/values.yaml
          helm package packaging/helm/milena
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm push "milena-${GITHUB_REF_NAME#v}.tgz" "oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
      - name: archives and packages
        run: |
          if [ -d macos ]; then mv macos/* test-packages; fi
          cat amd64/SHA256SUMS arm64/SHA256SUMS <(sha256sum milena-*.tgz) <(cd test-packages && sha256sum -- *) >SHA256SUMS
          pages=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --title "Milena ${GITHUB_REF_NAME#v}" \
            --notes "[Changes]($pages/CHANGELOG.md) · [Installation]($pages/docs/install.md)" \
            SHA256SUMS milena-*.tgz {amd64,arm64}/*.{tar.gz,deb,cdx.json} test-packages/*
