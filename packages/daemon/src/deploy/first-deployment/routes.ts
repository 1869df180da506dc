import { refusal, refused, Turns } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { answerWithProgress } from '../../access/api/with-progress.ts';
import type { FirstTrials } from './trial.ts';

const WAITING_LIMIT = 4;
const WITH_VARIABLES_LIMIT_BYTES = 1_048_576;

export function firstDeploymentRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const [serve, turns, closing] = [serving(server, parts), new Turns(), new AbortController()];
  const trials: FirstTrials = new Map();
  let waiting = 0;
  server.addHook('preClose', async () => closing.abort());
  const depsWith = (signal: AbortSignal) =>
    parts.drafting && { ...parts.drafting, parts, signal: AbortSignal.any([signal, closing.signal]) };
  const unable = () => refused(refusal('feature-not-yet-supported', 'This server cannot add services.'));

  serve('getFirstDeployment', { knows }, async ({ params, signal }) => {
    const deps = depsWith(signal);
    return deps === undefined ? unable() : (await import('./progress.ts')).readProgress(deps, params.target);
  });
  serve('correctFirst', { knows, bodyLimit: WITH_VARIABLES_LIMIT_BYTES }, async ({ params, body, by, signal }) => {
    const [deps, { correctFirst }, requester] = [depsWith(signal), await import('./correct.ts'), await by()];
    if (deps === undefined) return unable();
    const done = await turns.take('corrections', () => correctFirst(deps, trials, { ...body, ...params }, requester));
    return done.ok ? (await import('./progress.ts')).readProgress(deps, params.target) : done;
  });
  serve('tryFirst', { knows }, async ({ params: { target }, by, signal, reply }) => {
    const [deps, { tryFirst }, requester] = [depsWith(signal), await import('./trial.ts'), await by()];
    if (deps === undefined) return unable();
    const remedy = 'Try again when one of them has ended.';
    if (waiting >= WAITING_LIMIT) return refused(refusal('queue-full', `${waiting} trials are under way.`, { remedy }));
    waiting += 1;
    return answerWithProgress(reply, (note) => {
      const progress = (step: string, text: string): void => note({ schema: 'idunn.try-progress/v1', step, text });
      return turns.take(`trial ${target}`, () => tryFirst(deps, trials, { target, by: requester, progress }));
    }).finally(() => (waiting -= 1));
  });
}
