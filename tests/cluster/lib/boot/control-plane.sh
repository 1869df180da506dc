# The first process of the cluster's pid namespace. It starts the network, the registry, the control plane and
# the nodes, and ends when one of them ends.
set -euo pipefail
source ./groups.sh
trap 'touch ended' EXIT

mount -t tmpfs run /run
ip link add lan address 02:00:00:00:00:01 type bridge
ip addr add "$LAN.1/24" dev lan
ip link set lan up

docker-registry serve registry.json &>registry.log &
etcd --data-dir=/run/etcd --unsafe-no-fsync --heartbeat-interval=500 --election-timeout=2500 \
  --listen-client-urls=http://127.0.0.1:2379 --advertise-client-urls=http://127.0.0.1:2379 \
  --listen-peer-urls=http://127.0.0.1:2380 --initial-advertise-peer-urls=http://127.0.0.1:2380 \
  --initial-cluster=default=http://127.0.0.1:2380 &>etcd.log &

# A test kills the API server, and keeps it away for as long as it locks api.lock.
while flock api.lock true; do
  kube-apiserver --etcd-servers=http://127.0.0.1:2379 --bind-address="$LAN.1" --advertise-address="$LAN.1" \
    --tls-cert-file=api.crt --tls-private-key-file=api.key --token-auth-file=tokens.csv --authorization-mode=RBAC \
    --service-account-issuer=https://cluster.test --service-account-key-file=api.key \
    --service-account-signing-key-file=api.key --service-cluster-ip-range="$SERVICES" \
    --kubelet-preferred-address-types=InternalIP --enable-admission-plugins=PodNodeSelector \
    --audit-policy-file=audit.json --audit-log-path=audit.jsonl &
  echo $! >api.pid
  wait $! || [ $? = 137 ]
done &>api.log &

# Clients that start before the API server would wait out their back-off.
until [ -e api.ready ]; do
  [ "$(jobs -pr | wc -l)" = 3 ]
  sleep 0.1
done
common=(--kubeconfig=kubeconfig --secure-port=0 --leader-elect=false)
kube-controller-manager "${common[@]}" --controllers="$CONTROLLERS" --service-account-private-key-file=api.key \
  --root-ca-file=api.crt --flex-volume-plugin-dir=/run/flex &>controllers.log &
kube-scheduler "${common[@]}" &>scheduler.log &

for number in $NODES; do
  node=n$number
  ip netns add "$node"
  ip link add "$node" type veth peer eth0 netns "$node"
  ip link set "$node" master lan up
  ip route add "$PODS.$number.0/24" via "$LAN.1$number"
  # A request for a Service enters by the first node's kube-proxy.
  if [ "$number" = 1 ]; then ip route add "$SERVICES" via "$LAN.11"; fi
  (
    join_groups "$node"
    exec nsenter --net="/run/netns/$node" unshare --mount --pid --uts --ipc --cgroup --fork --mount-proc \
      bash node.sh "$number"
  ) &>"$node.log" &
done
wait -n
