// Finds the storage that a project writes outside its state root, from its plan and from Docker.
import { z } from 'zod';
import { readJson } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { LABEL } from '../names.ts';
import { lentBy } from '../read/grants/findings.ts';
import { inspectVolume, volumeDirectory } from '../volume.ts';
import { isNetworkType } from './judge.ts';

export const ON_NETWORK = 'lies on a network';
const BY_DRIVER = 'is mounted by Docker only for its containers';

const containersSchema = z.array(
  z.object({
    Names: z.array(z.string()).nullish(),
    State: z.string(),
    Labels: z.record(z.string(), z.string()).nullish(),
    Mounts: z
      .array(z.object({ Type: z.string(), Name: z.string().optional(), Source: z.string(), RW: z.boolean() }))
      .nullish(),
  }),
);

export type MountingContainer = z.infer<typeof containersSchema>[number];

/** A place's path on the machine, or else why it has none that Idunn could copy. */
export type FoundPlace = Readonly<{ name: string } & ({ path: string } | { path: null; because: string })>;

export interface PlannedStorage {
  /** The `unprotected` of the plan's state. Its absolute paths are those that the project writes. */
  readonly unprotected: readonly string[];
  readonly grants: readonly string[];
  /** The external volumes that the project only reads, if its model is at hand. */
  readonly readOnly?: readonly string[];
}

/** Returns `null` if Docker does not answer. */
export async function listContainers({ engine }: ComposeContext): Promise<readonly MountingContainer[] | null> {
  const listed = await readJson(
    engine,
    { method: 'GET', path: '/containers/json', query: { all: 'true' } },
    containersSchema,
  );
  return listed.ok ? listed.value : null;
}

export const projectOfContainer = ({ Labels }: MountingContainer): string | undefined => Labels?.[LABEL.project];

/** A plan names its volumes only in its grants, and does not say which are written. `own` shows that. */
export async function findPlaces(
  context: ComposeContext,
  { unprotected, grants, readOnly = [] }: PlannedStorage,
  { all, own }: Readonly<Record<'all' | 'own', readonly MountingContainer[]>>,
): Promise<readonly FoundPlace[]> {
  const granted = (kind: string): readonly string[] =>
    grants.flatMap((grant) => (grant.startsWith(`${kind}:`) ? grant.slice(kind.length + 1) : []));
  const mounted = own.flatMap(({ Mounts }) => Mounts ?? []);
  const isOnlyRead = (name: string): boolean => {
    const mounts = mounted.filter((mount) => (mount.Name ?? mount.Source) === name);
    return readOnly.includes(name) || (mounts.length > 0 && mounts.every(({ RW }) => !RW));
  };
  const lenders = granted('container').filter((name) => unprotected.includes(lentBy(name)));
  const lent = all
    .filter(({ Names }) => lenders.some((name) => Names?.includes(`/${name}`)))
    .flatMap(({ Mounts }) => Mounts ?? [])
    .filter(({ Type, RW }) => RW && (Type === 'bind' || Type === 'volume'))
    .map(({ Name, Source }) => Name ?? Source);
  const written = [...granted('external-volume'), ...lent].filter((name) => !isOnlyRead(name));
  const names = new Set([...unprotected.filter((name) => name.startsWith('/')), ...written]);
  const found = await Promise.all(
    [...names].map(async (name) => (name.startsWith('/') ? [{ name, path: name }] : findVolume(context, name))),
  );
  return [
    ...found.flat(),
    ...granted('volume-mount').map((mount) => ({ name: mount, path: null, because: whyMounted(mount.split(':')[0]) })),
    ...granted('volume-driver').map((driver) => ({ name: `driver:${driver}`, path: null, because: BY_DRIVER })),
  ];
}

const whyMounted = (type = ''): string => (isNetworkType(type) ? ON_NETWORK : BY_DRIVER);

export const NO_ANSWER = 'cannot be found while Docker does not answer';
export const NO_VOLUME = 'does not exist, until you create it with docker volume create';

/** A volume in memory holds no data, so the list is then empty. */
async function findVolume({ engine }: ComposeContext, name: string): Promise<readonly FoundPlace[]> {
  const found = await inspectVolume(engine, name);
  if (!found.ok || found.value === null) return [{ name, path: null, because: found.ok ? NO_VOLUME : NO_ANSWER }];
  const [path, type] = [volumeDirectory(found.value), found.value.Options?.['type']];
  if (path !== null) return [{ name, path }];
  return type === 'tmpfs' ? [] : [{ name, path: null, because: whyMounted(type) }];
}
