// The routes that list, show, revoke and retire builds. A tenant sees only its own.

import type { ReleaseView, Requester } from '@idunn/authority';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { OBSERVER_TARGET } from '../../core/context.ts';
import type { BuildStatusApi, BuildStatusChange, ListedBuild, ShownBuild } from './build-status.ts';
import type { ApiParts } from './deps.ts';
import { forwarded, visitors, whoAsks } from './requester.ts';
import { type ParsedRequest, serving } from './serve.ts';

/** How long the answer to a revocation waits for the build to be gone, unless the request says otherwise. */
const REVOKE_WAIT_MS = 60_000;

type Sees = (target: string) => boolean;
type Build = Pick<ListedBuild, 'build' | 'sealedFor' | 'source'> & {
  readonly uses: readonly { readonly target: string }[];
};

/** The test for which targets the caller may see, as on a tenant's socket. `undefined` means all targets. */
const sightOf = ({ raw }: FastifyRequest): Sees | undefined => visitors.get(raw)?.sees;
const targetsOf = ({ sealedFor, uses }: Build): string[] => [sealedFor ?? [], uses.map(({ target }) => target)].flat();
const hasSourceOf = ({ source: a }: Build, { source: b }: Build): boolean => a.tree === b.tree && a.recipe === b.recipe;
const unknownBuild = (named: string): Refusal => refusal('release-unknown', `No build begins with ${named}.`);
const operatorOnly = (reason: string): Refusal =>
  refusal('operator-only', reason, { remedy: 'Ask the operator to run this command.' });

export function releaseRoutes(server: FastifyInstance, parts: ApiParts): void {
  async function statusApiFor(request: FastifyRequest): Promise<BuildStatusApi> {
    const [by, sees] = [await whoAsks(parts, request), sightOf(request)];
    const here = localStatusApi(parts, by, sees);
    const all = parts.region?.buildStatusApi?.(here, by, forwarded.has(request.raw)) ?? here;
    return sees === undefined ? all : tenantStatusApi(all, sees);
  }
  const change = async (
    { request, params }: Pick<ParsedRequest<'getLife'>, 'request' | 'params'>,
    statusChange: BuildStatusChange,
    waitMs = 0,
  ) => (await statusApiFor(request)).change(params.build, statusChange, waitMs);

  const serve = serving(server, parts);
  serve('listLives', {}, async ({ request }) => ok(await (await statusApiFor(request)).list()));
  serve('getLife', {}, async ({ request, query, params }) =>
    (await statusApiFor(request)).show(params.build, query.waitMs),
  );
  serve('revokeBuild', {}, (call) => {
    const { waitMs = REVOKE_WAIT_MS, ...body } = call.body;
    return change(call, { ...body, verb: 'revoke' }, waitMs);
  });
  const bodyIsOptional = { preValidation: async (request: FastifyRequest) => void (request.body ??= {}) };
  serve('retireBuild', bodyIsOptional, (call) => change(call, { ...call.body, verb: 'retire' }));
  serve('admitBuild', {}, (call) => change(call, { ...call.body, verb: 'admit' }));
}

/** Lists, shows and changes the builds of this daemon, without those of the region's other members. */
function localStatusApi({ engine }: ApiParts, by: Requester, sees: Sees | undefined): BuildStatusApi {
  const { releases } = engine;
  const show: BuildStatusApi['show'] = async (build, waitMs) => {
    const lookup = await releases.show(build, waitMs);
    if (!lookup.ok) return lookup;

    // Read the version first, so that it is never newer than the record.
    const stateVersion = await engine.stateVersion();
    const all = await releases.list();
    const view = all.find((one) => one.build === lookup.value.build) ?? lookup.value;
    const sameSource = all
      .filter((one) => one !== view && one.state !== 'revoked' && hasSourceOf(one, view) && one.uses.length > 0)
      .map((one) => one.build);
    const uses = view.uses.map((use) => {
      const trust = lookup.value.uses.find(({ plan }) => plan === use.plan)?.trust;
      return trust === undefined ? use : { ...use, trust };
    });
    return ok({ schema: 'idunn.release-life/v1', stateVersion, ...statusOf({ ...view, uses }), sameSource });
  };
  return {
    show,
    async list() {
      const stateVersion = await engine.stateVersion();
      const builds = (await releases.list()).filter((view) => view.sealedFor !== OBSERVER_TARGET).map(statusOf);
      return { schema: 'idunn.release-list/v1', stateVersion, builds };
    },
    async change(build, request, waitMs) {
      // A tenant may not change a build that someone else revoked or retired, not even through another member.
      const whyForbidden = (view: ReleaseView): Refusal | null =>
        by.tenant !== 'local' && view.state !== 'admitted' && view.tenant !== by.tenant
          ? operatorOnly(`${view.actor} has ${view.state} this build.`)
          : whyShared([view], sees);
      const changed = await releases.change({ ...request, ...by, build, whyForbidden });
      if (!changed.ok) return changed;
      const shown = await show(changed.value.build, waitMs);
      return shown.ok ? ok({ ...shown.value, changed: changed.value.changed }) : shown;
    },
  };
}

/** Refuses if one of the builds belongs to a target that the caller may not see. */
const whyShared = (builds: readonly Build[], sees: Sees | undefined): Refusal | null =>
  sees === undefined || builds.flatMap(targetsOf).every(sees)
    ? null
    : operatorOnly('Others use this build or its source too.');

/** A tenant sees only its own builds, and may change only those that no other tenant uses. */
function tenantStatusApi(all: BuildStatusApi, sees: Sees): BuildStatusApi {
  const isVisible = (status: ListedBuild): boolean => targetsOf(status).some(sees);
  const visiblePart = <L extends ListedBuild>(status: L): L => ({
    ...status,
    sealedFor: status.sealedFor !== null && sees(status.sealedFor) ? status.sealedFor : null,
    failure: targetsOf(status).every(sees) ? status.failure : null,
    uses: status.uses.filter(({ target }) => sees(target)),
    unseen: status.unseen.filter(({ target }) => sees(target)),
  });
  async function answer(named: string, shown: Outcome<ShownBuild>): Promise<Outcome<ShownBuild>> {
    if (!shown.ok) return shown;
    if (!isVisible(shown.value)) return refused(unknownBuild(named));
    const others = shown.value.sameSource.length === 0 ? [] : (await all.list()).builds;
    const mine = others.filter(({ uses }) => uses.some(({ target }) => sees(target))).map(({ build }) => build);
    return ok({ ...visiblePart(shown.value), sameSource: shown.value.sameSource.filter((one) => mine.includes(one)) });
  }
  return {
    list: () => all.list().then((list) => ({ ...list, builds: list.builds.filter(isVisible).map(visiblePart) })),
    show: async (build, waitMs) => answer(build, await all.show(build, waitMs)),
    async change(named, request, waitMs) {
      const [lookup, { builds }] = await Promise.all([all.show(named, 0), all.list()]);
      if (!lookup.ok) return lookup;
      if (!isVisible(lookup.value)) return refused(unknownBuild(named));
      // A revocation also blocks other builds of the same source.
      const why = whyShared([lookup.value, ...builds.filter((one) => hasSourceOf(one, lookup.value))], sees);
      return why === null ? answer(named, await all.change(lookup.value.build, request, waitMs)) : refused(why);
    },
  };
}

function statusOf({ tenant: _tenant, reason, uses, ...publicFields }: ReleaseView): ListedBuild {
  return { ...publicFields, reason: reason ?? null, uses: uses.map(({ plan: _plan, ...use }) => use) };
}
