// Derives the settings of the region's components on this machine.

import { type Outcome, ok } from '@idunn/kernel';
import type { Applicant } from '@idunn/region';
import type { BucketAccess, RegionSettings } from '@idunn/release';
import { ec2Identity, machineIdentity } from '@idunn/replication/machine-end';
import type { BucketSettings } from '@idunn/replication/s3';
import type { DaemonContext } from '../context.ts';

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

export async function applicantOf(context: DaemonContext, settings: RegionSettings): Promise<Outcome<Applicant>> {
  const identity =
    settings.end?.driver === 'aws-ec2' ? await ec2Identity(metadataOf(context)) : await machineIdentity();
  if (!identity.ok) return identity;
  const { machine: name, address } = settings;
  return ok({ name, address, key: context.authority.record.publicKey, identity: identity.value });
}
