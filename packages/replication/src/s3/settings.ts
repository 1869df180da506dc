import { type Outcome, ok } from '@idunn/kernel';
import { type BucketKey, readCredentialsFile } from './credentials.ts';
import { EC2_METADATA_URL, readInstanceRole } from './instance-role.ts';

export interface BucketSettings {
  readonly url: string;
  readonly credentials: { readonly file: string } | 'instance-role' | BucketKey;
  /** A PEM file of the authorities that are trusted for the store. */
  readonly caFile?: string;
  /** The metadata service for `instance-role`. Defaults to EC2's. */
  readonly metadataUrl?: string;
}

export async function readKey({ credentials, metadataUrl }: BucketSettings): Promise<Outcome<BucketKey>> {
  if (credentials === 'instance-role') return readInstanceRole(metadataUrl ?? EC2_METADATA_URL);
  return 'file' in credentials ? readCredentialsFile(credentials.file) : ok(credentials);
}
