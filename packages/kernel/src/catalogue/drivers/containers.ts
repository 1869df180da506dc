import { entries, systemRetryable, userFinal, userRetryable } from '../entry.ts';

export const containersErrors = entries({
  'container-engine-unreachable': systemRetryable({
    reason: 'The container engine does not answer at its socket.',
    remedy:
      'Start it, as with systemctl enable --now podman.socket, or set containers.socket in fleet.toml or agent.toml. ' +
      'A server without an engine needs one, as from apt-get install docker.io.',
  }),
  'container-engine-refused': systemRetryable({
    reason: 'The container engine refused a request.',
    remedy: 'Fix what the engine names, in the binding or in the engine, and try again.',
  }),
  'container-needs-user': userFinal({
    reason: 'Idunn runs as root, and the binding names no user for the container.',
    remedy: 'Add user = "NAME" to [workload] of the binding, and create the user with idunn setup or useradd --system.',
  }),
  'container-path-unusable': userFinal({
    reason: 'The container engine would take a part of a path for an option.',
    remedy: 'Use no comma or double quote in the path of a store or a mount, and no colon in scratch or a device.',
  }),
  'dockerfile-unusable': userFinal({
    reason: 'Idunn cannot build the Dockerfile.',
    remedy: 'Change the line that is named, and commit it. Or let CI build the image and name it in service.image.',
  }),
  'dockerfile-not-granted': userFinal({
    reason: 'The Dockerfile uses a registry or a network that the binding does not grant.',
    remedy: 'Add it to registries or network under [runner.dockerfile] in the binding.',
  }),
  'image-unusable': userFinal({
    reason: 'The release holds no image that could be run.',
    remedy: 'Make the artifact of one image, with podman save or docker save. Name its program in service.entrypoint.',
  }),
  'container-root-unmapped': userFinal({
    reason: 'The image starts as root, and the engine cannot map that to an ordinary user.',
    remedy: 'Use Podman or Docker’s userns-remap. Or let it be the machine’s root, with idunn up SERVICE --allow-root.',
  }),
  'image-volume-unplaced': userFinal({
    reason: 'The image declares a volume, and its data would be lost with each container.',
    remedy: 'Keep it with mount = "PATH" in a [[state.store]] of kind "files", or list it in service.scratch.',
  }),
  'image-unavailable': userRetryable({
    reason: 'The container engine does not have the image and could not get it.',
    remedy: 'Check the name and the digest. Pull an image of a private registry yourself, by the same digest.',
  }),
});
