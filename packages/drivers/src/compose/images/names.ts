// What a project's images are called in Docker, and where Idunn keeps what it knows about them.
import { join } from 'node:path';
import { projectImagesDirectory } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import { hexOf } from '../../runtime/containers/store/blobs.ts';
import type { ComposeContext } from '../context.ts';

type Machine = Pick<ComposeContext, 'fleet' | 'directories'>;

/** A tag has at most 128 characters. */
const SERVICE_LIMIT = 120;

/** Encodes trailing dashes, which an image's name may not have. The `_` cannot clash: no fleet or target has one. */
const part = (name: string): string => name.replace(/-+(?=_|$)/g, (dashes) => `_${dashes.length}`);

export const repositoryOf = ({ fleet }: Pick<Machine, 'fleet'>, target: string): string =>
  `localhost/idunn-compose/${part(fleet)}/${part(target)}`;

/** The tag that keeps an image in Docker while a target uses it. Docker deletes an image with its last tag. */
export const heldName = (repository: string, id: Digest): string => `${repository}:${hexOf(id)}`;

/** The name that Compose gives a service's newest build. */
export const builtName = (repository: string, service: string): string =>
  `${repository}:built-${service.slice(0, SERVICE_LIMIT)}`;

export function imagePlaces({ directories }: Pick<Machine, 'directories'>) {
  const root = projectImagesDirectory(directories.releases);
  const targets = join(root, 'targets');
  return {
    /** Has a directory for each target that may have image tags in Docker. */
    targets,
    /** Has a file for each release of the target. It is empty unless the release is in a region. */
    releasesOf: (target: string): string => join(targets, target, 'releases'),
    /** Has a line for each `up --no-cache` that was carried out. */
    cacheClearedOf: (target: string): string => join(targets, target, 'cache-cleared'),
    /** Has a file for each image that came into Docker because Idunn pulled it. */
    pulled: join(root, 'pulled'),
    /** Has a file for each image with its registry's last answer. */
    registry: join(root, 'registry'),
    /** Has a file for each image of another machine that got a new id in this Docker. It holds that id. */
    localIds: join(root, 'local-ids'),
    /** Has a file for each ready-made image of another machine. It holds the id that its tag named at the arrival. */
    arrived: join(root, 'arrived'),
    store: join(root, 'store'),
  };
}
