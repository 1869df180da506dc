// I11: a branch gets only the images that anybody could pull, and those that the operator names.

import { isPublicRegistry } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { type ImageName, isOfRegistries } from '@idunn/kernel/dockerfile';
import { type BaseImage, obtainBase, RELEASES } from '../../build/dockerfile/base-images.ts';
import type { ImageWork } from '../images/call.ts';
import { inspectImage } from '../images/engine.ts';
import { registryDigest } from '../images/list.ts';
import { send } from '../run/engine-api.ts';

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
  if (isNamed || had.value === null) return base;
  // Docker may have pulled the image with root's login, so check that the registry also serves it without a login.
  const shown = await send(context, { method: 'GET', path: `/distribution/${base.value.pinned}/json`, signal });
  if (shown.ok) return base;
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
