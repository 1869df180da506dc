# A control group beneath the caller's own in each hierarchy, so that the caller's limits still hold.
groups_named() {
  while IFS=: read -r _ name path; do
    name=${name#name=}
    local own="/sys/fs/cgroup/${name:-unified}${path%/}"
    if [ -d "$own" ]; then echo "$own/$1"; fi
  done </proc/self/cgroup
}

join_groups() {
  for directory in $(groups_named "$1"); do
    mkdir "$directory"
    for file in cpuset.cpus cpuset.mems; do
      if [ -f "$directory/$file" ]; then cat "$directory/../$file" >"$directory/$file"; fi
    done
    # By default a whole group gets the CPU time of one process, and would starve on a busy machine.
    if [ -f "$directory/cpu.shares" ]; then echo 4096 >"$directory/cpu.shares"; fi
    echo $BASHPID >"$directory/cgroup.procs"
  done
}
