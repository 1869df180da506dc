// Lists, shows and revokes builds across all members of a region.

import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { keptManifest } from '@idunn/replication/packages';
import type { BuildStatusApi, BuildStatusChange, ListedBuild, ShownBuild } from '../../../access/api/build-status.ts';
import { askOthers, type RegionAsker, whyUnasked, whyUnsynced } from './confirm.ts';
import { answerOf, type BuildSurvey, combineStatuses, membersBehind } from './survey.ts';

/**
 * This machine's part of a command that another member coordinates. It calls `whyUnsynced` to synchronize with the
 * bucket, so that its answer reflects what the bucket holds now.
 */
export const memberStatusApi = (asking: RegionAsker, here: BuildStatusApi): BuildStatusApi => ({
  list: () => here.list().then((list) => ({ ...list, builds: list.builds.map((status) => forCaller(asking, status)) })),
  async show(build, waitMs) {
    await whyUnsynced(asking);
    const shown = await here.show(build, waitMs);
    // Synchronize again after a wait, because a replacement may have ended in a revocation meanwhile.
    if (waitMs > 0) await whyUnsynced(asking);
    return shown.ok ? ok(forCaller(asking, shown.value)) : shown;
  },
  async change(...args) {
    const changed = await here.change(...args);
    await whyUnsynced(asking);
    return changed;
  },
});

/** Lets `follow` act on a change, or on one from the bucket, before this machine answers for it (I13). */
export function afterChanges(here: BuildStatusApi, follow: () => Promise<void>): BuildStatusApi {
  const followed = (answer: Outcome<ShownBuild>): Promise<Outcome<ShownBuild>> => follow().then(() => answer);
  return {
    list: () => here.list(),
    show: (...request) => here.show(...request).then(followed),
    change: (...request) => here.change(...request).then(followed),
  };
}

/**
 * The coordinator recognizes a tenant's services by name. Another owner's service may have the same name here, so a
 * tenant's answer calls it `SERVICE@MEMBER`.
 */
function forCaller<L extends ListedBuild>({ context, settings, by }: RegionAsker, status: L): L {
  if (by.tenant === 'local') return status;
  const { bindings } = context.fleet.last.fleet;
  const nameOf = (target: string): string =>
    bindings.get(target)?.binding.tenant === by.tenant ? target : `${target}@${settings.machine}`;
  return {
    ...status,
    sealedFor: status.sealedFor === null ? null : nameOf(status.sealedFor),
    uses: status.uses.map((use) => ({ ...use, target: nameOf(use.target) })),
    unseen: status.unseen.map((wait) => ({ ...wait, target: nameOf(wait.target) })),
  };
}

/**
 * Implements `idunn release` for a whole region. A change spreads through the bucket, and calls to the members confirm
 * that it has arrived.
 */
export class RegionStatusApi implements BuildStatusApi {
  readonly #asking: RegionAsker;
  readonly #here: BuildStatusApi;
  readonly #self: string;

  constructor(asking: RegionAsker, here: BuildStatusApi) {
    this.#asking = asking;
    this.#here = here;
    this.#self = asking.settings.machine;
  }

