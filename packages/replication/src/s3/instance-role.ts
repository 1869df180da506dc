import { decodeJson, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import type { BucketKey } from './credentials.ts';

/** EC2's instance metadata service. */
export const EC2_METADATA_URL = 'http://169.254.169.254';
const DEADLINE_MS = 2_000;
const ROLES = 'meta-data/iam/security-credentials/';

const answerSchema = z.object({ AccessKeyId: z.string(), SecretAccessKey: z.string(), Token: z.string() });

/** Opens an IMDSv2 session, whose reads share one deadline. Opening and reading both throw on failure. */
export async function openMetadata(metadataUrl: string): Promise<(path: string) => Promise<string>> {
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const ask = async (method: string, path: string, headers: Record<string, string>): Promise<string> => {
    const answer = await fetch(new URL(`/latest/${path}`, metadataUrl), { method, headers, signal, redirect: 'error' });
    const text = await answer.text();
    if (answer.ok) return text;
    throw new Error(answer.status === 404 && path === ROLES ? 'it has no role' : `${path} answered ${answer.status}`);
  };
  const token = await ask('PUT', 'api/token', { 'x-aws-ec2-metadata-token-ttl-seconds': '60' });
  return (path) => ask('GET', path, { 'x-aws-ec2-metadata-token': token.trim() });
}

/** The present key of the instance's role. EC2 shows a new one at least five minutes before it expires. */
export async function readInstanceRole(metadataUrl: string): Promise<Outcome<BucketKey>> {
  try {
    const read = await openMetadata(metadataUrl);
    const role = (await read(ROLES)).trim();
    const decoded = decodeJson(await read(`${ROLES}${encodeURIComponent(role)}`));
    const { data } = answerSchema.safeParse('value' in decoded ? decoded.value : null);
    if (data === undefined) throw new Error(`the answer for ${role} holds no key`);
    return ok({ accessKeyId: data.AccessKeyId, secretAccessKey: data.SecretAccessKey, sessionToken: data.Token });
  } catch (error) {
    return refused(
      refusal('bucket-credentials-unusable', `The instance's role gave no key: ${messageOf(error)}.`, {
        remedy: 'Attach a role to this EC2 instance, or name a credentials_file in fleet.toml.',
      }),
    );
  }
}
