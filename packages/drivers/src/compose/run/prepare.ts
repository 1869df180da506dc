// Builds the model that Compose runs for a release at one placement. Changes neither data nor containers.
import { availableParallelism } from 'node:os';
import { checksOf, PROJECT_ARTIFACTS, projectOf } from '@idunn/config';
import { type Digest, digestJson, ok, refusal, refused } from '@idunn/kernel';
import { ensureImages } from '../images/sealed.ts';
import type { PrepareProject } from '../ports.ts';
import { confinePreview } from '../preview/confine.ts';
import { withoutServices } from '../read/declared/left-out.ts';
import { loadProject } from '../read/load.ts';
import { asFirstReplica, withScale } from './counts.ts';
import { withDigests } from './digests.ts';
import { withLimits } from './limits.ts';
import { mountsInData } from './mounts.ts';
import { withOwnVolumes } from './own-volumes.ts';
import { rewriteModel, withInternalNetworks } from './rewrite.ts';
import { below } from './storage.ts';
import { resolveInTree } from './tracked.ts';
import { providedAt, splitUploads } from './writable-uploads.ts';

export const prepareProject: PrepareProject = async (context, release, placement, signal) => {
  const { target, launch } = release;
  const tree = context.artifactPath(release.release, PROJECT_ARTIFACTS.tree);
  const [loaded, images] = await Promise.all([
    loadProject(context, { target, launch, tree }, signal),
    ensureImages(context, release, signal),
  ]);
  if (!loaded.ok) return loaded;
  if (!images.ok) return images;
  const { variables, modes = {}, named = [], redact } = loaded.value;
  const written = withoutServices(loaded.value.model, placement.isCopy ? [] : checksOf(launch));
  const { uploads, writableUploads } = splitUploads(tree, loaded.value);
  const unsealed = Object.keys(written.services).find((name) => images.value[name] === undefined);
  if (unsealed !== undefined) {
    const reason = `The release has no image for the service ${unsealed}.`;
    return refused(refusal('compose-invalid', reason, { remedy: `Run idunn up ${target} to build it again.` }));
  }
  const leaving: string[] = [];
  const resolve = (inTree: string): string => {
    const resolved = resolveInTree(tree, inTree);
    if (resolved === null) leaving.push(inTree);
    return resolved ?? inTree;
  };
  const rewritten = rewriteModel(written, context.fleet, { placement, images: images.value, uploads, resolve });
  if (leaving.length > 0) {
    return refused(
      refusal('compose-invalid', `A symbolic link leads the mounted ${leaving[0]} out of the repository.`),
    );
  }
  const contents = new Map<string, Digest>();
  for (const { path } of mountsInData({ model: rewritten, placement }, Object.keys(rewritten.services))) {
    const inTree = below('files', path);
    if (inTree !== null) contents.set(path, digestJson([...(await providedAt(tree, inTree, writableUploads))]));
  }
  const contentAt = (path: string): Digest | null => contents.get(below(placement.data, path) ?? '') ?? null;
  const routed = projectOf(launch)?.noWayOut ? withInternalNetworks(rewritten) : rewritten;
  const limited = withLimits(routed, projectOf(launch)?.limits, availableParallelism());
  const confined = launch.isolated ? await confinePreview(context, launch, limited) : ok(limited);
  if (!confined.ok) return confined;
  const { replicas, scale } = projectOf(launch) ?? {};
  const single = asFirstReplica(confined.value, replicas);
  // A copy needs no more containers to show whether the project works.
  const scaled = placement.isCopy ? single : withScale(single, scale);
  const model = withOwnVolumes(withDigests(scaled, { variables, contentAt }, single), context.fleet, placement);
  const { release: digest } = release;
  return ok({
    target,
    release: digest,
    launch,
    placement,
    images: images.value,
    model,
    written,
    variables,
    uploads,
    writableUploads,
    modes,
    named,
    redact,
  });
};
