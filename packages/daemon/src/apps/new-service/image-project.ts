// Writes a compose file that runs one image. The page may run root in a Compose project, which mounts nothing of the
// machine. Pure.
interface ImageRun {
  readonly image: string;
  readonly args?: readonly string[] | undefined;
  readonly volumes: readonly string[];
  /** The website's port in the container. */
  readonly port: number | null;
}

/** Quotes a value for a compose file. JSON is valid YAML, and Compose reads `$$` as a literal dollar sign. */
const literal = (value: unknown): string => JSON.stringify(value).replaceAll('$', () => '$$');

export function projectOfImage({ image, args = [], volumes, port }: ImageRun): { text: string; website: string } {
  const lines = [
    `image: ${literal(image)}`,
    'restart: unless-stopped',
    '# Idunn writes the variables of the service into this file.',
    'env_file: .env',
    ...(args.length === 0 ? [] : [`command: ${literal(args)}`]),
    ...(volumes.length === 0 ? [] : [`volumes: ${literal(volumes)}`]),
  ];
  const text = `services:\n  app:\n${lines.map((line) => `    ${line}\n`).join('')}`;
  return { text, website: port === null ? 'none' : `app:${port}` };
}
