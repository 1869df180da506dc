import { lstat, readlink, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { readOnly, type Shown } from './mounts.ts';
import { PLACES } from './places.ts';

/** Links into /usr on most systems, directories of their own on others. */
const TOP_DIRECTORIES = ['/bin', '/sbin', '/lib', '/lib32', '/lib64', '/libx32'];

/** The parts of /etc that system programs read. None reveals users, machines or secrets. */
const SETTINGS = [
  '/etc/alternatives',
  '/etc/ca-certificates',
  '/etc/ld.so.cache',
  '/etc/ld.so.conf',
  '/etc/ld.so.conf.d',
  '/etc/localtime',
  '/etc/mime.types',
  '/etc/nsswitch.conf',
  '/etc/pki/tls/certs',
  '/etc/pki/ca-trust/extracted',
  '/etc/protocols',
  '/etc/services',
  '/etc/ssl/certs',
  '/etc/ssl/openssl.cnf',
];

/** The system's programs and libraries, as this machine has them. */
export async function systemView(): Promise<readonly Shown[]> {
  const shown: Shown[] = [readOnly('/usr')];
  for (const path of TOP_DIRECTORIES) {
    const status = await lstat(path).catch(() => null);
    if (status?.isSymbolicLink()) shown.push({ kind: 'link', target: await readlink(path), destination: path });
    else if (status?.isDirectory()) shown.push(readOnly(path));
  }
  for (const path of SETTINGS) {
    const real = await realpath(path).catch(() => null);
    if (real !== null) shown.push(readOnly(path, real));
  }
  return shown;
}

/** A host program's path inside the sandbox, plus a mount for its file if no existing mount exposes it. */
export interface PlacedProgram {
  readonly path: string;
  readonly shown: readonly Shown[];
}

/** Finds a host program's path inside the sandbox. `path` is the host path that the binding allows. */
export async function placeProgram(name: string, path: string, view: readonly Shown[]): Promise<PlacedProgram> {
  const real = await realpath(path);
  const mountExposing = (file: string) =>
    view.flatMap((mount) => (mount.kind === 'read-only' && isBelow(file, mount.source) ? [mount] : [])).at(-1);
  const visible = mountExposing(real) !== undefined;
  if (visible && view.some((shown) => shown.kind === 'link' && isBelow(path, shown.destination))) {
    return { path, shown: [] };
  }
  const mount = mountExposing(path);
  if (visible && mount !== undefined) {
    return { path: join(mount.destination, path.slice(mount.source.length)), shown: [] };
  }
  const destination = `${PLACES.programs}/${name}`;
  return { path: destination, shown: [readOnly(destination, real)] };
}

/** Masks every hidden path that a mount would expose: Idunn's own directories, states and secrets (I11). */
export async function covers(shown: readonly Shown[], hidden: readonly string[]): Promise<readonly Shown[]> {
  const masks: Shown[] = [];
  for (const path of new Set(hidden)) {
    const real = await realpath(path).catch(() => null);
    if (real === null) continue;
    const what = (await stat(real)).isDirectory() ? 'directory' : 'file';
    for (const mount of shown) {
      if (mount.kind !== 'read-only') continue;
      const source = await realpath(mount.source).catch(() => null);
      if (source === null || !isBelow(real, source) || real === source) continue;
      masks.push({ kind: 'cover', what, destination: join(mount.destination, real.slice(source.length)) });
    }
  }
  // Drop repeated and nested covers. A cover is read-only, so none can be made inside another.
  return masks.filter(
    (mask, index) =>
      !masks.some(({ destination }, otherIndex) =>
        destination === mask.destination ? otherIndex < index : isBelow(mask.destination, destination),
      ),
  );
}

/** Whether `path` is `directory` or inside it. Both must be resolved paths. */
export const isBelow = (path: string, directory: string): boolean =>
  path === directory || path.startsWith(directory === '/' ? '/' : `${directory}/`);
