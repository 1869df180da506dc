import type { ListedBuild, ShownBuild } from '../../../access/api/build-status.ts';

export interface MemberBuildStatus<L = ShownBuild> {
  readonly member: string;
  readonly status: L;
}

/** What the members of a region say of one build. */
export interface BuildSurvey {
  /** The members that know the build. This machine comes first, if it does. */
  readonly known: readonly [MemberBuildStatus, ...MemberBuildStatus[]];
  /** The members that answered that they do not know it. */
  readonly unaware: readonly string[];
  readonly silent: readonly { readonly member: string; readonly reason: string }[];
  /** Why the bucket may lack this machine's record. */
  readonly unsynced: string | null;
}

const rankOf = ({ state }: ListedBuild): number => ['admitted', 'retired', 'revoked'].indexOf(state);

/** The strictest state of a build, with its uses on all members. The generation is that of the first member. */
export function combineStatuses<L extends ListedBuild>(
  first: MemberBuildStatus<L>,
  ...others: readonly MemberBuildStatus<L>[]
): L {
  const all = [first, ...others];
  const { state, actor, reason, since } = all.reduce((a, b) => (rankOf(b.status) > rankOf(a.status) ? b : a)).status;
  return {
    ...first.status,
    state,
    actor,
    reason,
    since,
    replacing: all.some(({ status }) => status.replacing),
    failure: all.find(({ status }) => status.failure !== null)?.status.failure ?? null,
    uses: all.flatMap(({ member, status }) => status.uses.map((use) => ({ ...use, member }))),
    unseen: all.flatMap(({ member, status }) => status.unseen.map((wait) => ({ ...wait, member }))),
  };
}

/** The members that answered, and lack a revocation that another one has. */
export function membersBehind({ known, unaware }: BuildSurvey): readonly string[] {
  if (!known.some(({ status }) => status.state === 'revoked')) return [];
  return [
    ...unaware,
    ...known.flatMap(({ member, status }) => (status.state === 'revoked' || status.replacing ? [] : member)),
  ];
}

/** The answer for a revoked build names every member that has not confirmed the revocation, and the bucket (I13). */
export function answerOf(survey: BuildSurvey): ShownBuild {
  const { known, silent, unsynced } = survey;
  const status = {
    ...combineStatuses(...known),
    sameSource: [...new Set(known.flatMap((one) => one.status.sameSource))],
  };
  if (status.state !== 'revoked')
    return silent.length === 0 ? status : { ...status, unanswered: silent.map(({ reason }) => reason) };
  const behind = membersBehind(survey).map((member) => ({
    member,
    reason: 'It has not read the revocation from the bucket.',
  }));
  const waits = [
    ...[...silent, ...behind].map(({ member, reason }) => ({
      member,
      waitsOn: `${member}, where the build may still run. ${reason}`,
    })),
    ...(unsynced === null
      ? []
      : [{ waitsOn: `the bucket, from which a machine that starts later learns of the revocation. ${unsynced}` }]),
  ];
  const targets = [...new Set([status.sealedFor ?? [], status.uses.map(({ target }) => target)].flat())];
  const unconfirmed = targets.flatMap((target) => waits.map((wait) => ({ target, ...wait, silent: true as const })));
  return { ...status, unseen: [...status.unseen, ...unconfirmed] };
}
