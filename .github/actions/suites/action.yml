name: suites
description: Installs what the conformance suites need (docs/conformance.md).
runs:
  using: composite
  steps:
    - uses: ./.github/actions/languages
    - uses: mamba-org/setup-micromamba@v2
      with:
        environment-name: stores
        create-args: seaweedfs
    - shell: bash
      run: |
        sudo apt-get update
        sudo DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends advancecomp busybox-static iproute2 kcat python3-qpid-proton krb5-admin-server \
          krb5-kdc krb5-user libfaketime libsasl2-modules-gssapi-mit libssl-dev mold musl-tools nftables postgresql prometheus redis-server runc xfsprogs
        sudo ln --symbolic "$MAMBA_ROOT_PREFIX/envs/stores/bin/weed" /usr/local/bin/
        sudo git config --system --add safe.directory '*'
