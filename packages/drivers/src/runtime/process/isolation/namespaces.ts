import { type Outcome, type Refusal, refused } from '@idunn/kernel';
import { errorOutputOf, findBubblewrap, type Mount, NOBODY, ownFiles, pathOf } from '@idunn/system';
import { userWords } from '@idunn/system/user/setpriv';
import type { ProcessDriverOptions } from '../options.ts';
import { type Namespace, openNamespace, unisolated } from '../writable/namespace.ts';

type Options = Pick<ProcessDriverOptions, 'bubblewrap'>;

/**
 * Mounts a /proc that hides other users' processes. Programs get no pid namespace, because Idunn tracks them by the
 * machine's pids. Before Linux 5.8, `hidepid` would change the machine's own /proc, but those kernels refuse the value
 * `invisible`.
 */
const HIDE_PROCESSES = '/bin/mount -n -t proc -o hidepid=invisible,nosuid,nodev,noexec proc /proc'.split(' ');

/** Opens namespaces with only these mounts and a loopback. With `beside`, that process's loopback is shared. */
export async function openIsolated(
  { mounts, cwd, beside }: { readonly mounts: readonly Mount[]; readonly cwd: string; readonly beside?: number },
  { bubblewrap: configured = findBubblewrap }: Options,
): Promise<Outcome<Namespace>> {
  const bubblewrap = pathOf(configured);
  if (bubblewrap === null)
    return refused(unisolated('Bubblewrap is not installed.', 'Run apt-get install bubblewrap.'));
  const opened = await openNamespace(bubblewrap, mounts, cwd, beside ?? 'own');
  if (!opened.ok) return opened;
  const why = await errorOutputOf([...opened.value.words(), ...HIDE_PROCESSES]);
  if (why === null) return opened;
  opened.value[Symbol.dispose]();
  return refused(unisolated(`Other processes cannot be hidden: ${why}`));
}

/** Starts a program as a preview's would be started. Returns why this machine cannot, or `null`. */
export async function whyNotIsolated(options: Options, hasControlGroups: boolean): Promise<Refusal | null> {
  if (process.getuid?.() !== 0) return unisolated('Idunn is not root.', 'Run the daemon as root, as idunn setup does.');
  if (!hasControlGroups)
    return unisolated('Idunn cannot make control groups.', 'Mount cgroup2, and restart the daemon.');
  const mounts = await ownFiles({ hidden: [], programs: [], read: [], write: {} });
  const opened = await openIsolated({ mounts, cwd: '/' }, options);
  if (!opened.ok) return opened.refusal;
  using namespace = opened.value;
  const nobody = userWords(NOBODY);
  const why = await errorOutputOf([
    ...namespace.words(),
    ...nobody,
    '/usr/bin/test',
    '!',
    '-e',
    `/proc/${process.pid}`,
  ]);
  return why === null ? null : unisolated(`A program in the sandbox failed, or saw the daemon: ${why}`);
}
