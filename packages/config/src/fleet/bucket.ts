import { z } from 'zod';
import { absolutePath } from '../document/fields.ts';

/** How a machine reaches an S3 bucket. */
export interface BucketAccess {
  /** The bucket's URL, which its driver parses. `bucket_region` becomes the URL's `region` parameter. */
  readonly bucket: string;
  readonly credentials: { readonly file: string } | 'instance-role';
  /** A CA file to trust for the store, instead of the public roots and the machine's roots. */
  readonly caFile?: string;
}

/** The fields that `[region]` and `[offsite]` share. */
export const bucketFields = {
  bucket: z
    .string()
    .max(2_048)
    .regex(/^[^\s@#]+$/, 'a URL such as https://s3.example.org/BUCKET, without a password'),
  bucket_region: z
    .string()
    .regex(/^[\w-]{1,64}$/, 'a region of the store, such as eu-central-1')
    .optional(),
  credentials_file: absolutePath.optional(),
  credentials: z.literal('instance-role').optional(),
  ca_file: absolutePath.optional(),
};
type BucketTable = z.infer<z.ZodObject<typeof bucketFields>>;

export const ONE_CREDENTIAL = 'either credentials_file, or credentials = "instance-role"';
export const hasOneCredential = ({ credentials, credentials_file: file }: BucketTable): boolean =>
  (credentials === undefined) !== (file === undefined);

export function bucketAccess(table: BucketTable): BucketAccess {
  const { bucket, bucket_region: region, credentials_file: file, ca_file: caFile } = table;
  return {
    bucket: region === undefined ? bucket : `${bucket.split('?')[0]}?region=${region}`,
    credentials: file === undefined ? 'instance-role' : { file },
    ...(caFile === undefined ? {} : { caFile }),
  };
}
