// The inputs that are owners and modes of mounted paths. A container that is not root needs them to write.
import type { FolderMount } from '@idunn/init';
import { type MountMode, mountModeText } from '@idunn/kernel/text';
import { isWithin } from '../folder/collect.ts';
import { isDataFile, isInFolder } from './files.ts';
import type { FolderComparison } from './folder.ts';
import type { FolderInput } from './input.ts';

const ROOT = { uid: 0, gid: 0 } as const;
/** What the server gives a path by default. */
const USUAL = ['directory 0:0 755', 'file 0:0 644'];
/** `ssh` refuses a key of its own user that others can read. */
const SSH_KEY = /^-----BEGIN OPENSSH PRIVATE KEY/;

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

  const isMountedSshKey = (path: string): boolean =>
    reading.mounts.some((mount) => isWithin(path, mount.path)) && SSH_KEY.test(folder.text(path) ?? '');

  // Any user of a container may read an upload, unless somebody gave it to one user, as PostgreSQL demands of its key.
  const ofUpload = (path: string): FolderInput[] => {
    const status = folder.status(path);
    if (status === null) return [];
    const keepsMode = hasOwners && (status.uid !== user || isMountedSshKey(path));
    const { uid, gid, mode } = keepsMode ? status : { ...ROOT, mode: status.mode & 0o100 ? 0o755 : 0o644 };
    const input = inputOf(path, { kind: 'file', uid, gid, mode });
    return input.there === null && USUAL.includes(input.here ?? '') ? [] : [input];
  };
  return [...reading.mounts.flatMap(ofMount), ...uploads.flatMap(ofUpload)];
}
