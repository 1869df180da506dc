import { entries, SYSTEM_RETRYABLE, USER_FINAL, USER_RETRYABLE } from '../entry.ts';

export const containersErrors = entries({
  'container-engine-unreachable': {
    reason: 'The container engine does not answer at its socket.',
    remedy:
      'Start it, as with systemctl enable --now podman.socket, or set containers.socket in fleet.toml or agent.toml.',
    ...SYSTEM_RETRYABLE,
  },
  'container-engine-refused': {
    reason: 'The container engine refused a request.',
    remedy: 'Mend what the engine names, in the binding or in the engine, and try again.',
    ...SYSTEM_RETRYABLE,
  },
  'container-needs-user': {
    reason: 'Idunn runs as root, and the binding names no user for the container.',
    remedy: 'Add user = "NAME" to [workload] of the binding, and create the user with idunn setup or useradd --system.',
    ...USER_FINAL,
  },
  'container-path-unusable': {
    reason: 'The container engine would take a part of a path for an option.',
    remedy: 'Use no comma or double quote in the path of a store or a mount, and no colon in scratch or a device.',
    ...USER_FINAL,
  },
  'dockerfile-unusable': {
    reason: 'Idunn cannot build the Dockerfile.',
    remedy: 'Change the line that is named, and commit it. Or let CI build the image and name it in service.image.',
    ...USER_FINAL,
  },
  'dockerfile-not-granted': {
    reason: 'The Dockerfile uses a registry or a network that the binding does not grant.',
    remedy: 'Add it to registries or network under [runner.dockerfile] in the binding.',
    ...USER_FINAL,
  },
  'image-unusable': {
    reason: 'The release holds no image that could be run.',
    remedy: 'Make the artifact of one image, with podman save or docker save. Name its program in service.entrypoint.',
    ...USER_FINAL,
  },
  'image-volume-unplaced': {
    reason: 'The image declares a volume, and its data would be lost with each container.',
    remedy: 'Keep it with mount = "PATH" in a [[state.store]] of kind "files", or list it in service.scratch.',
    ...USER_FINAL,
  },
  'image-unavailable': {
    reason: 'The container engine does not have the image and could not get it.',
    remedy: 'Check the name and the digest. Pull an image of a private registry yourself, by the same digest.',
    ...USER_RETRYABLE,
  },
});
