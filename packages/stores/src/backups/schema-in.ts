import type { StateContract } from '@idunn/config';
import type { BackupManifest } from './manifest.ts';

/**
 * Translates a backup's schema for this state. A schema is by default named after its service, so another service's
 * `shop/1` is this one's `staging/1`.
 */
export function schemaIn({ stateId, schema, accepts }: StateContract, backup: BackupManifest): string {
  const { stateSchema, target } = backup;
  if (backup.stateId === stateId || accepts.includes(stateSchema) || !stateSchema.startsWith(`${target}/`))
    return stateSchema;
  return schema.split('/', 1).join() + stateSchema.slice(target.length);
}
