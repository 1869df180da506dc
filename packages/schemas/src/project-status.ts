import { z } from 'zod';
import { instant } from './common.ts';
import { websiteStatus } from './domains.ts';

export const containerStatus = z.object({
  /** The container's service in the compose file. A scaled service has `SERVICE-1`, `SERVICE-2` and so on. */
  name: z.string(),
  service: z.string(),
  /**
   * `completed` means that the container exited with code 0, `absent` that the service has no container, and `unknown`
   * that Docker does not answer.
   */
  state: z.enum(['created', 'running', 'paused', 'completed', 'exited', 'absent', 'unknown']),
  /** The result of the container's own health check. `null` if it has no check, or is not running. */
  health: z.enum(['starting', 'healthy', 'unhealthy']).nullable(),
  /** What a failing health check printed last. */
  healthOutput: z.exactOptional(z.string()),
  /** The image, as the compose file names it. `null` if the image was built. */
  image: z.string().nullable(),
  imageId: z.string().nullable(),
  /** When the container last started or exited. */
  since: instant.nullable(),
  /** How often the container has restarted since it was created. */
  restarts: z.int(),
  /** How many of its exits followed a signal through Docker, as by `docker stop`. Absent if none did. */
  stops: z.exactOptional(z.int()),
  exitCode: z.int().nullable(),
  /** The container runs to completion in each deployment. Restarts and rollbacks skip it. */
  isOneOff: z.boolean(),
  /** The route sends its requests to this container. */
  isWebsite: z.boolean(),
  /** The container's published ports, apart from the website's. `listen` is `HOST:PORT` on the machine. */
  ports: z.array(z.object({ listen: z.string(), port: z.int(), protocol: z.string() })),
  /** What is wrong with the container, such as `keeps crashing`. `null` if nothing is wrong. */
  trouble: z.string().nullable(),
});

/** A large folder of a project's data, as the last copy saw it. */
export const largeFolder = z.object({
  /** Its name in the compose file. */
  name: z.string(),
  /**
   * How snapshots and local backups hold its files. A `clone` shares only blocks with the live file. A `hard-link` is
   * the live file, so it is no backup of one that is changed in place. Idunn makes those only if no `copy` fits.
   */
  heldAs: z.enum(['hard-link', 'clone', 'copy']),
  /** The number of the folder's files that the snapshot and the backups share with each other. */
  files: z.number(),
  bytes: z.number(),
  /** The first files that were seen changed in place. Since then, they are copied instead of linked. */
  edited: z.array(z.string()),
  /** So many files were changed in place that the folder needs a copy. Only the binding can keep it linked. */
  isOftenEdited: z.boolean(),
});

export const projectStatus = z.object({
  containers: z.array(containerStatus),
  /** The websites of the release that serves, or that served last, beginning with the first. */
  websites: z.exactOptional(z.array(websiteStatus)),
  /** Why Docker could not be asked about the containers. */
  unknownBecause: z.exactOptional(z.string()),
  /** The writable host paths and external volumes that no backup holds. */
  unprotected: z.array(z.string()),
  largeFolders: z.exactOptional(z.array(largeFolder)),
  /** For each PostgreSQL whose indexes may have another sort order than its image, why they are not rebuilt. */
  wrongIndexes: z.exactOptional(z.array(z.string())),
  /** The tags that somebody has given to another image than the live one, each with that image's id. */
  movedTags: z.exactOptional(z.record(z.string(), z.string())),
  /** The images of the compose file that no registry is known to have. Idunn adds them to each backup. */
  imagesInNoRegistry: z.exactOptional(z.array(z.string())),
});

export type ContainerStatus = z.infer<typeof containerStatus>;
export type LargeFolder = z.infer<typeof largeFolder>;
export type ProjectStatus = z.infer<typeof projectStatus>;
