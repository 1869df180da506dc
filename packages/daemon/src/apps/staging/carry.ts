// Brings a commit from one service to another, and a build from one machine to another. Both are safe to repeat.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type AnyPlan, launchHas, PROJECT_ARTIFACTS, PUSHED_ORIGIN } from '@idunn/config';
import { type Digest, type Outcome, ok, refused } from '@idunn/kernel';
import type { PushParts } from '../../access/api/push-routes.ts';
import { pushParts } from '../../deploy/pushes.ts';
import { sendSubmodules } from '../../hosts/machines/commits.ts';
import { tooOldFor } from '../../hosts/machines/too-old.ts';
import { shownName } from '../../hosts/move/view.ts';
import type { StagedBuild, StagingCall } from './work.ts';

export const tooOldOrAway = (machine: string): Outcome<never> =>
  refused(tooOldFor(machine, 'that, or is not connected'));

/**
 * Copies a pushed commit to `target`, where it becomes the newest push, so that a plain `up` does not go back to an
 * older one. A commit from a Git origin needs no copy.
 */
export async function carryCommit(
  { context, drivers, signal }: StagingCall,
  plan: AnyPlan,
  target: string,
  pushes: PushParts = pushParts(context, drivers.source),
): Promise<Outcome<unknown>> {
  const {
    target: from,
    source: { origin, commit },
  } = plan;
  if (origin !== PUSHED_ORIGIN) return ok(null);
  const known = await pushes.known(target, signal);
  if (!known.ok) return known;
  const takeOne = (id: string, pack: AsyncIterable<Uint8Array>) =>
    pushes.take({ target, commit: id, preview: false, isSubmodule: true }, pack, signal);
  const submodules = await sendSubmodules(drivers.source, plan, known.value.commits, takeOne, signal);
  if (!submodules.ok) return submodules;
  return drivers.source.packPushed(
    { target: from, commit, known: known.value.commits },
    (pack, tags) => pushes.take({ target, commit, preview: false, tags }, pack, signal),
    signal,
  );
}

/** Puts a build where the seal of `to` finds it. The daemon uploads it from there if `to` is on an agent. */
export async function carryBuild(
  work: StagingCall,
  { plan, release }: StagedBuild,
  to: AnyPlan,
): Promise<Outcome<unknown>> {
  const { drivers, progress } = work;
  if (plan.machine === to.machine) return ok(null);
  progress(`Copying the build of ${plan.target} from ${shownName(plan.machine)} to ${shownName(to.machine)}`);
  return drivers.hosts.withFiles(plan, release, async (root): Promise<Outcome<unknown>> => {
    for (const image of launchHas(plan.launch, 'keeps-images') ? await imagesOf(root) : []) {
      const carried = await carryImage(work, image, plan, to);
      if (!carried.ok) return carried;
    }
    return keepBuild(work, { plan, release }, root);
  });
}

/** Keeps the files in `root` as an imported build, until a seal has taken them. */
export const keepBuild = (
  { context, drivers }: StagingCall,
  staged: StagedBuild,
  root: string,
): Promise<Outcome<string>> => drivers.builds.export({ ...staged, root }, join(context.directories.cache, 'builds'));

interface SealedImage {
  readonly id: Digest;
  readonly pulledAs: string | null;
}

async function imagesOf(root: string): Promise<Iterable<SealedImage>> {
  const text = await readFile(join(root, PROJECT_ARTIFACTS.images), 'utf8');
  return new Map(Object.values<SealedImage>(JSON.parse(text)).map((image) => [image.id, image])).values();
}

/** Sends an image that no registry has. The other machine pulls any other image by its digest. */
async function carryImage(
  { drivers: { hosts }, signal }: StagingCall,
  { id, pulledAs }: SealedImage,
  from: AnyPlan,
  to: AnyPlan,
): Promise<Outcome<unknown>> {
  const [sender, receiver] = [hosts.agentOf(from.machine), hosts.agentOf(to.machine)];
  const { projectImages } = hosts.local;
  const archive = await (sender === null
    ? projectImages.archive(from.target, id)
    : (sender.transfers?.image(from.target, id) ?? tooOldOrAway(from.machine)));
  // A machine keeps a copy of a pulled image only after the registry has withdrawn it.
  if (!archive.ok) return pulledAs === null ? archive : ok(null);
  if (receiver === null) return projectImages.load(id, archive.value, signal);
  return receiver.transfers?.upload(to, { kind: 'image', id }, archive.value, signal) ?? tooOldOrAway(to.machine);
}
