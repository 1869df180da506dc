// Derives the settings of the region's components on this machine.

import type { BucketAccess } from '@idunn/config';
import type { BucketSettings } from '@idunn/replication/s3';
import type { DaemonContext } from '../../core/context.ts';

/** How long copiers that are stopped permanently may take to upload their remaining data. */
export const LAST_COPY_MS = 20_000;

type OnMachine = { readonly machine: Pick<DaemonContext['machine'], 'account'> };

/** AWS's standard environment variable overrides the address of the EC2 metadata service. */
export function metadataOf({ machine }: OnMachine): { readonly metadataUrl?: string } {
  const metadataUrl = machine.account.environment['AWS_EC2_METADATA_SERVICE_ENDPOINT'];
  return metadataUrl === undefined ? {} : { metadataUrl };
}

export function bucketSettings(context: OnMachine, { bucket, credentials, caFile }: BucketAccess): BucketSettings {
  return { url: bucket, credentials, ...(caFile === undefined ? {} : { caFile }), ...metadataOf(context) };
}
