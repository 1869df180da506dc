import { z } from 'zod';
import { absolutePath, environmentName, isHostName, positive, target, word } from '../document/fields.ts';
import { span } from '../document/span.ts';
import { cpuMillis } from './build-tables.ts';
import { composeName } from './compose.ts';
import { route } from './route.ts';
import { launchWordOrSecret } from './secrets.ts';

const command = z.array(word).min(1).max(1_024);
const statement = z.strictObject({ what: z.string().min(1).max(1_024), statement: z.string().min(1).max(65_536) });
/** The previews' domain must leave room for a preview's name in front, which may have 63 characters. */
const domain = z.string().max(180).refine(isHostName, 'a host name in lower case, without "*." in front');
const repository = z
  .string()
  .regex(
    /^[a-z\d-]+[.:][a-z\d.:-]+(?:\/[a-z\d._-]+)*$/,
    'a registry with a path and no tag, such as "ghcr.io/acme/base"',
  );

const previews = z.strictObject({
  domain,
  same_site: z.boolean().optional(),
  listen: route.shape.listen.optional(),
  login: route.shape.login,
  certificate: absolutePath.optional(),
  key: absolutePath.optional(),
  /** Patterns of the branches that get a preview by themselves. */
  branches: z.array(z.string().min(1).max(255)).max(64).default([]),
  max: positive(100).default(5),
  max_age: span('1s', '365d').prefault('14d'),
  sleep_after: span('1s', '30d').prefault('15m'),
  memory_bytes: positive(Number.MAX_SAFE_INTEGER).optional(),
  cpu_millis: cpuMillis.optional(),
  workers: z.boolean().default(false),
  environment: z.record(environmentName, launchWordOrSecret).default({}),
  data: z.enum(['empty', 'copy']).default('empty'),
  seed: command.optional(),
  scrub: z.union([command, z.literal(false)], 'a command such as ["bin/scrub"], or false').optional(),
  neutralise: z.array(statement).max(100).default([]),
  uploads: z.boolean().default(false),
  container: composeName.optional(),
  private_images: z.array(repository).max(64).optional(),
});

/** `[copy]` of a staging service: how `idunn ladder copy` scrubs production's data. */
const copy = previews
  .pick({ scrub: true, neutralise: true, container: true })
  .extend({ uploads: z.boolean().default(true) });

export type PreviewSettings = z.infer<typeof previews>;

export const previewShape = {
  previews: previews.optional(),
  /** Idunn writes this into the bindings of a preview and its parts. Such a service runs code that nobody reviewed. */
  preview_of: target.optional(),
  /** `idunn ladder add` writes this: the service or part of production that this one is the staging of. */
  staging_of: target.optional(),
  /** The name of the environment that a staging promotes to. Without it, that is production. */
  promotes_to: target.optional(),
  /** It cannot be `false`, because no staging may lower the guard that another has raised. */
  guard_production: z.boolean().optional(),
  copy: copy.optional(),
} as const;
