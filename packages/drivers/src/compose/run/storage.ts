// Rewrites a model's volumes and mounted paths, so that they point into a placement's data directory. Pure.
import { join, posix, relative } from 'node:path';
import { digestBytes } from '@idunn/kernel';
import { type ComposeModel, escaped, type ModelMount, type ModelService, unescaped } from '../model.ts';
import { type ProjectPlacement, placeOfPath, volumePath } from '../names.ts';
import type { ProjectImage } from '../ports.ts';
import { IMPLICIT, undeclaredDataPath } from '../redis/volume.ts';
import { closureOf, countOf, lendersOf, mapValues } from './services.ts';

export type Resource = NonNullable<ComposeModel['volumes']>[string];

export interface Storage {
  readonly placement: ProjectPlacement;
  readonly images: Readonly<Record<string, ProjectImage>>;
  readonly uploads: ReadonlyMap<string, Buffer>;
  /** Where a path of the tree leads once the links that Git tracks are followed. */
  readonly resolve: (inTree: string) => string;
}

/** `path` relative to `root`. It is the empty string for `root` itself, and `null` for a path outside it. */
export function below(root: string, path: string): string | null {
  const inside = relative(join('/', root), join('/', path));
  return inside === '..' || inside.startsWith('../') ? null : inside;
}

export const uploadsDirectory = ({ privateDirectory }: Pick<ProjectPlacement, 'privateDirectory'>): string =>
  join(privateDirectory, 'uploads');

/**
 * The path of an uploaded file. The name changes with the content, so a container that mounts the file is replaced when
 * it changes.
 */
export const uploadFile = (placement: ProjectPlacement, inTree: string, content: Buffer): string =>
  join(uploadsDirectory(placement), digestBytes(Buffer.concat([Buffer.from(`${inTree}\0`), content])).slice(7, 39));

/** The directory of a volume that is only a bind mount. */
export function deviceOf({ external, driver = 'local', driver_opts: options = {} }: Resource): string | null {
  const { o = '', device = '' } = options;
  // Require the exact flag. Without it, the kernel uses the type and the other options, which may name any path (I11).
  const isBound = o.split(',').some((flag) => flag === 'bind' || flag === 'rbind');
  return !external && driver === 'local' && isBound && device.startsWith('/') ? unescaped(device) : null;
}

export interface MountedPath {
  readonly path: string;
  readonly kind: 'bind' | 'volume' | 'file';
  readonly isWritable: boolean;
  /** Where a bind or a volume appears in the container. */
  readonly target: string;
}

/** The paths of the machine that one service mounts. */
export function pathsOf(model: ComposeModel, service: ModelService): readonly MountedPath[] {
  const mounts = (service.volumes ?? []).flatMap(({ type, source = '', target, read_only }): MountedPath[] => {
    const path = type === 'bind' ? unescaped(source) : deviceOf(model.volumes?.[source] ?? {});
    if (path === null || (type !== 'bind' && type !== 'volume')) return [];
    return [{ path, kind: type, isWritable: read_only !== true, target: unescaped(target) }];
  });
  const files = (['secrets', 'configs'] as const).flatMap((section) =>
    filesNamedBy(service, section).flatMap((name) => model[section]?.[name]?.file ?? []),
  );
  return [
    ...mounts,
    ...files.map((file) => ({ path: unescaped(file), kind: 'file', isWritable: false, target: '' }) as const),
  ];
}

export const filesNamedBy = (service: ModelService, section: 'secrets' | 'configs'): readonly string[] =>
  ((service[section] ?? []) as readonly { readonly source: string }[]).map(({ source }) => source);

/** Names an anonymous volume after its service and its path, so that the next container finds it again. */
export function anonymousVolume(service: string, target: string, slot = 1): string {
  const place = slot === 1 ? target : `${target}\0${slot}`;
  const words = place.replaceAll(/[^A-Za-z0-9]+/g, '-').slice(0, 60);
  return `${service}${words}-${digestBytes(`${service}\0${place}`).slice(7, 13)}`;
}

const cleaned = (target: string): string => posix.resolve('/', target);
export const bound = (device: string): Resource => ({
  driver: 'local',
  driver_opts: { type: 'none', o: 'bind', device },
});

