import { API_HEADER, API_VERSION, type DeepReadonly, type PackageEvent } from '@idunn/client';
import { refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import { problemOf } from '../../access/api/answer.ts';
import type { ApiParts } from '../../access/api/deps.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';

const AT_ONCE = 4;
const LIMIT_MS = 6 * 3_600_000;
const PROGRESS_EVERY_MS = 250;
/** The body must have room for signatures and an SBOM, in base64. */
const BODY_LIMIT_BYTES = 12 * 1_048_576;

/** `POST /v1/packages` answers with its progress, and works only while that answer is open. */
export function packagesRoute(
  server: FastifyInstance,
  parts: Pick<ApiParts, 'requester' | 'transferPackage' | 'clock' | 'timers'>,
  knows: KnowsTarget,
): void {
  const { transferPackage, clock, timers } = parts;
  const underWay = new Set<AbortController>();
  server.addHook('preClose', async () => {
    for (const work of underWay) work.abort();
  });
  const serve = serving(server, parts);
  serve('transferPackage', { knows, bodyLimit: BODY_LIMIT_BYTES }, async ({ body, signal, request, reply }) => {
    const work = new AbortController();
    signal.addEventListener('abort', () => work.abort());
    if (signal.aborted) work.abort();
    if (underWay.size >= AT_ONCE) {
      const remedy = 'Repeat the command when one of them has ended.';
      return refused(refusal('queue-full', `${AT_ONCE} packages are under way.`, { remedy }));
    }
    underWay.add(work);
    const stopLimit = timers.after(LIMIT_MS, () => work.abort());
    reply.hijack();
    reply.raw.writeHead(200, { 'content-type': 'application/x-ndjson', [API_HEADER]: String(API_VERSION) });
    const tell = (event: DeepReadonly<PackageEvent>): void => void reply.raw.write(`${JSON.stringify(event)}\n`);
    let toldMs = Number.NEGATIVE_INFINITY;
    const done = await transferPackage(body, work.signal, ({ doneBytes, totalBytes }) => {
      if (clock.monotonicMs() - toldMs < PROGRESS_EVERY_MS || reply.raw.writableNeedDrain) return;
      toldMs = clock.monotonicMs();
      tell({ schema: 'idunn.package-progress/v1', doneBytes, totalBytes });
    }).catch((fault: unknown) => {
      if (!work.signal.aborted) request.log.error({ err: fault }, 'a package hit an internal error');
      return refused(refusal(work.signal.aborted ? 'work-aborted' : 'daemon-failed', String(fault)));
    });
    stopLimit();
    underWay.delete(work);
    tell(done.ok ? done.value : problemOf(done.refusal));
    reply.raw.end();
    return null;
  });
}
