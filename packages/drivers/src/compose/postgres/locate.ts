// Finds the PostgreSQL servers of a project, and their files.
import { join, posix } from 'node:path';
import { type Outcome, ok, readPlainFileSync, refusal, refused } from '@idunn/kernel';
import { namesIn } from '@idunn/system/files';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';
import { inspectImage } from '../images/engine.ts';
import { unescaped } from '../model.ts';
import { volumePath } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { walk } from '../run/pinned.ts';
import { anonymousVolume, below, pathsOf } from '../run/storage.ts';
import { readLedger, updateLedger } from '../run/stored.ts';

/** The `VOLUME` of the official image. */
const VOLUMES = { before18: '/var/lib/postgresql/data', since18: '/var/lib/postgresql' } as const;
const VERSION_LIMIT_BYTES = 16;

const wordsSchema = z.array(z.string()).nullish();
const imageConfig = z.object({ Env: wordsSchema, Cmd: wordsSchema });

export interface PostgresService {
  /** The image's `PG_MAJOR`, if it has one. */
  readonly major: number | null;
  /** `PGDATA` and the mount that holds it, relative to the project's data directory. */
  readonly directory: string;
  readonly mount: string;
  /** Where the container sees that mount. */
  readonly mountTarget: string;
  readonly isAnonymous: boolean;
  /** The server's options in the container's command; `null` if that is another program. */
  readonly options: readonly string[] | null;
}

/** `null` unless the service runs an image like the official one, with its files in the project's data. */
export async function postgresService(
  { engine }: Pick<ComposeContext, 'engine'>,
  { model, images, placement }: RunnableProject,
  name: string,
): Promise<Outcome<PostgresService | null>> {
  const [service, id] = [model.services[name], images[name]?.id];
  if (service?.volumes === undefined || id === undefined) return ok(null);
  const image = await inspectImage(engine, id);
  if (!image.ok) return image;

  const { Env, Cmd } = imageConfig.parse(image.value?.Config ?? {});
  const imageVariable = (variable: string): string | undefined =>
    Env?.find((line) => line.startsWith(`${variable}=`))?.slice(variable.length + 1);
  const defaultPgData = imageVariable('PGDATA');
  // The images of pgautoupgrade have PGTARGET, and upgrade their files themselves.
  if (defaultPgData === undefined || imageVariable('PGTARGET') !== undefined) return ok(null);

  const pgData = posix.resolve('/', unescaped(service.environment?.['PGDATA'] ?? '') || defaultPgData);
  // The deepest mount that contains `PGDATA` has the files.
  const [dataMount] = pathsOf(model, service)
    .filter(({ kind, target }) => kind !== 'file' && below(target, pgData) !== null)
    .toSorted((one, other) => other.target.length - one.target.length);
  const mount = dataMount?.isWritable ? below(placement.data, dataMount.path) : null;
  if (dataMount === undefined || mount === null) return ok(null);

  const command = wordsSchema.parse(service['command'])?.map(unescaped) ?? (service['entrypoint'] ? null : Cmd) ?? [];
  return ok({
    major: Number(imageVariable('PG_MAJOR')) || null,
    directory: join(mount, posix.relative(dataMount.target, pgData)),
    mount,
    mountTarget: dataMount.target,
    isAnonymous: mount === volumePath(anonymousVolume(name, posix.resolve(dataMount.target))),
    options: serverOptions(command),
  });
}

/**
 * Maps each directory of PostgreSQL's files to the service that runs its server. A backup container may have the same
 * image and volume, so a service whose command is the server wins.
 */
export async function serversOf(
  context: Pick<ComposeContext, 'engine'>,
  project: RunnableProject,
  services: readonly string[] = Object.keys(project.model.services),
): Promise<Outcome<ReadonlyMap<string, string>>> {
  const servers = new Map<string, string>();
  for (const name of services) {
    const found = await postgresService(context, project, name);
    if (!found.ok) return found;
    if (found.value !== null && (found.value.options !== null || !servers.has(found.value.directory)))
      servers.set(found.value.directory, name);
  }
  return ok(servers);
}

export const isLikeOfficial = ({ images }: RunnableProject, name: string): boolean =>
  images[name]?.volumes.some((path) => below(VOLUMES.since18, path) !== null) === true;

/** Records which image uses each server's files. While the project is down, no live release says that. */
export async function recordImages(
  context: Pick<ComposeContext, 'engine'>,
  project: RunnableProject,
  services: readonly string[],
): Promise<Outcome<unknown>> {
  const { images, placement } = project;
  const mayServe = (name: string): boolean => isLikeOfficial(project, name);
  if (placement.isCopy || !services.some(mayServe)) return ok(null);
  const servers = await serversOf(context, project, Object.keys(project.model.services).filter(mayServe));
  if (!servers.ok) return servers;
  const postgresImages = Object.fromEntries([...servers.value].map(([path, name]) => [path, images[name]?.id ?? '']));
  return ok(await updateLedger(placement, (ledger) => ({ ...ledger, postgresImages })));
}

function serverOptions(command: readonly string[]): readonly string[] | null {
  const [first = '', ...rest] = command;
  if (first.startsWith('-')) return command;
  return posix.basename(first) === 'postgres' ? rest : null;
}

/** The major version of the files in a directory; `null` if it has none. */
export async function majorOfFiles(data: string, directory: string): Promise<number | null> {
  await using walked = await walk(data, directory);
  if (!walked.isWhole || !walked.found?.status.isDirectory()) return null;
  const text = readPlainFileSync(`${walked.found.path}/PG_VERSION`, { limitBytes: VERSION_LIMIT_BYTES });
  return Number(text?.toString()) || null;
}

/**
 * Refuses a start that would miss a server's files, or would run on a half-loaded database. Since PostgreSQL 18, each
 * version of the image uses its own directory. A server could therefore start empty beside another version's files, as
 * after the restore of an older backup (C4).
 */
export async function checkNoFilesMissed(
  context: Pick<ComposeContext, 'engine'>,
  project: RunnableProject,
  data: string,
  services: readonly string[],
): Promise<Outcome<'checked'>> {
  const { upgrading } = await readLedger({ data });
  if (upgrading !== undefined) {
    const remedy = `Run idunn restore ${project.target}, and choose the snapshot from before the upgrade.`;
    return refused(refusal('migration-unfinished', `The upgrade of ${upgrading} stopped halfway.`, { remedy }));
  }

  for (const name of services.filter((one) => project.images[one]?.volumes.includes(VOLUMES.since18))) {
    const server = await postgresService(context, project, name);
    if (!server.ok) return server;
    if (server.value === null || (await majorOfFiles(data, server.value.directory)) !== null) continue;

    const { mount, isAnonymous } = server.value;
    const mounts = pathsOf(project.model, project.model.services[name] ?? {});
    const atOldPath = mounts.filter(({ target }) => below(VOLUMES.before18, target) === '');
    const places = [
      mount,
      join(mount, 'data'),
      ...(await namesIn(join(data, mount))).map((version) => join(mount, version, 'docker')),
      ...atOldPath.flatMap(({ path }) => below(project.placement.data, path) ?? []),
      ...(isAnonymous ? [volumePath(anonymousVolume(name, VOLUMES.before18))] : []),
    ];
    for (const place of places) {
      const major = await majorOfFiles(data, place);
      if (major === null) continue;
      const reason = `${name} would start empty, because it does not read PostgreSQL ${major}’s files in ${place}.`;
      const remedy = `Deploy the commit with PostgreSQL ${major} first, and upgrade while that runs.`;
      return refused(refusal('compose-drops-data', reason, { remedy }));
    }
  }
  return ok('checked');
}
