# The first process of one node, in namespaces of its own.
set -euo pipefail
number=$1
node=n$number
address=$LAN.1$number

hostname "$node"
ip link set lo up
ip addr add "$address/24" dev eth0
ip link set eth0 up
ip route add "$SERVICES" dev eth0
for other in $NODES; do
  if [ "$other" != "$number" ]; then ip route add "$PODS.$other.0/24" via "$LAN.1$other"; fi
done
echo 1 >/proc/sys/net/ipv4/ip_forward

for directory in /dev /run /var/lib /var/log; do mount -t tmpfs -o mode=755 node $directory; done

# Fresh device nodes, never the machine's. The kubelet insists on a /dev/kmsg, and gets an empty one.
for device in null:1:3 zero:1:5 full:1:7 random:1:8 urandom:1:9 tty:5:0 kmsg:1:3; do
  IFS=: read -r name major minor <<<"$device"
  mknod -m 666 "/dev/$name" c "$major" "$minor"
done
mkdir /dev/pts /dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts /dev/pts
ln -s pts/ptmx /dev/ptmx
ln -s /proc/self/fd /dev/fd

# Mounted in the node's cgroup namespace, each hierarchy shows only the node's subtree.
mount -t sysfs -o ro sys /sys || mount -o remount,bind,ro /sys
mount -t tmpfs -o mode=755 cgroup /sys/fs/cgroup
while IFS=: read -r _ name _; do
  [ -n "$name" ] || continue
  mkdir "/sys/fs/cgroup/${name#name=}"
  mount -t cgroup -o "${name/name=/none,name=}" cgroup "/sys/fs/cgroup/${name#name=}"
done </proc/self/cgroup

# The kubelet would set these variables for the whole machine. It gets plain files that have its values already.
mount --bind /proc/sys /proc/sys
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys
for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run)
  echo "${pair#*=}" >"$file"
  mount --bind "$file" "/proc/sys/${pair%=*}"
done
mount --make-rshared /

containerd --config "$node/containerd.toml" &
until [ -S /run/containerd/containerd.sock ]; do
  kill -0 $!
  sleep 0.1
done
# No test reads the containers' statistics, which cost CPU time.
kubelet --config=kubelet.json --kubeconfig=kubeconfig --node-ip="$address" --housekeeping-interval=60s \
  --node-labels="$(cat "$node/labels")" &
kube-proxy --kubeconfig=kubeconfig --cluster-cidr="$PODS.0.0/16" --oom-score-adj=0 --conntrack-max-per-core=0 \
  --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0 --iptables-localhost-nodeports=false &
wait -n
