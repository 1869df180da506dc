// I11: a branch gets only the images that anybody could pull, and those that the operator names.

import { isPublicRegistry } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { type ImageName, isOfRegistries } from '@idunn/kernel/dockerfile';
import { type BaseImage, obtainBase, RELEASES } from '../../build/dockerfile/base-images.ts';
import { send } from '../../runtime/containers/http.ts';
import type { ImageWork } from '../images/call.ts';
import { inspectImage } from '../images/engine.ts';
import { registryDigest } from '../images/list.ts';

/** The `REPOSITORY@DIGEST` of images that were served without a login. Docker Hub counts each question as a pull. */
const knownPublic = new Set<string>();
const KNOWN_PUBLIC_LIMIT = 1_000;
const RATE_LIMITED = /toomanyrequests|too many requests|\b429\b/i;

export async function obtainForPreview(
  { context, signal, line }: ImageWork,
  name: ImageName,
  privateImages: readonly string[],
): Promise<Outcome<BaseImage>> {
  const { reference, repository, registry } = name;
  if (isOfRegistries(name, RELEASES)) return noImage(reference);
  const remedy =
    `Check the name. If the image is private and every branch may read it, pull it on the server, and add ` +
    `private_images = ["${repository}"] under [previews] in the binding of production.`;
  const unavailable = (reason: string): Outcome<never> => refused(refusal('image-unavailable', reason, { remedy }));
  const isNamed = isOfRegistries(name, privateImages);
  if (!isNamed && !isPublicRegistry(registry))
    return unavailable(`A preview uses only public images, and ${registry} is no public registry.`);
  const had = await inspectImage(context.engine, reference);
  if (!had.ok) return had;
  // Refuse an image that was built or tagged on this machine. A pull would move its tag, which production may use.
  if (had.value !== null && registryDigest(reference, had.value) === null) return noImage(reference);
  const base = await obtainBase(context.engine, name, { looksForNewer: false, login: async () => null, signal, line });
  if (!base.ok) return base.refusal.code === 'image-unavailable' ? unavailable(base.refusal.reason) : base;
  const image = await context.engine.image(base.value.pinned);
  if (!image.ok) return image;
  // Refuse ONBUILD. Docker would run the triggers with the image's own labels, even when Idunn only adds the layer for
  // the preview's user.
  if (image.value?.Config.OnBuild?.length) {
    const reason = `A preview cannot use ${reference}, which has ONBUILD.`;
    return refused(refusal('image-unavailable', reason, { remedy: 'Write those steps into your own Dockerfile.' }));
  }
  const { pinned } = base.value;
  if (isNamed || knownPublic.has(pinned)) return base;
  // Docker may have pulled the image with root's login, so check that the registry also serves it without a login.
  const shown =
    had.value === null
      ? base
      : await send(context.engine, { method: 'GET', path: `/distribution/${pinned}/json`, signal });
  if (shown.ok) {
    if (knownPublic.size >= KNOWN_PUBLIC_LIMIT) knownPublic.clear();
    knownPublic.add(pinned);
    return base;
  }
  if (RATE_LIMITED.test(shown.refusal.reason)) {
    const reason = `${registry} limits anonymous requests (429), so Idunn cannot check that ${reference} is public.`;
    return refused(
      refusal('image-unavailable', reason, {
        remedy: `Try again later, or add private_images = ["${repository}"] under [previews] in production’s binding.`,
      }),
    );
  }
  return unavailable(
    `A preview uses only public images, and ${reference} is not known as one. ${shown.refusal.reason}`,
  );
}

export const noImage = (name: string): Outcome<never> =>
  refused(
    refusal('image-unavailable', `A preview cannot use ${name}, which is not the name of a registry’s image.`, {
      remedy: 'Name a public image, or build it in the compose file.',
    }),
  );
