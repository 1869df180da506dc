// Decides whether a service's image must be pulled, pulls it, and notes which tags Idunn has added.

import { join } from 'node:path';
import { type Digest, type Outcome, ok, parseJsonOrNull, refusal, refused } from '@idunn/kernel';
import { imageName } from '@idunn/kernel/dockerfile';
import { writeDurably } from '@idunn/release';
import { makeDirectory, readIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { hexOf } from '../../runtime/containers/store/blobs.ts';
import type { ComposeContext } from '../context.ts';
import { escaped } from '../model.ts';
import { callCompose, type ImageWork, inPrivate } from './call.ts';
import { type EngineImage, inspectImage, listImages } from './engine.ts';
import { imagePlaces } from './names.ts';
import { isServedToAnybody, noteAnswer } from './registry.ts';
import { whilePulling } from './running-pulls.ts';

const HOUR_MS = 3_600_000;
const UNIT_MS: Readonly<Record<string, number>> = {
  s: 1_000,
  m: 60_000,
  h: HOUR_MS,
  d: 24 * HOUR_MS,
  w: 168 * HOUR_MS,
};
const PERIODS: Readonly<Record<string, string>> = { daily: 'every_1d', weekly: 'every_1w' };
const ARCHITECTURES: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64', i386: '386' };
const PULL_REMEDY = 'Check the name of the image. For a private registry, run docker login as root on the server.';
const publicRemedy = (target: string): string =>
  `Check the name of the image, and that the server reaches its registry. ${target} gets no registry login. ` +
  `If the image is private and you trust the app with logins, delete public_images with idunn edit ${target}`;

export interface WantedImage {
  readonly name: string;
  readonly platform?: string | undefined;
  /** The service's `pull_policy`. */
  readonly policy?: string | undefined;
}

type LocalImage = Pick<EngineImage, 'Architecture' | 'Metadata'>;

/** Whether `docker compose up` would pull the image. */
export function needsPull(
  { platform, policy = 'missing' }: WantedImage,
  localImage: LocalImage | null,
  nowMs: number,
): boolean {
  if (policy === 'never') return false;
  if (localImage === null || policy === 'always') return true;
  const architecture = platform?.split('/')[1];
  if (architecture !== undefined && (ARCHITECTURES[architecture] ?? architecture) !== localImage.Architecture)
    return true;
  const period = PERIODS[policy] ?? policy;
  if (!period.startsWith('every_')) return false;
  const parts = [...period.matchAll(/(\d+)([smhdw])/g)].map(
    ([, count, unit = '']) => Number(count) * (UNIT_MS[unit] ?? 0),
  );
  const taggedMs = Date.parse(localImage.Metadata?.LastTagTime ?? '') || 0;
  return nowMs - taggedMs >= parts.reduce((sum, ms) => sum + ms, 0);
}

/**
 * Finds or pulls the image of a service without a build. With `looksForNewer`, it also pulls a tag that Docker already
 * has, and falls back to the local image if that pull fails.
 */
export async function obtainImage(
  work: ImageWork,
  wanted: WantedImage,
  looksForNewer: boolean,
): Promise<Outcome<EngineImage>> {
  const { engine, clock } = work.context;
  const localImage = await inspectImage(engine, wanted.name);
  if (!localImage.ok) return localImage;
  if (needsPull(wanted, localImage.value, clock.wallMs())) return pullImage(work, wanted);
  // Docker's own image may be a private one of another project (I11).
  if (work.isPublic && !(await isServedToAnybody(work.context, wanted.name, localImage.value, work.signal)))
    return pullImage(work, wanted);
  if (localImage.value === null) {
    const reason = `The engine does not have the image ${wanted.name}, and its pull_policy is never.`;
    return refused(refusal('image-unavailable', reason, { remedy: 'Load the image, or remove pull_policy.' }));
  }
  if (!looksForNewer || wanted.policy === 'never' || wanted.name.includes('@')) return ok(localImage.value);
  const pulled = await pullImage(work, wanted);
  if (pulled.ok || work.signal.aborted) return pulled;
  work.line(`${pulled.refusal.reason} The image that the engine has is used.`);
  return ok(localImage.value);
}

/** Pulls an image through Compose, which knows the machine's logins and credential helpers. */
export const pullImage = (work: ImageWork, wanted: WantedImage): Promise<Outcome<EngineImage>> =>
  whilePulling(work.context, wanted.name, () => pullAndNote(work, wanted));

async function pullAndNote(work: ImageWork, { name, platform }: WantedImage): Promise<Outcome<EngineImage>> {
  const { context } = work;
  const [imagesBefore, previouslyTagged] = await Promise.all([
    listImages(context.engine),
    inspectImage(context.engine, name),
  ]);
  if (!imagesBefore.ok) return imagesBefore;
  if (!previouslyTagged.ok) return previouslyTagged;

  const label = imageName(name)?.repository.split('/').at(-1) ?? 'image';
  const model = { services: { [label]: { image: escaped(name), platform, pull_policy: 'always' } } };
  const pulled = await inPrivate(work, 'pull', (directory) => callCompose(work, directory, model, 'pull'));
  if (!pulled.ok && pulled.refusal.code !== 'image-unavailable') return pulled;
  const inspected = pulled.ok ? await inspectImage(context.engine, name) : ok(null);
  if (!inspected.ok) return inspected;
  if (inspected.value === null) {
    const why = pulled.ok ? 'the engine did not get it' : pulled.refusal.reason.replace(/\.$/, '');
    const remedy = work.isPublic ? publicRemedy(work.target) : PULL_REMEDY;
    return refused(refusal('image-unavailable', `The image ${name} cannot be pulled: ${why}.`, { remedy }));
  }

  const { Id, RepoTags } = inspected.value;
  await noteAnswer(context, Id, 'served');
  const recordedTags = await pulledNames(context, Id);
  // Record the tags only if Idunn brought the image to this machine, by this pull or an earlier one.
  if (recordedTags !== null || imagesBefore.value.every((image) => image.Id !== Id)) {
    const matchingTags = RepoTags.filter((repoTag) => imageName(repoTag)?.reference === imageName(name)?.reference);
    // If somebody else gave this tag to an older image, do not record it as Idunn's now that the pull has moved it.
    const idunnTags =
      previouslyTagged.value === null ? matchingTags : ((await pulledNames(context, previouslyTagged.value.Id)) ?? []);
    const names = new Set([...(recordedTags ?? []), ...matchingTags.filter((repoTag) => idunnTags.includes(repoTag))]);
    await makeDirectory(imagePlaces(context).pulled);
    await writeDurably(pulledFile(context, Id), JSON.stringify([...names]), 0o600);
  }
  return ok(inspected.value);
}

export const pulledFile = (context: ComposeContext, id: Digest): string => join(imagePlaces(context).pulled, hexOf(id));

/** The tags that Idunn's pulls gave an image. `null` if Docker had the image before Idunn pulled it. */
export async function pulledNames(context: ComposeContext, id: Digest): Promise<readonly string[] | null> {
  const text = await readIfThere(pulledFile(context, id));
  return text === null ? null : (z.array(z.string()).safeParse(parseJsonOrNull(text)).data ?? []);
}
