import { join } from 'node:path';
import { z } from 'zod';
import { absolutePath } from '../document/fields.ts';
import { REGISTRY_HOST_PATTERN } from '../names/reference.ts';

/** `[registry]`: how the daemon reaches the registries of packages. */
export const registryTable = z.strictObject({
  /** A file with logins in the format of Docker's config.json, used instead of that file. */
  auth_file: absolutePath.optional(),
  /** A CA file to trust for registries, in addition to the public roots. */
  ca_file: absolutePath.optional(),
  /** The registries that may use HTTP without TLS. Loopback always may. */
  plain_http: z.array(z.string().regex(REGISTRY_HOST_PATTERN, 'HOST or HOST:PORT')).max(64).optional(),
  /**
   * Packs with the media types that GitLab's registry accepts. By default, this is on only for a host with `gitlab` in
   * its name.
   */
  plain_media_types: z.boolean().optional(),
});

export type RegistrySettings = z.infer<typeof registryTable>;

/** The file in which `docker login` keeps a user's logins. */
export const dockerConfigOf = ({
  environment,
  home,
}: {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly home: string;
}): string => join(environment['DOCKER_CONFIG'] || join(home, '.docker'), 'config.json');