  async list(): ReturnType<BuildStatusApi['list']> {
    const { peers, by } = this.#asking;
    const local = await this.#here.list();
    const others = await askOthers(this.#asking, (member) => peers.call(member, 'listLives', { by }));
    const all = [{ member: this.#self, answer: ok(local) }, ...others].flatMap(({ member, answer }) =>
      answer.ok ? answer.value.builds.map((status) => ({ member, status })) : [],
    );
    const builds = [...Map.groupBy(all, ({ status }) => status.build).values()]
      .flatMap(([first, ...more]) => (first === undefined ? [] : combineStatuses(first, ...more)))
      .sort((a, b) => b.since.localeCompare(a.since));
    return { ...local, builds, unanswered: others.flatMap(({ answer }) => (answer.ok ? [] : answer.refusal.reason)) };
  }

  async show(build: string, waitMs: number, areAllTold = false): Promise<Outcome<ShownBuild>> {
    const first = await this.#survey(build, waitMs);
    // Ask once more if a member is behind. It may have answered just before another member sent the revocation.
    const isEarly = !areAllTold && first.ok && membersBehind(first.value).length > 0;
    const survey = isEarly ? await this.#survey(build, 0) : first;
    return survey.ok ? ok(answerOf(survey.value)) : survey;
  }

  async change(named: string, request: BuildStatusChange, waitMs: number): Promise<Outcome<ShownBuild>> {
    // With `--stop`, revoke on this machine first, without waiting for the bucket or another member.
    const urgent =
      request.verb === 'revoke' && request.inUse === 'stop' ? await this.#changeOn(this.#self, named, request) : null;
    const changed = urgent === null || isUnknown(urgent) ? await this.#changeWhereUsed(named, request) : urgent;
    if (!changed.ok) return changed;

    const { build, state } = changed.value;
    const isRevoked = request.verb === 'revoke' && state === 'revoked';
    if (isRevoked) {
      // Tell the members directly too, because the bucket may be down.
      const stop = { verb: 'revoke', reason: request.reason, inUse: 'stop' } as const;
      await askOthers(this.#asking, (member) => this.#changeOn(member, build, stop));
    }

    const shown = await this.show(build, waitMs, isRevoked);
    if (shown.ok && request.verb === 'admit' && shown.value.state !== 'admitted') {
      const remedy = 'Run idunn status to see which machine cannot reach the bucket, then repeat the command.';
      return refused(
        refusal('restrictions-unshared', `The build is still ${shown.value.state} on another machine.`, { remedy }),
      );
    }
    return shown.ok ? ok({ ...shown.value, changed: changed.value.changed ?? false }) : shown;
  }

  /**
   * Sends a revocation to the members that serve the build, because only they can replace it or say why it needs
   * `--stop`. Any other change goes to the first member that knows the build.
   */
  async #changeWhereUsed(named: string, request: BuildStatusChange): Promise<Outcome<ShownBuild>> {
    const survey = await this.#survey(named, 0);
    if (!survey.ok) return survey;
    const why = await this.#whyBlind(request, survey.value);
    if (why !== null) return refused(why);

    const [first] = survey.value.known;
    const { build, generation, stateVersion } = first.status;
    const { expect, ...unchecked } = request;
    const serving = survey.value.known.filter(({ status }) => status.uses.some(({ role }) => role === 'serves'));
    const [lead = first, ...more] = request.verb === 'revoke' ? serving : [];
    // Each member counts its own generations, and `expect` refers to those of the first. If the change goes to another
    // member, check `expect` here.
    if (lead !== first && expect && (expect.generation !== generation || expect.stateVersion !== stateVersion)) {
      const reason = `The generation is ${generation}, at state version ${stateVersion}. Nothing was done.`;
      return refused(refusal('state-changed', reason));
    }
    let changed = await this.#changeOn(lead.member, build, lead === first ? request : unchecked);
    for (const { member } of more) if (changed.ok) changed = await this.#changeOn(member, build, unchecked);
    return changed;
  }

  /**
   * Refuses a change that would rest on missing knowledge (I10). An `admit` could lift a restriction that this machine
   * has not read from the bucket. A `revoke` could stop a service whose member has not answered.
   */
  async #whyBlind(request: BuildStatusChange, { known, silent, unsynced }: BuildSurvey): Promise<Refusal | null> {
    if (request.verb === 'admit' && unsynced !== null)
      return refusal('bucket-unreachable', `${unsynced} Nothing was changed.`);
    const { build, state } = known[0].status;
    if (request.verb !== 'revoke' || request.inUse === 'stop' || state === 'revoked') return null;

    const { context, region } = this.#asking;
    for (const { service, home, settled, wanted, release } of region.claims()) {
      const isSeen = settled && known.some(({ member }) => member === home?.member);
      if (isSeen || wanted === 'down' || wanted === 'removed') continue;
      if ((await keptManifest(context.directories.state, service, release))?.build !== build) continue;
      const because = silent.find(({ member }) => member === home?.member)?.reason ?? 'It is between two machines.';
      const remedy = 'Run this on its machine, or use --stop: the route then answers 503 until another build is live.';
      return refusal('release-in-use', `${service} serves this build. ${because} Nothing was changed.`, { remedy });
    }
    return null;
  }

  #changeOn(member: string, build: string, request: BuildStatusChange): Promise<Outcome<ShownBuild>> {
    if (member === this.#self) return this.#here.change(build, { ...request, renews: true }, 0);
    const { peers, by } = this.#asking;
    const { verb, ...body } = request;
    return peers.call(member, `${verb}Build`, {
      by,
      of: build,
      body: verb === 'revoke' ? { ...body, waitMs: 0 } : body,
    });
  }

  async #survey(named: string, waitMs: number): Promise<Outcome<BuildSurvey>> {
    const { peers, by } = this.#asking;
    const unsynced = (await whyUnsynced(this.#asking))?.reason ?? null;
    const [local, others] = await Promise.all([
      this.#here.show(named, waitMs),
      askOthers(this.#asking, (member) => peers.call(member, 'getLife', { by, of: named, query: { waitMs } }), waitMs),
    ]);

    const all = [{ member: this.#self, answer: local }, ...others];
    const [first, ...more] = all.flatMap(({ member, answer }) => (answer.ok ? { member, status: answer.value } : []));
    const unaware = all.filter(({ answer }) => isUnknown(answer)).map(({ member }) => member);
    const silent = all.flatMap(({ member, answer }) =>
      answer.ok || isUnknown(answer) ? [] : { member, reason: whyUnasked(answer.refusal) },
    );
    if (first === undefined) {
      const reasons = [local.ok ? [] : local.refusal, silent].flat().map(({ reason }) => reason);
      return refused(refusal('release-unknown', reasons.join(' ')));
    }
    if (more.some(({ status }) => status.build !== first.status.build))
      return refused(refusal('release-unknown', `${named} fits several builds.`));
    return ok({ known: [first, ...more], unaware, silent, unsynced });
  }
}

const isUnknown = (answer: Outcome<unknown>): boolean => !answer.ok && answer.refusal.code === 'release-unknown';