export function placeStorage(written: ComposeModel, storage: Storage): ComposeModel {
  const inData = (name: string): Resource => bound(escaped(join(storage.placement.data, volumePath(name))));
  const volumes = mapValues(written.volumes, (volume, name): Resource => {
    const { external, driver = 'local', driver_opts: options = {} } = volume;
    const device = deviceOf(volume);
    if (device !== null) return { ...volume, driver_opts: { ...options, device: placed(escaped(device), storage) } };
    return external || driver !== 'local' || Object.keys(options).length > 0 ? volume : { ...volume, ...inData(name) };
  });

  const services = mapValues(written.services, (service, name): ModelService => {
    const mounts = [...(service.volumes ?? []), ...imageVolumes(written, name, storage)].flatMap((mount) => {
      if (mount.type === 'bind') return placedBinds(mount, service, storage);
      // Each container of a scaled service expects its own anonymous volumes, which `withOwnVolumes` names.
      if (mount.type !== 'volume' || mount.source || countOf(service) > 1) return [mount];
      const source = anonymousVolume(name, cleaned(unescaped(mount.target)));
      volumes[source] = inData(source);
      return [{ ...mount, source }];
    });
    return mounts.length === 0 ? service : { ...service, volumes: mounts };
  });

  const files = (section: ComposeModel['secrets']) =>
    mapValues(section, (one) => (one.file === undefined ? one : { ...one, file: placed(one.file, storage) }));
  return { ...written, services, volumes, secrets: files(written.secrets), configs: files(written.configs) };
}

/** Maps a path to its place in the placement. Both the argument and the result are escaped as in a model. */
function placed(path: string, { placement, uploads, resolve }: Storage): string {
  const place = placeOfPath(unescaped(path));
  if (place.kind === 'host') return path;
  if (place.kind === 'beside') return escaped(join(placement.data, place.inData));
  const upload = uploads.get(place.inTree);
  if (upload !== undefined) return escaped(uploadFile(placement, place.inTree, upload));
  return escaped(join(placement.data, 'files', resolve(place.inTree)));
}

/** Places a bind mount, and adds a mount for each uploaded file inside its folder, such as `.env` in `.:/app`. */
function placedBinds(mount: ModelMount, service: ModelService, storage: Storage): readonly ModelMount[] {
  const { source = '' } = mount;
  const place = placeOfPath(unescaped(source));
  const taken = new Set(service.volumes?.map(({ target }) => cleaned(target)));
  const inner = [...storage.uploads].flatMap(([inTree, content]) => {
    const path = place.kind === 'tree' ? below(place.inTree, inTree) : null;
    const target = posix.join(mount.target, escaped(path ?? ''));
    if (!path || taken.has(target)) return [];
    return [{ ...mount, source: escaped(uploadFile(storage.placement, inTree, content)), target }];
  });
  return [{ ...mount, source: placed(source, storage) }, ...inner];
}

/** The image's `VOLUME`s, or its implicit volume, for which the service has no mount of its own or of another. */
function imageVolumes(model: ComposeModel, name: string, { images }: Storage): readonly ModelMount[] {
  const lending = closureOf([name], (one) => lendersOf(model.services[one] ?? {}));
  const mounted = [...lending].flatMap((one) => [
    ...(model.services[one]?.volumes ?? []).map(({ target }) => unescaped(target)),
    ...(one === name ? [] : (images[one]?.volumes ?? [])),
  ]);
  const temporary = ([model.services[name]?.['tmpfs'] ?? []].flat() as string[]).map((one) => one.split(':')[0] ?? '');
  const taken = new Set([...mounted, ...temporary].map(cleaned));
  const image = images[name];
  const implicit = image && countOf(model.services[name] ?? {}) === 1 ? undeclaredDataPath(image) : null;
  if (implicit !== null) {
    // An implicit volume must not hide the data in a mount above it.
    const isMounted = [...taken].some((target) => below(target, implicit) !== null);
    return isMounted ? [] : [{ type: 'volume', target: implicit, [IMPLICIT]: true }];
  }
  const missing = [...new Set(image?.volumes.map(cleaned))].filter((target) => !taken.has(target));
  return missing.map((target) => ({ type: 'volume', target: escaped(target) }));
}
