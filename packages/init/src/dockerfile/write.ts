import { posix } from 'node:path';
import type { Facts } from '../facts.ts';
import type { ProposedImage } from '../model.ts';
import { keyOf, listOf, quoted } from '../write/toml.ts';

const tableOf = (fields: readonly string[]): string => `{ ${fields.join(', ')} }`;
const fieldsOf = (values: readonly (readonly [string, string])[]): readonly string[] =>
  values.map(([name, value]) => `${keyOf(name)} = ${quoted(value)}`);

/** The `[service]` lines for an image. `prefix` is the program's directory, relative to the top of the tree. */
export function imageLines(image: ProposedImage, prefix: string): readonly string[] {
  const { dockerfile, stage, args, entrypoint, port } = image;
  const context = posix.join(prefix, image.context);
  const fields = [
    `dockerfile = ${quoted(posix.join(prefix, dockerfile))}`,
    ...(context === '.' ? [] : [`context = ${quoted(context)}`]),
    ...(stage === undefined ? [] : [`stage = ${quoted(stage)}`]),
    ...(Object.keys(args).length === 0 ? [] : [`args = ${tableOf(fieldsOf(Object.entries(args)))}`]),
  ];
  return [
    "# The machine's Podman or Docker builds it, and the image goes into the release: docs/guides/containers.md.",
    `image = ${tableOf(fields)}`,
    ...(entrypoint === undefined ? [] : [`entrypoint = ${listOf(entrypoint)}`]),
    '# Where it listens inside its container; it also gets this as PORT.',
    `port = ${port}`,
  ];
}

/**
 * The binding's grant for the build. Omits paths, because a certificate file on this machine would be missing in the
 * image.
 */
export function imageRunnerText({ registries }: ProposedImage, { network }: Facts): string {
  const variables = network.filter(([, value]) => !value.startsWith('/'));
  return [
    '[runner.dockerfile]',
    'kind = "dockerfile"',
    '# The only registries that its images may come from.',
    `registries = ${listOf(registries)}`,
    '# Its RUN commands reach all that this machine does. Without this line they reach nothing.',
    'network = "host"',
    ...(variables.length === 0 ? [] : [`environment = ${tableOf(fieldsOf(variables))}`]),
  ].join('\n');
}
