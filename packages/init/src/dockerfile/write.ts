import { posix } from 'node:path';
import type { Facts } from '../facts.ts';
import type { ProposedImage } from '../model.ts';
import { lines, listOf, setting } from '../write/toml.ts';

/** The `[service]` lines for an image. `prefix` is the program's directory, relative to the top of the tree. */
export function imageLines(image: ProposedImage, prefix: string): string {
  const { dockerfile, stage, args, entrypoint, port } = image;
  const context = posix.join(prefix, image.context);
  const fields = {
    dockerfile: posix.join(prefix, dockerfile),
    ...(context !== '.' && { context }),
    ...(stage !== undefined && { stage }),
    ...(Object.keys(args).length > 0 && { args }),
  };
  return lines(
    "# The machine's Podman or Docker builds it, and the image goes into the release: docs/guides/containers.md.",
    setting('image', fields),
    setting('entrypoint', entrypoint),
    setting('port', port, 'Where it listens inside its container; it also gets this as PORT.'),
  );
}

/**
 * The binding's grant for the build. Omits paths, because a certificate file on this machine would be missing in the
 * image.
 */
export function imageRunnerText({ registries }: ProposedImage, { network }: Facts): string {
  const variables = network.filter(([, value]) => !value.startsWith('/'));
  return lines(
    '[runner.dockerfile]',
    'kind = "dockerfile"',
    '# The only registries that its images may come from.',
    `registries = ${listOf(registries)}`,
    '# Its RUN commands reach all that this machine does. Without this line they reach nothing.',
    'network = "host"',
    setting('environment', Object.fromEntries(variables)),
  );
}
