// Protects mounts that lie inside another container's writable mount. That container could swap the directory for a
// link after Idunn's check, and Docker would follow the link (I11). Docker does not follow it for a volume's subpath,
// so such mounts become subpaths.

import { join, posix } from 'node:path';
import { OUTSIDE } from '@idunn/stores/exact';
import { z } from 'zod';
import { readJson } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { type ComposeModel, escaped, type ModelMount, type ModelService, unescaped } from '../model.ts';
import type { ProjectPlacement } from '../names.ts';
import { labelsOf } from './rewrite.ts';
import { labelMounts } from './selinux.ts';
import { countOf, lendersOf, mapValues } from './services.ts';
import { below, bound, deviceOf, pathsOf } from './storage.ts';

/** The oldest versions of Docker's API and of Compose that can mount a volume's subpath. */
const LEAST = { api: [1, 45], compose: [2, 26] } as const;
const VERSION_MS = 60_000;
/** No container can replace these directories, because none mounts the data directory itself. */
const ROOTS = ['files', 'beside', OUTSIDE];
const FILE_FOLDERS = { secrets: '/run/secrets', configs: '/' } as const;

interface FileUse {
  readonly source: string;
  readonly target?: string;
}

/** Mounts each path that lies inside another container's writable mount as a subpath. `null` if there is none. Pure. */
export function withSubpaths(model: ComposeModel, fleet: string, placement: ProjectPlacement): ComposeModel | null {
  const volumes: NonNullable<ComposeModel['volumes']> = {};
  const services = mapValues(model.services, (service, name): ModelService => {
    // A service's own mounts count too if it is scaled, or if another service takes its volumes.
    const isShared = countOf(service) > 1 || Object.values(model.services).some((one) => lendersOf(one).includes(name));
    const others = Object.values(model.services).filter((one) => one !== service || isShared);
    const writable = others.flatMap((one) => pathsOf(model, one)).filter(({ isWritable }) => isWritable);

    const asSubpath = (
      path: string | null,
      mount: { target: string; read_only?: boolean | undefined },
      nocopy: boolean,
    ): ModelMount | null => {
      const root = ROOTS.find((one) => path !== null && below(join(placement.data, one), path));
      if (path === null || root === undefined || !writable.some((one) => below(one.path, path))) return null;
      const [source, device] = [`idunn.${root}`, join(placement.data, root)];
      volumes[source] = {
        ...bound(escaped(device)),
        name: `${placement.name}_${source}`,
        labels: labelsOf(fleet, placement),
      };
      const volume = { nocopy, subpath: escaped(below(device, path) ?? '') };
      return { type: 'volume', source, target: mount.target, read_only: mount.read_only === true, volume };
    };

    const mounts = (service.volumes ?? []).map((mount) => {
      const { type, source = '' } = mount;
      if (type === 'bind') return asSubpath(unescaped(source), mount, true) ?? mount;
      const { nocopy = false, subpath = '' } = Object(mount['volume']) as { nocopy?: boolean; subpath?: string };
      const device = type === 'volume' ? deviceOf(model.volumes?.[source] ?? {}) : null;
      return asSubpath(device && join(device, unescaped(subpath)), mount, nocopy) ?? mount;
    });

    const files = (['secrets', 'configs'] as const).map((section) => {
      const rest = ((service[section] ?? []) as readonly FileUse[]).filter(({ source, target = source }) => {
        const { file } = model[section]?.[source] ?? {};
        const at = { target: posix.resolve(FILE_FOLDERS[section], target), read_only: true };
        const mount = asSubpath(file === undefined ? null : unescaped(file), at, true);
        if (mount !== null) mounts.push(mount);
        return mount === null;
      });
      return [section, rest];
    });
    return { ...service, ...Object.fromEntries(files), volumes: mounts };
  });
  return Object.keys(volumes).length === 0 ? null : { ...model, services, volumes: { ...model.volumes, ...volumes } };
}

function isAtLeast(version: string, [major, minor]: readonly [number, number]): boolean {
  const [first = 0, second = 0] = version.trim().replace(/^v/, '').split('.').map(Number);
  return first > major || (first === major && second >= minor);
}

/** The Compose programs that support subpaths. A "no" is not cached, so an upgrade takes effect at once. */
const capable = new WeakSet<object>();

export async function hasSubpaths(context: ComposeContext): Promise<boolean> {
  if (capable.has(context.compose)) return true;
  const [engine, compose] = await Promise.all([
    readJson(context.engine, { method: 'GET', path: '/version' }, z.object({ ApiVersion: z.string() })),
    context.compose.run({ args: ['version', '--short'], signal: AbortSignal.timeout(VERSION_MS) }),
  ]);
  if (!engine.ok || !isAtLeast(engine.value.ApiVersion, LEAST.api)) return false;
  if (!compose.ok || !isAtLeast(compose.value.stdout, LEAST.compose)) return false;
  capable.add(context.compose);
  return true;
}

/**
 * Mounts nested paths as subpaths where that is supported. With an older Docker or Compose, only the check before each
 * start protects such a mount. The bind mounts that remain get their SELinux labels.
 */
export async function guardNestedMounts(
  context: ComposeContext,
  model: ComposeModel,
  placement: ProjectPlacement,
): Promise<ComposeModel> {
  const guarded = withSubpaths(model, context.fleet, placement);
  return labelMounts(context, guarded !== null && (await hasSubpaths(context)) ? guarded : model, placement);
}
