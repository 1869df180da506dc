import { createPublicKey, type KeyObject, verify } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { decodeJson, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { EC2_METADATA_URL, openMetadata } from '../s3/instance-role.ts';
import { EC2_KEYS } from './ec2-keys.ts';
import { machineIdentity } from './identity.ts';

const ENABLE_METADATA = 'Enable the instance metadata service, or use driver = "program" in [region.end].';
const NAME_CERTIFICATE =
  "Save AWS's RSA certificate for that region, and name it in the daemon's IDUNN_EC2_CERTIFICATE.";

const instanceSchema = z.object({
  accountId: z.string().regex(/^\d{12}$/),
  region: z.string().regex(/^[a-z]{2}(?:-[a-z]+)+-\d+$/),
  instanceId: z.string().regex(/^i-[0-9a-f]{8,32}$/),
});
export type Ec2Instance = z.infer<typeof instanceSchema>;

export interface Ec2IdentityOptions {
  /** EC2's metadata service, unless another is named. */
  readonly metadataUrl?: string;
  /** The keys that sign identity documents; AWS's, unless others are named. */
  readonly keys?: typeof EC2_KEYS;
  /** AWS's RSA certificate as PEM, for an AWS region that has no pinned key. */
  readonly certificateFile?: string | undefined;
}

/** The instance that an identity names. */
export function instanceOf(identity: string): Ec2Instance | null {
  const [, accountId, region, instanceId] = /(?:^| )aws-ec2:(\S+):(\S+):(\S+)/.exec(identity) ?? [];
  return instanceSchema.safeParse({ accountId, region, instanceId }).data ?? null;
}

/**
 * This machine's account, region and instance, from its identity document, which AWS must have signed. Appends the
 * hardware ids, so that a member is still recognized if `aws-ec2` is enabled or disabled after it joined.
 */
export async function ec2Identity(options: Ec2IdentityOptions = {}): Promise<Outcome<string>> {
  const { metadataUrl = EC2_METADATA_URL, keys = EC2_KEYS, certificateFile } = options;
  const unusable = (because: string, remedy = ENABLE_METADATA): Outcome<never> =>
    refused(refusal('identity-unreadable', `The EC2 identity document of this machine ${because}.`, { remedy }));
  let document: string;
  let signature: string;
  try {
    const read = await openMetadata(metadataUrl);
    document = await read('dynamic/instance-identity/document');
    signature = await read('dynamic/instance-identity/signature');
  } catch (error) {
    return unusable(`cannot be read: ${messageOf(error)}`);
  }
  const json = decodeJson(document);
  const instance = 'value' in json ? instanceSchema.safeParse(json.value).data : undefined;
  if (instance === undefined) return unusable('names no instance');
  const pinned = keys.find(({ regions }) => regions.split(' ').includes(instance.region));
  const key = pinned
    ? createPublicKey({ key: Buffer.from(pinned.key, 'base64'), format: 'der', type: 'pkcs1' })
    : await keyIn(certificateFile);
  if (key === null) return unusable(`is of ${instance.region}, whose key this version does not have`, NAME_CERTIFICATE);
  if (!verify('sha256', Buffer.from(document), key, Buffer.from(signature, 'base64'))) {
    return unusable('is not signed by AWS');
  }
  const hardware = await machineIdentity();
  const id = `aws-ec2:${instance.accountId}:${instance.region}:${instance.instanceId}`;
  return ok(hardware.ok ? `${id} ${hardware.value}` : id);
}

async function keyIn(file: string | undefined): Promise<KeyObject | null> {
  if (file === undefined) return null;
  const key = await readFile(file)
    .then(createPublicKey)
    .catch(() => null);
  return key?.asymmetricKeyType === 'rsa' ? key : null;
}
