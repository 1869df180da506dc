/** An image's name in full. */
export interface ImageName {
  /** The registry's host and port, such as `docker.io` or `localhost:5000`. */
  readonly registry: string;
  /** Includes the registry, such as `docker.io/library/node`. */
  readonly repository: string;
  /** The repository with its digest, or else with its tag. */
  readonly reference: string;
}

const REGISTRY = /^((?:localhost|[\w-]+(?:\.[\w-]+)+)(?::\d+)?|[\w-]+:\d+)\//;
const REST = /^([a-z0-9][a-z0-9._-]*(?:\/[a-z0-9][a-z0-9._-]*)*)(?::(\w[\w.-]{0,127}))?(@sha256:[0-9a-f]{64})?$/;

/**
 * Parses a name as Docker does: a short name refers to Docker Hub. Returns `null` for an image id or an invalid name.
 */
export function imageName(written: string): ImageName | null {
  const [prefix = '', host = 'docker.io'] = REGISTRY.exec(written) ?? [];
  const [, path, tag = 'latest', digest] = REST.exec(written.slice(prefix.length)) ?? [];
  if (path === undefined || /^(?:sha256:)?[0-9a-f]{64}$/.test(written)) return null;
  const registry = host.toLowerCase().replace(/^(?:index|registry-1)\.docker\.io$/, 'docker.io');
  const repository = `${registry}/${registry === 'docker.io' && !path.includes('/') ? 'library/' : ''}${path}`;
  return { registry, repository, reference: `${repository}${digest ?? `:${tag}`}` };
}

/** Each entry is a registry, or a path in one such as `ghcr.io/acme`. */
export const isOfRegistries = ({ repository }: ImageName, registries: readonly string[]): boolean =>
  registries.some((entry) => `${repository}/`.startsWith(`${entry}/`));
