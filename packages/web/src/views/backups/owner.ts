import type { TargetStatus } from '@idunn/client';
import { useTarget } from '../../live/index.ts';
import { PRODUCTS } from '../servers/add-server.ts';

/** The service whose backups hold this one's data; `null` if the person may not see it. Redis has files of its own. */
export function useBackupOwner({ target, server }: TargetStatus): TargetStatus | null {
  const isDumped = server !== undefined && Boolean(PRODUCTS[server.kind]?.store);
  return useTarget((isDumped ? server.backedUpWith : null) ?? target);
}
