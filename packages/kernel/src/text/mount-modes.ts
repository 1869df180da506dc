// The owners and modes of a Compose project's mounted paths, which Git does not keep.

/**
 * They are stored like an untracked file of this name, so they reach every machine that runs the project, and an older
 * Idunn accepts the binding.
 */
export const MOUNT_MODES_FILE = '.idunn-modes';

export interface MountMode {
  readonly kind: 'directory' | 'file';
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

const LINE = /^((?:directory|file) \d{1,9}:\d{1,9} [1-3]?[0-7]{1,3}) (.+)$/gm;

export const mountModeText = ({ kind, uid, gid, mode }: MountMode): string =>
  `${kind} ${uid}:${gid} ${(mode & 0o3777).toString(8)}`;

export function mountModeOf(text: string): MountMode {
  const [kind, uid, gid, mode = ''] = text.split(/[ :]/);
  return { kind: kind as MountMode['kind'], uid: Number(uid), gid: Number(gid), mode: Number.parseInt(mode, 8) };
}

/** Maps each path to its `mountModeText`. Other lines are skipped, because a preview gets a random text. */
export const readMountModes = (file: string): Record<string, string> =>
  Object.fromEntries(Array.from(file.matchAll(LINE), ([, text = '', path = '']) => [path, text]));

export const mountModesFile = (modes: Readonly<Record<string, string>>): string =>
  Object.entries(modes)
    .map(([path, text]) => `${text} ${path}\n`)
    .join('');
