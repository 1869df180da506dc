import { type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { whereElse } from '../../access/api/region-routes.ts';
import { isInvited, isSession } from '../../access/api/requester.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { catalogueRoutes } from '../catalogue/routes.ts';
import type { ProjectDeps } from './change.ts';
import { whyReachesMachine } from './machine-grants.ts';
import { projectStage } from './stage.ts';

const WITH_TEXTS_LIMIT_BYTES = 1_048_576;

/**
 * These routes write the operator's grants. So no tenant or restricted key may call them, and the page only adds a
 * project, reads and edits a pasted file, and turns daily updates on or off (I11).
 */
export function projectBindingRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const turns = new Turns();
  async function withDeps<T>(work: (deps: ProjectDeps) => Promise<Outcome<T>>): Promise<Outcome<T>> {
    if (parts.drafting !== undefined) return work(parts.drafting);
    return refused(refusal('feature-not-yet-supported', 'This daemon writes no bindings.'));
  }
  /** One edit at a time, because each must see the port that the last one took. */
  const inTurn: typeof withDeps = (work) => turns.take('bindings', () => withDeps(work));

  const filesOfApp = catalogueRoutes(server, parts, knows, turns);
  const serve = serving(server, parts);
  serve('draftProject', {}, async ({ params: { target }, body, by, signal }) => {
    const elsewhere = whereElse(parts, target);
    if (elsewhere !== null) return refused(elsewhere);
    return inTurn(async (deps) => (await import('./draft.ts')).draftProject(deps, target, body, await by(), signal));
  });
  serve('surveyProject', { knows }, ({ params: { target }, body: { ref }, signal }) =>
    withDeps(async ({ context, drivers }) => {
      const reading = await context.fleet.readFor(target);
      if (!reading.ok) return reading;
      const survey = await drivers.hosts.local.release.surveyProject({ target, ...(ref !== null && { ref }) }, signal);
      if (!survey.ok || projectStage(reading.value.fleet.bindings.get(target)) === 'draft') return survey;
      // Leave out `oldProject`, because it holds the old project's secrets. Only the first `up` needs those.
      const { oldProject: _, ...rest } = survey.value;
      return ok(rest);
    }),
  );
  serve(
    'observePorts',
    { knows },
    async ({ params, signal }) =>
      parts.observePorts?.(params.target, signal) ??
      refused(refusal('feature-not-yet-supported', 'This daemon runs no projects.')),
  );
  serve('projectInputs', { knows }, ({ params, body }) =>
    withDeps(async ({ context }) => (await import('./inputs.ts')).projectInputs(context, params.target, body.salt)),
  );
  serve('changeProject', { knows }, async ({ params: { target }, body, by, request }) => {
    const followsTags = typeof body.followTags === 'string';
    // Daily updates would let new images use the service's grants on the machine.
    const remedy = `Run idunn up ${target} --follow-tags 04:00`;
    const why = followsTags && isSession(request) && (await whyReachesMachine(parts.domains, target, remedy));
    if (why) return refused(why);
    const { changeProject } = await import('./change.ts');
    const changed = await inTurn(async (deps) => changeProject(deps, target, body, await by()));
    // The daily check has no timer while no project follows its tags, and no deployment need follow this change.
    if (followsTags) void parts.tags?.look();
    return changed;
  });
  serve('pasteProject', { bodyLimit: WITH_TEXTS_LIMIT_BYTES }, async ({ body, by, signal, request }) => {
    const elsewhere = whereElse(parts, body.target);
    if (elsewhere !== null) return refused(elsewhere);
    const { pasteProject } = await import('./paste.ts');
    // A catalogue's first fetch may be slow, so it must not run under the lock.
    const appFiles = body.app === undefined ? ok(null) : await filesOfApp(body.app);
    if (!appFiles.ok) return appFiles;
    const more = { variables: parts.variables, isInvited: isInvited(request), appFiles: appFiles.value };
    return inTurn(async (deps) => pasteProject({ ...deps, ...more }, body, await by(), signal));
  });
  const stored = () => import('./stored-files.ts');
  serve('readProject', { knows }, ({ params, signal }) =>
    withDeps(async (deps) => (await stored()).readProject(deps, params.target, signal)),
  );
  serve('editProject', { knows, bodyLimit: WITH_TEXTS_LIMIT_BYTES }, ({ params, body, by, signal }) =>
    inTurn(async (deps) => (await stored()).editProject(deps, params.target, body, await by(), signal)),
  );
  serve('discardProject', { knows }, ({ params, by, signal }) =>
    inTurn(async (deps) => (await import('./draft.ts')).discardProject(deps, params.target, await by(), signal)),
  );
}
