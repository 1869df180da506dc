import type { ListedLife, ShownLife } from '../../../access/api/lives.ts';

export interface MemberLife<L = ShownLife> {
  readonly member: string;
  readonly life: L;
}

/** What the members of a region say of one build. */
export interface BuildSurvey {
  /** The members that know the build. This machine comes first, if it does. */
  readonly known: readonly [MemberLife, ...MemberLife[]];
  /** The members that answered that they do not know it. */
  readonly unaware: readonly string[];
  readonly silent: readonly { readonly member: string; readonly reason: string }[];
  /** Why the bucket may lack this machine's record. */
  readonly unsynced: string | null;
}

const rankOf = ({ state }: ListedLife): number => ['admitted', 'retired', 'revoked'].indexOf(state);

/** The strictest state of a build, with its uses on all members. The generation is that of the first member. */
export function combineLives<L extends ListedLife>(first: MemberLife<L>, ...others: readonly MemberLife<L>[]): L {
  const all = [first, ...others];
  const { state, actor, reason, since } = all.reduce((a, b) => (rankOf(b.life) > rankOf(a.life) ? b : a)).life;
  return {
    ...first.life,
    state,
    actor,
    reason,
    since,
    replacing: all.some(({ life }) => life.replacing),
    failure: all.find(({ life }) => life.failure !== null)?.life.failure ?? null,
    uses: all.flatMap(({ member, life }) => life.uses.map((use) => ({ ...use, member }))),
    unseen: all.flatMap(({ member, life }) => life.unseen.map((wait) => ({ ...wait, member }))),
  };
}

/** The members that answered, and lack a revocation that another one has. */
export function membersBehind({ known, unaware }: BuildSurvey): readonly string[] {
  if (!known.some(({ life }) => life.state === 'revoked')) return [];
  return [
    ...unaware,
    ...known.flatMap(({ member, life }) => (life.state === 'revoked' || life.replacing ? [] : member)),
  ];
}

/** The answer for a revoked build names every member that has not confirmed the revocation, and the bucket (I13). */
export function answerOf(survey: BuildSurvey): ShownLife {
  const { known, silent, unsynced } = survey;
  const life = { ...combineLives(...known), sameSource: [...new Set(known.flatMap((one) => one.life.sameSource))] };
  if (life.state !== 'revoked')
    return silent.length === 0 ? life : { ...life, unanswered: silent.map(({ reason }) => reason) };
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
  const targets = [...new Set([life.sealedFor ?? [], life.uses.map(({ target }) => target)].flat())];
  const unconfirmed = targets.flatMap((target) => waits.map((wait) => ({ target, ...wait, silent: true as const })));
  return { ...life, unseen: [...life.unseen, ...unconfirmed] };
}
