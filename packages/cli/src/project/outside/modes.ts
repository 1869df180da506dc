// The inputs that are owners and modes of mounted paths. A container that is not root needs them to write, and
// programs such as PostgreSQL and ssh refuse a key that others can read.
import type { FolderMount } from '@idunn/init';
import { type MountMode, mountModeOf, mountModeText } from '@idunn/kernel/text';
import { isWithin } from '../folder/collect.ts';
import { isDataFile, isInFolder, isSeenByContainers } from './files.ts';
import type { FolderComparison } from './folder.ts';
import type { FolderInput } from './input.ts';

const ROOT = { uid: 0, gid: 0 } as const;
/** What the server gives a path by default. */
const USUAL = ['directory 0:0 755', 'file 0:0 644'];

/** `hasOwners` is false where Docker runs in a virtual machine, which hides the owners from a container. */
export function modeInputs(
  comparison: FolderComparison,
  uploads: readonly string[],
  hasOwners: boolean,
): readonly FolderInput[] {
  const { folder, reading, server, seen } = comparison;
  const user = folder.status('.')?.uid;
  const inputOf = (path: string, mode: MountMode): FolderInput => {
    const here = mountModeText(mode);
    const [label, changes] = [`the owner and mode of ${path}`, [{ kind: 'mode', path, text: here }] as const];
    return { key: `mode ${path}`, label, path, here, there: server.modes[path] ?? null, changes, handling: 'quiet' };
  };

  const ofMount = (mount: FolderMount): FolderInput[] => {
    const { path, isWritable } = mount;
    const status = isWritable && isInFolder(path) && !uploads.includes(path) ? folder.status(path) : null;
    if (status === null || !(status.isDirectory() || status.isFile())) return [];
    const kind = status.isDirectory() ? 'directory' : 'file';
    const needsFile = isDataFile(comparison, mount) && !folder.isPlain && !folder.tracks(path);
    if (!hasOwners && !needsFile) return [];

    const isDeliberate = hasOwners && (status.uid !== user || (status.mode & 0o002) !== 0);
    // A strict umask is no decision either, so whatever comes from Git stays readable.
    const readable = isDeliberate || !folder.tracks(path) ? 0 : { directory: 0o055, file: 0o044 }[kind];
    const { uid, gid } = hasOwners ? status : ROOT;
    const input = inputOf(path, { uid, gid, kind, mode: status.mode | readable });
    if (USUAL.includes(input.here ?? '') && !needsFile) return [];
    // That a clone belongs to its user is no reason to warn a colleague, or to replace what the server has.
    const isIncidental = !isDeliberate && (input.there !== null || (seen === null && !needsFile));
    return [isIncidental ? { ...input, there: input.here } : input];
  };

  const ofUpload = (path: string): FolderInput[] => {
    const status = folder.status(path);
    if (status === null) return [];
    const mounts = reading.mounts.filter((mount) => isWithin(path, mount.path));
    const isMounted = mounts.length > 0 || [...reading.secretFiles, ...reading.configFiles].includes(path);
    const isPrivate = (status.mode & 0o004) === 0 && (isMounted || isSeenByContainers(comparison, path));
    // Without this, every user may read the file and none but root may write it, so its owner makes no difference.
    const needsOwner = isPrivate || status.uid !== user || mounts.some(({ isWritable }) => isWritable);
    // `COPY` keeps a mode on every system.
    const copied = isPrivate && !isMounted ? status.mode : status.mode & 0o100 ? 0o755 : 0o644;
    const { uid, gid, mode } = hasOwners && needsOwner ? status : { ...ROOT, mode: copied };
    const input = inputOf(path, { kind: 'file', uid, gid, mode });
    const opened = isPrivate && isMounted && !hasOwners ? [openedInput(path)] : [];
    if (input.there === null && USUAL.includes(input.here ?? '')) return opened;
    // That a colleague's clone belongs to its user is no difference.
    const isUnchanged = (seen?.[input.key] ?? input.here) === input.here;
    const isAlike = input.there !== null && ((mountModeOf(input.there).mode ^ mode) & 0o107) === 0;
    return [status.uid === user && isUnchanged && isAlike ? { ...input, there: input.here } : input, ...opened];
  };
  return [...reading.mounts.flatMap(ofMount), ...uploads.flatMap(ofUpload)];
}

/** Where Docker hides owners, any user of a container may open a private file. On the server only one user could. */
const openedInput = (path: string): FolderInput => ({
  key: `private ${path}`,
  label: path,
  here: 'present',
  there: null,
  changes: [],
  handling: 'name-once',
  warning:
    'In its container, {} gets the mode 644, because Idunn cannot tell which user needs it. ' +
    'If a program refuses that, let the container’s command copy the file with install -m 600.',
});
