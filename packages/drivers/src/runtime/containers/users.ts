import { containerOf, isBuiltImage, type LaunchContract } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { RANGE_IDS, type RangedIdentity } from '@idunn/system/user/id-range';
import type { ContainerEngine } from './engine.ts';
import { type ImageUser, imageUserOf, isRootUser, ROOT_USER } from './image-user.ts';
import type { SealedImage } from './images.ts';
import { machineIds, rootOf } from './root.ts';
import { textIn, withUnstarted } from './unstarted.ts';

const REMEMBERED_IMAGES = 256;

/** Finds out who an image runs as under `workload.container_root`. */
export function imageUsers(engine: ContainerEngine, Labels: Readonly<Record<string, string>>) {
  const known = new Map<string, ImageUser>();

  async function userOf({ Id, Config }: SealedImage): Promise<Outcome<ImageUser>> {
    const written = Config.User ?? '';
    if (isRootUser(written) && !written.includes(':')) return ok(ROOT_USER);
    const read = async (container: string) =>
      imageUserOf(
        written,
        await textIn(engine, container, '/etc/passwd'),
        await textIn(engine, container, '/etc/group'),
      );
    const user = known.get(Id) ?? (await withUnstarted(engine, { Image: Id, Labels }, read).catch(messageOf));
    if (typeof user === 'string') return refused(refusal('image-unavailable', `The image cannot be read: ${user}`));
    if (user === null || Math.max(user.uid, user.gid) >= RANGE_IDS) {
      const reason = `The image’s USER ${written} is not in its /etc/passwd, or has an id above ${RANGE_IDS - 1}.`;
      return refused(refusal('image-unusable', reason, { remedy: 'Take workload.container_root out of the binding.' }));
    }
    if (known.size >= REMEMBERED_IMAGES) known.clear();
    known.set(Id, user);
    return ok(user);
  }

  /** The image's `USER` by its ids on this machine, or else the launch's own identity. */
  async function identityOf(
    target: string,
    image: SealedImage,
    launch: LaunchContract,
    warn?: (text: string) => void,
  ): Promise<Outcome<RangedIdentity | undefined>> {
    const [root, own] = [containerOf(launch)?.root, launch.identity?.users[0]];
    if (root === undefined) return ok(launch.identity);
    const security = await engine.knownSecurity();
    if (!security.ok) return security;
    const startsAsRoot = isRootUser(image.Config.User ?? '');
    const first = rootOf({ target, root, user: own?.uid, startsAsRoot }, security.value, machineIds());
    if (!first.ok) {
      // Most Dockerfiles name no `USER` and need no root. Their last layer opens their files to the service's user.
      const isBuilt = isBuiltImage(launch.program);
      // The operator is told about this and may reconfigure Docker or Podman, so forget the cached settings.
      if (!isBuilt || warn) engine.forgetSecurity();
      if (!isBuilt) return first;
      const { reason, remedy } = first.refusal;
      warn?.(
        `${reason} So it runs as ${own?.name ?? 'Idunn’s user'}, which suits most apps.\nIf it needs root: ${remedy}`,
      );
      return ok(launch.identity);
    }
    if (first.value === null || own === undefined) return ok(launch.identity);
    const user = await userOf(image);
    if (!user.ok) return user;
    const [uid, gid] = [first.value.uid + user.value.uid, first.value.gid + user.value.gid];
    // Unmapped, one of the image's users may have the id of the service's. Root can use the files of either.
    const range = { ...first.value, user: uid === 0 ? null : own.uid };
    return ok({ users: [{ name: own.name, uid }], group: { name: own.name, gid }, range });
  }

  return { userOf, identityOf };
}
