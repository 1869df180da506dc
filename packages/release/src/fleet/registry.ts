import { z } from 'zod';
import { absolutePath } from '../configuration/fields.ts';
import { REGISTRY_HOST_PATTERN } from '../package/reference.ts';

/** `[registry]`: how the daemon reaches the registries of packages. */
export const registryTable = z.strictObject({
  /** Logins in the format of Docker's config.json, in place of that file. */
  auth_file: absolutePath.optional(),
  /** Trusted for registries beside the public roots. */
  ca_file: absolutePath.optional(),
  /** Those that may speak HTTP without TLS, as loopback always may. */
  plain_http: z.array(z.string().regex(REGISTRY_HOST_PATTERN, 'HOST or HOST:PORT')).max(64).optional(),
  /** Packs with the media types that GitLab's registry knows. By default only for a host with `gitlab` in its name. */
  plain_media_types: z.boolean().optional(),
});

export type RegistrySettings = z.infer<typeof registryTable>;
