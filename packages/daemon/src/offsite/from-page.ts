// The fleet's own backup holds every secret and key. Whoever chooses its recovery key can read them all.
import { WHOLE_FLEET } from '@idunn/authority';
import type { Offsite } from '@idunn/client';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { FastifyRequest } from 'fastify';
import type { OffsiteParts } from '../api/deps.ts';
import { isGuest, isInvited } from '../api/requester.ts';
import type { ParsedRequest } from '../api/serve.ts';
import type { DaemonContext } from '../context.ts';

/** Why this session of the page cannot set up the bucket. */
export function whyNoBucketForm(request: FastifyRequest): string | undefined {
  if (isGuest(request)) return 'This app runs on another server. Set up the bucket in that server’s dashboard.';
  if (!isInvited(request)) return undefined;
  return 'The backups hold all keys of the server. To set up their bucket, log in with `idunn open`.';
}

/** A session sets only the first recovery key. The history notes who chose the bucket. */
export async function initFromPage(
  context: DaemonContext,
  offsite: OffsiteParts,
  { body, request, by }: Pick<ParsedRequest<'initOffsite'>, 'body' | 'request' | 'by'>,
): Promise<Outcome<Offsite>> {
  const replacesKey = body.recipients !== undefined && (await context.fleet.read()).fleet.offsite !== undefined;
  const reason = replacesKey ? 'The server already has a recovery key, which stays.' : whyNoBucketForm(request);
  const remedy = 'The server’s owner can change the bucket and the key with `idunn offsite init`.';
  if (reason !== undefined) return refused(refusal('role-insufficient', reason, { remedy }));
  const [{ recordGrant }, requester] = [await import('../new-service/add.ts'), await by()];
  const done = await offsite.init(body);
  if (done.ok)
    await recordGrant(context, requester, {
      kind: 'offsite.set',
      subject: WHOLE_FLEET,
      body: { name: done.value.bucket },
    });
  return done;
}
