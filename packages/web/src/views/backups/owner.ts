import type { TargetStatus } from '@idunn/client';
import { useTarget } from '../../live/index.ts';
import { PRODUCTS } from '../servers/add-server.ts';

/**
 * The service whose backups contain this service's data, or `null` if the user may not see it. An SQL server's data is
 * in its app's backups, but Redis has backups of its own.
 */
export function useBackupOwner({ target, server }: TargetStatus): TargetStatus | null {
  const isDumped = server !== undefined && Boolean(PRODUCTS[server.kind]?.store);
  return useTarget((isDumped ? server.backedUpWith : null) ?? target);
}
