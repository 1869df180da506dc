import { access, constants, readFile } from 'node:fs/promises';
import type { DoctorCheck } from '@idunn/client';
import type { Unit } from '@idunn/install/system';
import { outputOf } from '@idunn/kernel/programs';
import { bad, good, note, unknown, why } from './check.ts';

const GIT_ANSWER_MS = 5_000;

export const nodeVersion = (version: string): DoctorCheck =>
  Number(version.split('.')[0]) >= 24
    ? good('node', `version ${version}`)
    : bad('node', `version ${version} is too old`, 'Install Node 24 or newer.');

/**
 * Node needs libatomic. It is installed, since this command runs. But if it was installed as a dependency of a package
 * such as gcc, apt removes it with that package. `states`: apt's list of automatically installed packages.
 */
export async function libatomic(states = '/var/lib/apt/extended_states'): Promise<readonly DoctorCheck[]> {
  const text = await readFile(states, 'utf8').catch(() => '');
  if (!/^Package: libatomic1\n(?:.+\n)*?Auto-Installed: 1$/m.test(text)) return [];
  const detail = 'Idunn cannot start without it, and apt autoremove would remove it with the package that brought it';
  return [note('libatomic1', detail, 'As root, run apt-mark manual libatomic1.')];
}

export async function git(): Promise<DoctorCheck> {
  try {
    const stdout = await outputOf('git', ['--version'], { limitMs: GIT_ANSWER_MS });
    return good('git', stdout.trim());
  } catch (error) {
    return bad('git', `git cannot be run: ${why(error)}`, 'Install git, for example with apt-get install git.');
  }
}

/** If Idunn can create a control group, it can prove that a whole process tree has exited (`tree-empty`). */
export async function controlGroups(unit: Unit | null = null): Promise<DoctorCheck> {
  try {
    const own = /^0::(.*)$/m.exec(await readFile('/proc/self/cgroup', 'utf8'))?.[1];
    const mount = /^\S+ (\S+) cgroup2 /m.exec(await readFile('/proc/mounts', 'utf8'))?.[1];
    if (own === undefined || mount === undefined) return noGroups('this machine has no unified control groups');
    if (unit !== null) return good('control groups', `systemd delegates them to ${unit.name}`);
    const directory = `${mount}${own === '/' ? '' : own}`;
    const writable = await access(directory, constants.W_OK).then(
      () => true,
      () => false,
    );
    return writable
      ? good('control groups', `Idunn can create groups in ${directory}`)
      : noGroups(`Idunn cannot write to ${directory}`);
  } catch (error) {
    return unknown('control groups', why(error));
  }
}

const noGroups = (because: string): DoctorCheck =>
  note(
    'control groups',
    `${because}; the end of a process tree is proven only for a binding that declares a single process`,
    'Run idunn setup, or start the daemon in another delegated control group.',
  );

export const separation = (): DoctorCheck =>
  note(
    'user separation',
    'only the daemon can report the users; services that share a user are not protected from each other',
  );

/** Tells `init` whether the daemon has control groups. Under systemd it can have them although this shell has none. */
export async function groupsOfDaemon(
  site: { readonly unit: Unit } | null,
): Promise<{ readonly controlGroups?: boolean }> {
  return site === null ? {} : { controlGroups: (await controlGroups(site.unit)).verdict === 'good' };
}
