// The images that go with a project's build when it leaves its machine.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type AnyPlan, launchHas, PROJECT_ARTIFACTS } from '@idunn/config';
import type { ImageList } from '@idunn/drivers/compose';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { OutgoingImage } from '@idunn/release';
import type { Hosts } from '../hosts/machines/hosts.ts';
import { tooOldFor } from '../hosts/machines/too-old.ts';

/** The images of the release whose files are in `root`, by service. There are none unless it is a project's. */
async function sealedImages({ target, launch }: AnyPlan, root: string): Promise<ImageList> {
  if (!launchHas(launch, 'keeps-images')) return {};
  const { parseImageList } = await import('@idunn/drivers/compose');
  const images = parseImageList(await readFile(join(root, PROJECT_ARTIFACTS.images), 'utf8'));
  if (images === null) throw new Error(`the release of ${target} has no readable list of images`);
  return images;
}

export const outgoingImages = async (hosts: Hosts, plan: AnyPlan, root: string): Promise<readonly OutgoingImage[]> =>
  asOutgoing(hosts, plan, await sealedImages(plan, root));

/** Like `outgoingImages`, for a registry that others may read. */
export async function publishedImages(
  hosts: Hosts,
  plan: AnyPlan,
  root: string,
): Promise<Outcome<readonly OutgoingImage[]>> {
  const images = await sealedImages(plan, root);
  return refusedToPublish(plan, images) ?? ok(asOutgoing(hosts, plan, images));
}

/** Each image that no registry has comes as an archive. The receiver pulls any other by its digest. */
function asOutgoing(hosts: Hosts, { target, machine }: AnyPlan, images: ImageList): readonly OutgoingImage[] {
  const distinct = new Map(Object.values(images).map((image) => [image.id, image]));
  return [...distinct.values()].map(({ id, pulledAs }) => ({
    id,
    async open() {
      const agent = hosts.agentOf(machine);
      const archive = await (agent === null
        ? hosts.local.projectImages.archive(target, id)
        : (agent.transfers?.image(target, id) ?? refused(tooOldFor(machine, 'that, or is not connected'))));
      // A machine keeps a copy of a pulled image only after the registry has withdrawn it.
      return archive.ok || pulledAs === null ? archive : ok(null);
    },
  }));
}

/** Refuses to publish an image that may hold a secret of this fleet: a stored file, such as `.env`, or an argument. */
function refusedToPublish({ target, launch }: AnyPlan, images: ImageList): Outcome<never> | null {
  const unfit = (reason: string, remedy: string): Outcome<never> =>
    refused(refusal('build-of-project', reason, { remedy }));
  for (const [service, { name, uploads, secretArgs }] of Object.entries(images)) {
    if (uploads !== undefined) {
      return unfit(
        `The image of ${service} may hold ${Object.keys(uploads).join(', ')}, which ${target} keeps secret.`,
        `Name that in .dockerignore, commit, run idunn up ${target}, and push again.`,
      );
    }
    if (secretArgs !== undefined && secretArgs.length > 0) {
      return unfit(
        `The image of ${service} may show a secret of ${target}, in the build argument ${secretArgs.join(', ')}.`,
        `Pass it as a build secret. If the value is public, run idunn env unset, and set it again without --secret.`,
      );
    }
    if (name === null && secretArgs === undefined && launch !== undefined && launch.secrets.length > 0) {
      return unfit(
        `An earlier version of Idunn built the image of ${service}, and did not note whether it holds a secret.`,
        `Run idunn up ${target} --no-cache, and push again.`,
      );
    }
  }
  return null;
}
