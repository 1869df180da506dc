import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { NETWORK_VARIABLES } from '@idunn/kernel';
import type { Scope } from './fleet.ts';
import { type Sshd, startSshd } from './sshd.ts';

/** Starts what a unit names, and fails for scopes. The proofs have the real systemd. */
const SYSTEMCTL = `#!/bin/sh
case $* in *ControlGroup*) exit 1 ;; '--system restart '*) ;; *) exit 0 ;; esac
unit=/etc/systemd/system/$3
set -a; . "$(sed -n 's/^EnvironmentFile=-//p' "$unit")"
eval "setsid $(sed -n 's/^ExecStart=//p' "$unit")" < /dev/null >> /run/agent.log 2>&1 &
`;

/** It ends when its input closes, and takes every process of the server with it. */
const BOOT = `set -e
hostname web2.example
for place in /run /opt /var/log; do mount -t tmpfs -o mode=755 none $place; done
mkdir -p /run/systemd/system /run/sshd /run/upper /run/work "$2/lib" "$2/data" "$3"
mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work none /etc
mount --bind "$2/lib" /var/lib
mount --bind "$2/data" "$3"
printf %s "$1" > /run/systemctl
printf '#!/bin/sh\\necho "$*" >> /run/apt.log\\n' > /run/apt-get
for program in systemctl apt-get; do chmod +x /run/$program; mount --bind /run/$program /usr/bin/$program; done
echo booted
cat; exit`;

/**
 * The server web2, with its own processes, users and files, on this machine's loopback. It keeps its files in `disk`,
 * and has a directory `data` of its own. It needs root.
 */
export async function secondServer(t: Scope, disk: string, data: string): Promise<Sshd & { stop(): Promise<unknown> }> {
  const spaces = ['--mount', '--uts', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const init = spawn('unshare', [...spaces, 'bash', '-c', BOOT, 'boot', SYSTEMCTL, disk, data]);
  init.stderr.pipe(process.stderr);
  const ended = once(init, 'close');
  await Promise.race([once(init.stdout, 'data'), ended]);
  if (init.exitCode !== null) throw new Error('the second server did not boot');
  const enter = ['nsenter', `--target=${init.pid}`, '--mount', '--uts', `--pid=/proc/${init.pid}/ns/pid_for_children`];
  const variables = NETWORK_VARIABLES.flatMap((name) => (process.env[name] ? `${name}=${process.env[name]}` : []));
  return {
    ...(await startSshd(t, { enter, variables })),
    stop() {
      init.stdin.end();
      return ended;
    },
  };
}
