# The scenes of the chart on a real kubelet, DNS and kube-proxy. The storage class of kind cannot enlarge volumes, so that scene is left out.
name: kubernetes
on:
  schedule:
    - cron: "43 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
      MILENA_BINARY: ${{ github.workspace }}/target/dist/milena
      MILENA_KIND: ${{ github.workspace }}/kubeconfig
      MILENA_SCENES: upgraded,bad_image,disturbed,refused,scaled,not_drained,interrupted
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/suites
      - run: cargo xtask dist
      - name: a cluster with five machines, and the images
        run: |
          sudo sysctl fs.inotify.max_user_instances=1024
          workers=$(printf ', {role: worker}%.0s' 1 2 3 4 5)
          echo "{kind: Cluster, apiVersion: kind.x-k8s.io/v1alpha4, nodes: [{role: control-plane}$workers]}" |
            kind create cluster --config - --kubeconfig "$MILENA_KIND" --wait 5m
          image=$(docker load --input target/dist/milena-oci.tar | sed 's/.*: //')
          docker tag "$image" milena:next
          printf 'FROM %s\nENV KAFKA_NUM_PARTITIONS=many\n' "$image" | docker build --tag milena:bad -
          kind load docker-image "$image" milena:next milena:bad
      - name: this machine reaches pods and Services by their names
        run: |
          fields='{range .items[*]}{.spec.podCIDR} {.status.addresses[0].address}{"\n"}{end}'
          kubectl --kubeconfig "$MILENA_KIND" get nodes --output "jsonpath=$fields" | while read -r pods machine; do
            sudo ip route add "$pods" via "$machine"
            sudo ip route replace 10.96.0.0/16 via "$machine"
          done
          bridge=$(ip --json route get 10.96.0.10 | jq --raw-output '.[0].dev')
          sudo resolvectl dns "$bridge" 10.96.0.10
          sudo resolvectl domain "$bridge" '~cluster.local'
      - run: python3 conformance/run.py kubernetes_page kubernetes_upgrades kubernetes_scaling
