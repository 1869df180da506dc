import type { ReleaseCommand, ReleaseView } from '@idunn/authority';
import type { BuildLife, DeepReadonly, LifeAnswer } from '@idunn/client';
import { ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { OBSERVER_TARGET } from '../context.ts';
import type { ApiParts } from './parts.ts';
import { visitors, whoAsks } from './requester.ts';
import { type ParsedRequest, serving } from './serve.ts';

/** How long the answer to a revocation waits for the build to be gone, unless the request says otherwise. */
const REVOKE_WAIT_MS = 60_000;

type Sees = (target: string) => boolean;

/** A tenant's socket sees its own targets. Everybody else sees all. */
const sightOf = ({ raw }: FastifyRequest): Sees => visitors.get(raw)?.sees ?? (() => true);
const targetsOf = ({ sealedFor, uses }: ReleaseView): string[] => [sealedFor, ...uses.map(({ target }) => target)];
const hasSourceOf = ({ source: a }: ReleaseView, { source: b }: ReleaseView): boolean =>
  a.tree === b.tree && a.recipe === b.recipe;
const unknownBuild = (named: string): Refusal => refusal('release-unknown', `No build begins with ${named}.`);

export function releaseRoutes(server: FastifyInstance, parts: ApiParts): void {
  async function show(request: FastifyRequest, waitMs: number, build: string) {
    const { releases } = parts.engine;
    const sees = sightOf(request);
    const found = await releases.show(build, waitMs);
    if (!found.ok) return found;
    if (!targetsOf(found.value).some(sees)) return refused(unknownBuild(build));
    // In this order, so that the version is never newer than the record.
    const stateVersion = await parts.engine.stateVersion();
    const all = await releases.list();
    const view = all.find((one) => one.build === found.value.build) ?? found.value;
    const sameSource = all
      .filter((one) => one !== view && one.state !== 'revoked' && hasSourceOf(one, view))
      .flatMap((one) => (one.uses.some(({ target }) => sees(target)) ? one.build : []));
    const uses = view.uses.map((use) => {
      const trust = found.value.uses.find(({ plan }) => plan === use.plan)?.trust;
      return trust === undefined ? use : { ...use, trust };
    });
    const life = lifeOf({ ...view, uses }, sees);
    const answer = { schema: 'idunn.release-life/v1', stateVersion, ...life, sameSource } as const;
    return ok<DeepReadonly<LifeAnswer>>(answer);
  }

  async function change(
    { request, params: { build } }: Pick<ParsedRequest<'getLife'>, 'request' | 'params'>,
    verb: Verb,
    waitMs = 0,
  ) {
    const by = await whoAsks(parts, request);
    const sees = visitors.get(request.raw)?.sees;
    const all = sees === undefined ? [] : await parts.engine.releases.list();
    const whyForbidden = sees && ((view: ReleaseView) => whyNotForTenant(view, all, { build, sees, ...by }));
    const changed = await parts.engine.releases.change({ ...verb, ...by, build, whyForbidden });
    if (!changed.ok) return changed;
    const shown = await show(request, waitMs, changed.value.build);
    return shown.ok ? ok({ ...shown.value, changed: changed.value.changed }) : shown;
  }

  const serve = serving(server, parts);
  serve('listLives', {}, async ({ request }) => {
    const sees = sightOf(request);
    const stateVersion = await parts.engine.stateVersion();
    const builds = (await parts.engine.releases.list())
      .filter((view) => view.sealedFor !== OBSERVER_TARGET && targetsOf(view).some(sees))
      .map((view) => lifeOf(view, sees));
    return ok({ schema: 'idunn.release-list/v1', stateVersion, builds });
  });
  serve('getLife', {}, ({ request, query, params }) => show(request, query.waitMs, params.build));
  serve('revokeBuild', {}, (asked) => {
    const { waitMs = REVOKE_WAIT_MS, ...body } = asked.body;
    return change(asked, { ...body, verb: 'revoke' }, waitMs);
  });
  const bodyIsOptional = { preValidation: async (request: FastifyRequest) => void (request.body ??= {}) };
  serve('retireBuild', bodyIsOptional, (asked) => change(asked, { ...asked.body, verb: 'retire' }));
  serve('admitBuild', {}, (asked) => change(asked, { ...asked.body, verb: 'admit' }));
}

type Verb<C = ReleaseCommand> = C extends unknown ? Omit<C, 'build' | 'actor' | 'tenant'> : never;

/** A tenant may change only builds that no other tenant uses, and never overrules the operator. */
function whyNotForTenant(
  view: ReleaseView,
  all: readonly ReleaseView[],
  { build, sees, tenant }: { readonly build: string; readonly sees: Sees; readonly tenant: string },
): Refusal | null {
  if (!targetsOf(view).some(sees)) return unknownBuild(build);
  // A revocation also blocks other builds of the same source.
  const concerned = [view, ...all.filter((one) => hasSourceOf(one, view))].flatMap(targetsOf);
  const remedy = 'Ask the operator to run this command.';
  if (!concerned.every(sees)) return refusal('operator-only', 'Others use this build or its source too.', { remedy });
  const isOthers = view.state !== 'admitted' && view.tenant !== tenant;
  return isOthers ? refusal('operator-only', `${view.actor} has ${view.state} this build.`, { remedy }) : null;
}

function lifeOf(view: ReleaseView, sees: Sees): DeepReadonly<BuildLife> {
  const { tenant: _, reason = null, sealedFor, uses, unseen, failure, ...open } = view;
  return {
    ...open,
    reason,
    sealedFor: sees(sealedFor) ? sealedFor : null,
    failure: targetsOf(view).every(sees) ? failure : null,
    uses: uses.filter(({ target }) => sees(target)).map(({ plan: _plan, ...use }) => use),
    unseen: unseen.filter(({ target }) => sees(target)),
  };
}
