// Returns carried files to the old version's new container, after the version with their volume has failed.
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { isWithin, messageOf } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { tarEntries, tarOf } from '@idunn/release/tar';
import { send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { unescaped } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import {
  archiveIn,
  type CarriedCopy,
  carriedCopies,
  forgetCopy,
  isOutdated,
  setCopyAside,
  volumeFor,
  withSideFiles,
  writeNote,
} from './carried-copies.ts';
import type { ProjectContainer } from './engine-api.ts';

/** The copies that these services' new containers get as their own files, because they have no volume for them. */
export async function copiesToGiveBack(
  context: ComposeContext,
  project: RunnableProject,
  services: readonly string[],
): Promise<readonly CarriedCopy[]> {
  const copies: CarriedCopy[] = [];
  for (const copy of await carriedCopies(context, project)) {
    const hasVolume = project.model.services[copy.service]?.volumes?.some(({ target }) =>
      isWithin(volumeFor(copy.from), posix.resolve('/', unescaped(target))),
    );
    if (services.includes(copy.service) && !hasVolume && !(await isOutdated(project, copy))) copies.push(copy);
  }
  return copies;
}

/**
 * Writes a copy into a container that has not started yet. The site must come back even if that fails, and
 * `settleCopies` then sets the copy aside.
 */
export async function giveBack(
  context: ComposeContext,
  target: string,
  copy: CarriedCopy,
  { id, mounts }: ProjectContainer,
  signal: AbortSignal,
): Promise<void> {
  const { service, from, directory } = copy;
  const inContainer = (name: string): string => posix.join(posix.dirname(from.path), name);
  const archives = withSideFiles(from).map((path) => archiveIn(directory, path));
  // With whole paths as names, Docker creates the missing parents.
  const body = tarOf(async (add) => {
    for (const file of archives.filter((one) => existsSync(one)))
      for await (const entry of tarEntries(fileChunks(file), signal)) {
        const { name, type, linkname } = entry.header;
        // Docker's archive includes what is mounted below the path, and that may be newer by now.
        if (mounts.some((mount) => isWithin(inContainer(name), mount))) continue;
        const link = type === 'link' && { linkname: inContainer(linkname ?? '').slice(1) };
        await add({ ...entry.header, name: inContainer(name).slice(1), ...link }, type === 'file' ? entry : '');
      }
  });
  const warn = (why: string): void =>
    context.warn(`The container ${service} starts without ${from.path}: ${why}`, target);
  const request = { method: 'PUT', path: `/containers/${id}/archive`, query: { path: '/' }, body, signal } as const;
  const written = await send(context.engine, request);
  if (written.ok) await writeNote({ ...copy, container: id }).catch((error: unknown) => warn(messageOf(error)));
  else warn(written.refusal.reason);
}

/**
 * Call it when a start has succeeded. Each copy's files should then be a container's own again, or in a volume. Any
 * other copy is set aside, which opens an incident.
 */
export async function settleCopies(
  context: ComposeContext,
  project: RunnableProject,
  containers: readonly ProjectContainer[],
): Promise<void> {
  for (const copy of await carriedCopies(context, project)) {
    const own = containers.filter(({ service, hasRun }) => service === copy.service && hasRun);
    if (own.some(({ id }) => id === copy.container)) await forgetCopy(copy);
    else if (!copy.hasServed && own.some(({ mounts }) => mounts.includes(volumeFor(copy.from))))
      await writeNote({ ...copy, hasServed: true });
  }
  for (const copy of await copiesToGiveBack(context, project, Object.keys(project.model.services)))
    await setCopyAside(context, project.target, copy);
}
