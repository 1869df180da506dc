# Runs a script in a root that debootstrap made: sh bare-debian.sh ROOT CLONE NODE NPM NETWORK SCRIPT, in mount and
# process namespaces of its own. The root gets this machine's Node and npm, and sees the clone read-only at /clone.
set -eu
root=$1 clone=$2 node=$3 npm=$4 network=$5 script=$6
[ "$network" = shared ] || ip link set lo up
mount --bind "$root" "$root"
cd "$root"
mkdir -p clone usr/local/lib/npm
touch usr/local/bin/node
ln -sf ../lib/npm/bin/npm-cli.js usr/local/bin/npm
mount --bind -o ro "$clone" clone
mount --bind -o ro "$node" usr/local/bin/node
mount --bind -o ro "$npm" usr/local/lib/npm
mount -t proc proc proc
# It reaches the registries as this machine does.
cp /etc/hosts /etc/resolv.conf etc/
cp /etc/ssl/certs/ca-certificates.crt etc/authorities.pem
printf '[safe]\ndirectory = *\n' > etc/gitconfig
NODE_EXTRA_CA_CERTS=/etc/authorities.pem chroot . sh -ec "$script"
