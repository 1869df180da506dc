import { z } from 'zod';

/** An absolute path on the service's machine, or the id of one of its own backups, which is the file's name. */
export const backupFile = z
  .string()
  .max(4_096)
  .refine((text) => /^\/|^[a-z0-9-]+_[^/]+$/.test(text), 'an absolute path, or the name of a listed backup');

/** A volume, folder or file in a backup, by the name that the compose file or the recipe gives it. */
export const pathInBackup = z.string().min(1).max(3_000);
