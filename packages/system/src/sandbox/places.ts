/** Fixed paths inside every sandbox, so that no host path ends up in an artifact. */
export const PLACES = {
  top: '/idunn',
  tree: '/idunn/tree',
  inputs: '/idunn/inputs',
  home: '/idunn/home',
  /** Allowed programs that no mount exposes. Each is mounted here as a single file under its name. */
  programs: '/idunn/programs',
  temporary: '/tmp',
  /** The egress socket and forwarder. Present only if the step has a network. */
  egress: '/idunn/egress',
} as const;

/** A step's user inside the sandbox. The ids are the same with and without root. */
export const STEP_USER = { uid: 65_534, gid: 65_534 } as const;

const { uid, gid } = STEP_USER;

/** Small /etc files generated for the sandbox, because the host's own reveal users and machines. */
export const MADE_FILES: Readonly<Record<string, string>> = {
  '/etc/passwd': `root:x:0:0:root:/nonexistent:/usr/sbin/nologin\nstep:x:${uid}:${gid}:step:${PLACES.home}:/bin/sh\n`,
  '/etc/group': `root:x:0:\nstep:x:${gid}:\n`,
  '/etc/hosts': '127.0.0.1 localhost sandbox\n::1 localhost\n',
};
