# Does a job as on another machine: sh machine.sh ROOT CLONE MEMORY PROGRAMS ACCOUNT JOB, in mount and process namespaces
# of its own, so that nothing here is seen or stays outside. What is written goes to memory.
set -eu
root=$1 clone=$2 memory=$3 programs=$4 account=$5 job=$6
mount -t tmpfs -o mode=755 tmpfs "$memory"
cd "$memory"
mkdir clone clone-work programs programs-work home

# The clone: this repository as it is built, without what a quickstart made in it before.
mkdir -p clone/packages/web
mknod clone/.quickstart c 0 0
mknod clone/packages/web/site c 0 0
chown "$account" clone clone/packages/web home
mount -t overlay -o "lowerdir=$root,upperdir=clone,workdir=clone-work" overlay "$clone"
# npx marks its user's file as a program.
chown "$account" "$clone/bin/idunn"

# A node of that number in the upper layer hides the file below it.
for program in $programs; do mknod "programs/$program" c 0 0; done
mount -t overlay -o lowerdir=/usr/bin,upperdir=programs,workdir=programs-work overlay /usr/bin
for program in $programs; do ! command -v "$program" || exit 70; done

# Under root, idunn init creates a user.
[ "$job" != own-service ] || for place in etc var/lib; do
  mkdir -p "$place" "$place-work"
  mount -t overlay -o "lowerdir=/$place,upperdir=$place,workdir=$place-work" overlay "/$place"
done

export HOME="$memory/home"
cd "$clone"
set -- sh -eu "$clone/tests/package/lib/$job.sh"
[ "$account" = 0:0 ] || set -- setpriv --reuid="${account%:*}" --regid="${account#*:}" --clear-groups --no-new-privs \
  --inh-caps=-all --bounding-set=-all -- "$@"
# Not by exec: what it leaves running ends with this process.
"$@"
