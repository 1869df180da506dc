// Finds the networks and volumes that other projects on this machine name too.
import { dirname } from 'node:path';
import { PROJECT_ARTIFACTS, sharedNetworksIn } from '@idunn/config';
import type { ProjectOrder, ProjectSurvey } from '@idunn/release';
import { namesIn } from '@idunn/system/files';
import { type ActivationNote, ownsContainers, storedNotes } from '../activation/notes.ts';
import type { ComposeContext } from '../context.ts';
import type { ComposeModel } from '../model.ts';
import { projectDirectory } from '../names.ts';
import { loadProject } from '../read/load.ts';
import { type NamedResource, namedIn, readNames, rememberNames } from './named.ts';

/** Two deployments of one file have the same default names, and neither means the other's. */
const isSame = (one: NamedResource, other: NamedResource): boolean =>
  one.kind === other.kind && one.name === other.name && !(one.isDefault && other.isDefault);

export async function commonNamesOf(
  context: ComposeContext,
  { target, grants, isPreview, isStaging }: ProjectOrder,
  model: ComposeModel | null,
  signal: AbortSignal,
): Promise<Pick<ProjectSurvey, 'commonNames'>> {
  const own = model === null || isPreview || isStaging ? [] : namedIn(model);
  const shared = sharedNetworksIn(grants);
  // Most files name nothing. They need not look at the others, because whoever names their network will.
  if (own.every(({ isDefault }) => isDefault) && shared.length === 0) return {};
  const byProject = [...(await namedByOthers(context, target, signal))];
  const commonNames = own.flatMap((one) => {
    const { kind, name, isExternal } = one;
    const others = byProject.flatMap(([other, named]) => {
      const match = named.find((theirs) => isSame(one, theirs));
      return match === undefined ? [] : { target: other, isExternal: match.isExternal };
    });
    return others.length > 0 || (kind === 'network' && shared.includes(name)) ? { kind, name, isExternal, others } : [];
  });
  return commonNames.length === 0 ? {} : { commonNames };
}

async function namedByOthers(
  context: ComposeContext,
  own: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, readonly NamedResource[]>> {
  const running = (await storedNotes(context.directories.runtime)).filter(ownsContainers);
  const named = new Map<string, readonly NamedResource[]>();
  for (const target of await namesIn(dirname(projectDirectory(context, 'any')))) {
    const note = running.find((one) => one.target === target);
    if (target !== own && !note?.launch.isolated) named.set(target, await namedBy(context, target, note, signal));
  }
  return named;
}

export async function namedByLastRelease(
  context: ComposeContext,
  target: string,
  signal: AbortSignal,
): Promise<readonly NamedResource[]> {
  const note = (await storedNotes(context.directories.runtime)).find(
    (one) => ownsContainers(one) && one.target === target,
  );
  return namedBy(context, target, note, signal);
}

/** Reads a running project's model only if an earlier version of Idunn has started it, and so stored no names. */
async function namedBy(
  context: ComposeContext,
  target: string,
  note: ActivationNote | undefined,
  signal: AbortSignal,
): Promise<readonly NamedResource[]> {
  const stored = await readNames(context, target);
  if (note === undefined || note.release === stored.release) return stored.named;
  const { release, launch } = note;
  const tree = context.artifactPath(release, PROJECT_ARTIFACTS.tree);
  const loaded = await loadProject(context, { target, launch, tree }, signal);
  if (!loaded.ok) return stored.named;
  const { named = [] } = loaded.value;
  await rememberNames(context, target, { release, named });
  return named;
}
