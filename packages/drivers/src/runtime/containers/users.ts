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
  const usersByImage = new Map<string, ImageUser>();

  async function userOf({ Id, Config }: SealedImage): Promise<Outcome<ImageUser>> {
    const declaredUser = Config.User ?? '';
    if (isRootUser(declaredUser) && !declaredUser.includes(':')) return ok(ROOT_USER);
    const read = async (container: string) =>
      imageUserOf(
        declaredUser,
        await textIn(engine, container, '/etc/passwd'),
        await textIn(engine, container, '/etc/group'),
      );
    const user = usersByImage.get(Id) ?? (await withUnstarted(engine, { Image: Id, Labels }, read).catch(messageOf));
    if (typeof user === 'string') return refused(refusal('image-unavailable', `The image cannot be read: ${user}`));
    if (user === null || Math.max(user.uid, user.gid) >= RANGE_IDS) {
      const reason = `The image’s USER ${declaredUser} is not in its /etc/passwd, or has an id above ${RANGE_IDS - 1}.`;
      return refused(refusal('image-unusable', reason, { remedy: 'Take workload.container_root out of the binding.' }));
    }
    if (usersByImage.size >= REMEMBERED_IMAGES) usersByImage.clear();
    usersByImage.set(Id, user);
    return ok(user);
  }

  /**
   * Returns the ids that the image's `USER` has on this machine. Without a range of ids, the launch's identity applies.
   */
  async function identityOf(
    target: string,
    image: SealedImage,
    launch: LaunchContract,
    warn?: (text: string) => void,
  ): Promise<Outcome<RangedIdentity | undefined>> {
    const [root, serviceUser] = [containerOf(launch)?.root, launch.identity?.users[0]];
    if (root === undefined) return ok(launch.identity);
    const security = await engine.knownSecurity();
    if (!security.ok) return security;

    const startsAsRoot = isRootUser(image.Config.User ?? '');
    const rootIds = rootOf({ target, root, user: serviceUser?.uid, startsAsRoot }, security.value, machineIds());
    if (!rootIds.ok) {
      // Most Dockerfiles name no `USER` and need no root. Their last layer opens their files to the service's user.
      const isBuilt = isBuiltImage(launch.program);
      // The operator is told about this and may reconfigure Docker or Podman, so forget the cached settings.
      if (!isBuilt || warn) engine.forgetSecurity();
      if (!isBuilt) return rootIds;
      const { reason, remedy } = rootIds.refusal;
      warn?.(
        `${reason} So it runs as ${serviceUser?.name ?? 'Idunn’s user'}, which suits most apps.\n` +
          `If it needs root: ${remedy}`,
      );
      return ok(launch.identity);
    }

    if (rootIds.value === null || serviceUser === undefined) return ok(launch.identity);
    const user = await userOf(image);
    if (!user.ok) return user;
    const [uid, gid] = [rootIds.value.uid + user.value.uid, rootIds.value.gid + user.value.gid];
    // Without an id mapping, a user of the image may have the same id as the service's user. Root can use the files of
    // either.
    const range = { ...rootIds.value, user: uid === 0 ? null : serviceUser.uid };
    return ok({ users: [{ name: serviceUser.name, uid }], group: { name: serviceUser.name, gid }, range });
  }

  return { userOf, identityOf };
}
