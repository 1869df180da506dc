// Lets releases share an image's layers. A build leaves out the layers that the target's newest release has. The stage
// gets an empty placeholder for each, and the installation links the real file. A layer from any other release is first
// copied into the stage, so that the build does not depend on that release.

import {
  type AnyPlan,
  IMAGE_LAYERS,
  isBuiltImage,
  layersArtifact,
  type SealedArtifact,
  sealedArtifact,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { mayShareFiles } from '../adapters/install-files.ts';
import type { RunRequest } from '../ports/runner-port.ts';
import type { HeldFile, LayersOrigin, ReleaseStorePort } from '../ports/stage-port.ts';

export async function heldLayers(releases: ReleaseStorePort, plan: AnyPlan): Promise<readonly HeldFile[]> {
  if (layersArtifact(plan) === undefined || !mayShareFiles(plan)) return [];
  return (await releases.heldFiles?.(plan.target, IMAGE_LAYERS)) ?? [];
}

export async function layersRequest(
  releases: ReleaseStorePort,
  plan: AnyPlan,
): Promise<Pick<RunRequest, 'layers' | 'copyLayer'>> {
  const spec = layersArtifact(plan);
  if (spec === undefined) return {};
  const held = (await heldLayers(releases, plan)).map(({ place }) => place);
  return { layers: { path: spec.path, held }, copyLayer: releases.copyLayer?.bind(releases) };
}

/**
 * Says whether the image's layers were built in this stage or received. Returns `undefined` if the plan shares no
 * layers. The plan must also build or run an image, because an ordinary artifact may have the layers' id and path.
 */
export function layersOrigin(plan: AnyPlan, hasRunSteps: boolean): LayersOrigin | undefined {
  const spec = layersArtifact(plan);
  if (spec === undefined || spec.from !== undefined || !mayShareFiles(plan)) return undefined;
  if (hasRunSteps && plan.steps.at(-1)?.dockerfile !== undefined) return 'built';
  return plan.launch !== undefined && isBuiltImage(plan.launch.program) ? 'received' : undefined;
}

/** Returns the artifact of an image's layers. Each empty placeholder is replaced by the newest release's file. */
export async function withHeldLayers(
  releases: ReleaseStorePort,
  plan: AnyPlan,
  staged: Outcome<SealedArtifact>,
): Promise<Outcome<SealedArtifact>> {
  if (!staged.ok) {
    // A prebuilt image archive contains its layers, so the separate directory of layers may be missing.
    const isPrebuilt = plan.prebuilt !== undefined && staged.refusal.code === 'artifact-missing';
    return isPrebuilt ? ok(sealedArtifact(IMAGE_LAYERS, 'directory', [])) : staged;
  }
  const held = new Map((await heldLayers(releases, plan)).map(({ file }) => [file.path, file]));
  const files = staged.value.files.map((file) => (file.bytes > 0 ? file : (held.get(file.path) ?? file)));
  if (files.every(({ bytes }) => bytes > 0)) return ok(sealedArtifact(IMAGE_LAYERS, 'directory', files));
  const reason = `A layer in the last release of ${plan.target} was changed or deleted during the build.`;
  return refused(refusal('stage-mismatch', reason, { remedy: `Run idunn up ${plan.target} again.` }));
}
