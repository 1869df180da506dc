// Limits how the dashboard sets up off-site backups. The fleet's own backup holds every secret and key, so whoever
// chooses its recovery key can read them all.
import { WHOLE_FLEET } from '@idunn/authority';
import type { Offsite } from '@idunn/client';
import { placeKindOf } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { FastifyRequest } from 'fastify';
import type { OffsiteParts } from '../../access/api/deps.ts';
import { isGuest } from '../../access/api/requester.ts';
import type { ParsedRequest } from '../../access/api/serve.ts';
import type { DaemonContext } from '../../core/context.ts';

/**
 * Why the dashboard offers no form for the bucket. In a region, the app may run on another machine, but the form would
 * set the bucket of the machine that serves the dashboard.
 */
export const whyNoBucketForm = (request: FastifyRequest): string | undefined =>
  isGuest(request) ? 'This app runs on another server. Set up the bucket in that server’s dashboard.' : undefined;

/** Sets up the bucket from the dashboard, which may set only the first recovery key. The history notes who did so. */
export async function initFromPage(
  context: DaemonContext,
  offsite: OffsiteParts,
  { body, by }: Pick<ParsedRequest<'initOffsite'>, 'body' | 'by'>,
): Promise<Outcome<Offsite>> {
  if (placeKindOf(body.bucket.trim()) !== 's3') {
    const remedy = 'The server’s owner can set up SFTP or a folder with `idunn offsite init`.';
    return refused(refusal('role-insufficient', 'The dashboard sets up only S3 buckets.', { remedy }));
  }
  if ((body.recipients ?? body.password) !== undefined && (await context.fleet.read()).fleet.offsite !== undefined) {
    const remedy = 'The server’s owner can change it with `idunn offsite init`.';
    return refused(refusal('role-insufficient', 'The server already has a recovery key, which stays.', { remedy }));
  }
  const [{ recordGrant }, requester] = [await import('../../apps/new-service/add.ts'), await by()];
  const done = await offsite.init(body);
  if (done.ok)
    await recordGrant(context, requester, {
      kind: 'offsite.set',
      subject: WHOLE_FLEET,
      body: { name: done.value.bucket },
    });
  return done;
}
