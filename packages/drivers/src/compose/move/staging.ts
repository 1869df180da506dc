// Copies the old project's data into a data directory that nothing uses yet. It only reads the old data (C5).

import { stat } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { PROJECT_ARTIFACTS, projectOf } from '@idunn/config';
import { digestBytes, type Outcome, ok, syncToDisk } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { copyTree } from '@idunn/kernel/programs';
import type { ReleaseProgress } from '@idunn/release';
import { makeDirectory } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { FREEZE_BUDGET_MS } from '../data/budget.ts';
import { ProjectDataCopy, seconds } from '../data/project-copy.ts';
import { archivesIn } from '../download.ts';
import { dataDirectory } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { serversOf } from '../postgres/locate.ts';
import { saveBeforeCopy } from '../redis/before-copy.ts';
import { copyFromContainer } from '../run/carry.ts';
import { hostnamesToInherit } from '../run/hostnames.ts';
import { makeOpenDirectory, walk } from '../run/pinned.ts';
import { below } from '../run/storage.ts';
import { updateLedger } from '../run/stored.ts';
import type { MountPair } from './pairing.ts';
import { directoryOf } from './plain-project.ts';
import type { OldProject } from './sources.ts';
import { adoptTrackedFiles } from './tracked-files.ts';
import { startsOf } from './way-back.ts';

const FILES_SHOWN = 10;

export interface StagingCopy {
  readonly context: ComposeContext;
  readonly old: OldProject;
  readonly project: RunnableProject;
  /** The directory that gets the copy. It has the layout of a state root. */
  readonly root: string;
  readonly signal: AbortSignal;
  readonly progress?: ReleaseProgress | undefined;
}

/** Writes only what differs from an earlier call's copy, and makes it durable. Returns warnings. */
export async function copyOldData(staging: StagingCopy): Promise<Outcome<readonly string[]>> {
  const { context, old, project, signal } = staging;
  const data = dataDirectory(staging);
  const warnings: string[] = [];
  await makeDirectory(data);
  // Only the rehearsal's copy could lack something. Before the last copy, each server has saved at its stop.
  await saveBeforeCopy(context, { target: project.target, project: old.name, from: data }, signal);
  for (const pair of old.pairs) {
    const copied = await copyPair(staging, pair);
    if (!copied.ok) return copied;
    warnings.push(...copied.value.map((flaw) => `In ${pair.source}, ${flaw}.`));
  }
  for (const carried of old.unmounted) {
    await removeTree(join(data, carried.path));
    const copied = await copyFromContainer(archivesIn(context.engine, carried.container), data, carried, signal);
    if (!copied.ok) return copied;
  }
  // Delete the uploaded files from the copy. The binding provides them from its secrets, and no backup may contain
  // them.
  for (const path of project.uploads.keys()) {
    await using parent = await walk(data, dirname(join('files', path)));
    if (parent.isWhole && parent.found?.status.isDirectory()) await removeTree(join(data, parent.at, basename(path)));
  }
  // Excuse only the services that do not work in the old project. All others must work in the new one.
  const working = old.containers.filter(({ isWorking }) => isWorking).map(({ service }) => service);
  const failing = Object.keys(project.model.services).filter((name) => !working.includes(name));
  const servers = await serversOf(context, project);
  if (!servers.ok) return servers;
  // The first start compares these with its own images.
  const postgresImages = [...servers.value].flatMap(([directory, name]) =>
    old.containers.flatMap(({ service, isOneOff, image }) =>
      service === name && !isOneOff ? [[directory, image.id]] : [],
    ),
  );
  await updateLedger({ ...project.placement, data }, (ledger) => ({
    ...ledger,
    ...(postgresImages.length > 0 && { postgresImages: Object.fromEntries(postgresImages) }),
    failing: ledger.failing ?? failing,
    hostnames: hostnamesToInherit(
      project,
      old.containers.filter(({ isOneOff }) => !isOneOff),
    ),
    movedFrom: old.name,
    oldStarts: startsOf(old.containers),
  }));
  return ok([...warnings, ...(await adoptFiles(staging))]);
}

async function copyPair(staging: StagingCopy, { source, path }: MountPair): Promise<Outcome<readonly string[]>> {
  const { context, old, project, root, signal, progress } = staging;
  const [data, status] = [dataDirectory(staging), await stat(source)];
  const to = join(data, path);
  if (below(source, root) !== null) throw new Error(`${source} holds Idunn’s own directory`);
  await using parent = await walk(data, dirname(path), makeOpenDirectory);
  if (!parent.isWhole || !parent.found?.status.isDirectory()) throw new Error(`${parent.at} is no directory`);
  let flaws: readonly string[] = [];
  if (status.isFile()) {
    await removeTree(to);
    await copyTree(source, to, signal);
    await syncToDisk(to);
  } else if (status.isDirectory()) {
    const inner = old.pairs.flatMap((other) => below(path, other.path) || []);
    // Skip `.git`, because a repository's settings may hold a token.
    const skipped = [...inner, ...(path === 'files' ? ['.git'] : [])];
    const index = join(root, `${digestBytes(`${source}\0${path}`).slice(7)}.index`);
    const request = { target: project.target, project: old.name, from: source, to, index, skipped, isDurable: true };
    const copy = new ProjectDataCopy(context, request, signal);
    const near = await copy.approach();
    if (!near.ok) return near;
    if (!near.value.isWhole && old.containers.some(({ isRunning }) => isRunning)) {
      const text = `${old.name} will stand still for about ${seconds(near.value.nextMs)} while ${path} is copied`;
      if (near.value.nextMs > FREEZE_BUDGET_MS) progress?.({ step: 'copy', text });
      const whole = await copy.catchUp();
      if (!whole.ok) return whole;
    }
    flaws = near.value.flaws;
  }
  await syncToDisk(dirname(to));
  return ok(flaws);
}

async function adoptFiles({ context, old, project, root }: StagingCopy): Promise<readonly string[]> {
  const [directory, inTree] = [directoryOf(old.containers), dirname(projectOf(project.launch)?.files[0] ?? '')];
  const kept = await adoptTrackedFiles({
    data: dataDirectory({ root }),
    tree: context.artifactPath(project.release, PROJECT_ARTIFACTS.tree),
    roots: old.pairs.flatMap(({ path }) => below('files', path) ?? []),
    checkout: directory && join(directory, relative(join('/', inTree), '/')),
  });
  if (kept.length === 0) return [];
  const names = kept.slice(0, FILES_SHOWN).join(', ') + (kept.length > FILES_SHOWN ? ' and more' : '');
  return [`The server had changed ${names}. Its version stays until a commit changes that file.`];
}
