import { join } from 'node:path';
import { cataloguesOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused, type Turns } from '@idunn/kernel';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { isSession } from '../../access/api/requester.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { whyReachesMachine } from '../project-binding/machine-grants.ts';
import type { Catalogues } from './catalogues.ts';
import type { TemplateDeps } from './update.ts';

const WITH_TEXT_LIMIT_BYTES = 1_048_576;

/** Returns the files of a new service from an app's template. */
export type FilesOfApp = (app: string) => Promise<Outcome<{ path: string; text: string }[]>>;

/** Serves the calls about catalogues. `turns` orders an update among the other edits of a project. */
export function catalogueRoutes(
  server: FastifyInstance,
  parts: ApiParts,
  knows: KnowsTarget,
  turns: Turns,
): FilesOfApp {
  const stopping = new AbortController();
  server.addHook('preClose', async () => stopping.abort());
  let catalogues: Catalogues | undefined;

  async function withDeps<T>(work: (deps: TemplateDeps) => Promise<Outcome<T>>): Promise<Outcome<T>> {
    if (parts.drafting === undefined)
      return refused(refusal('feature-not-yet-supported', 'This daemon has no catalogues.'));
    const { context, drivers } = parts.drafting;
    const loaded = await import('./catalogues.ts');
    catalogues ??= new loaded.Catalogues({
      source: drivers.source,
      async settings() {
        await context.fleet.read();
        return cataloguesOf(context.fleet.last.fleet.catalogues);
      },
      directory: join(context.directories.cache, 'catalogues'),
      clock: context.machine.clock,
      stopped: stopping.signal,
    });
    return work({ context, drivers, catalogues });
  }

  /** A session gets neither the code nor the login of a service that has grants on the machine (I11). */
  async function whyNotInPage(request: FastifyRequest, target: string, verb: string) {
    const why =
      isSession(request) && (await whyReachesMachine(parts.domains, target, `Run idunn catalogue ${verb} ${target}`));
    return why ? refused(why) : null;
  }

  const serve = serving(server, parts);
  serve('listApps', {}, ({ query }) => withDeps(async (deps) => ok(await deps.catalogues.list(query))));
  serve('refreshApps', {}, () => withDeps(async (deps) => ok(await deps.catalogues.refresh())));
  serve('changeCatalogue', {}, async ({ body, by }) => {
    const { changeCatalogue } = await import('./change-source.ts');
    return withDeps(async (deps) => {
      const changed = await turns.take('catalogues', async () => changeCatalogue(deps, body, await by()));
      return changed.ok ? ok(await deps.catalogues.list()) : changed;
    });
  });
  serve('getAppLogo', {}, ({ query }) =>
    withDeps(async (deps) => {
      const logo = await deps.catalogues.logo(query.app);
      return logo.ok ? ok({ schema: 'idunn.app-logo/v1', dataUrl: logo.value } as const) : logo;
    }),
  );
  serve('getTemplate', { knows }, ({ params, signal }) =>
    withDeps(async (deps) => (await import('./update.ts')).describeTemplate(deps, params.target, signal)),
  );
  serve(
    'updateTemplate',
    { knows, bodyLimit: WITH_TEXT_LIMIT_BYTES },
    async ({ params, body, by, signal, request }) => {
      const { updateTemplate } = await import('./update.ts');
      const update = async (deps: TemplateDeps) =>
        (await whyNotInPage(request, params.target, 'update')) ??
        updateTemplate(deps, params.target, body, await by(), signal);
      return turns.take('bindings', () => withDeps(update));
    },
  );
  serve('revealLogin', { knows }, async ({ params, by, signal, request }) => {
    const { revealLogin } = await import('./login.ts');
    return (
      (await whyNotInPage(request, params.target, 'login')) ??
      withDeps(async (deps) => revealLogin(deps, params.target, await by(), signal))
    );
  });

  return (app) =>
    withDeps(async (deps) => {
      const found = await deps.catalogues.find(app);
      return found.ok ? (await import('./origin-file.ts')).filesOfTemplate(found.value) : found;
    });
}
