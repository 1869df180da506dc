# Runs the cluster of the working directory until standard input ends or a signal comes, and then removes all of it.
set -euo pipefail
[[ $PWD == */idunn-cluster-?????? ]]
source ./groups.sh
group=${PWD##*/}

remove() {
  # The end of a pid namespace ends every process in it, and with them their mounts and networks.
  kill -KILL $! 2>/dev/null || true
  for directory in $(groups_named "$group"); do
    for _ in $(seq 300); do
      if [ ! -d "$directory" ] || find "$directory" -depth -type d -delete 2>/dev/null; then break; fi
      sleep 0.1
    done
  done
  rm -rf --one-file-system "$PWD"
}
trap remove EXIT

(
  join_groups "$group"
  exec setpriv --pdeathsig KILL unshare --mount --pid --fork --kill-child --mount-proc bash control-plane.sh
) </dev/null &
echo $! >pid
read -r || true
