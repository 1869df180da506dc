import type { DeepReadonly, Inspect, Inspected } from '@idunn/client';
import { isDigest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiParts } from './deps.ts';
import { digitsIn } from './ids.ts';
import { targetStatusOf, transactionAnswerOf } from './views.ts';

/** Describes a target, or whatever an id that Idunn prints refers to. The id may be shortened to its first digits. */
export async function inspect(parts: ApiParts, word: string, seesAll = true): Promise<Outcome<DeepReadonly<Inspect>>> {
  const exact = await inspectExact(parts, word);
  const digits = digitsIn(word);
  // The search by digits covers the whole fleet, so it is only for a caller who may see everything.
  if (exact.ok || digits === undefined || !seesAll) return exact;

  const running = await runningIds(parts, digits);
  const matches = running.length > 0 ? running : ((await parts.subjectsOf?.(digits)) ?? []);
  const [only, other] = new Set(matches);
  if (other === undefined) return only === undefined ? exact : inspectExact(parts, only);
  const remedy = `Give more digits, or inspect one of them, such as ${only} or ${other}.`;
  return refused(refusal('subject-unknown', `${word} fits several ids`, { remedy }));
}

/** Finds the target of a transaction or a release. */
export function ownerIn(parts: Pick<ApiParts, 'engine' | 'release'>): (id: string) => Promise<string | null> {
  return async (id) => {
    const release = isDigest(id) ? await parts.release(id) : null;
    return (release?.ok ? release.value : await parts.engine.transaction(id))?.target ?? null;
  };
}

async function inspectExact(parts: ApiParts, id: string): Promise<Outcome<DeepReadonly<Inspect>>> {
  const answer = async (subject: DeepReadonly<Inspected>, incarnation: string | null, more = {}) =>
    ok<DeepReadonly<Inspect>>({
      schema: 'idunn.inspect/v1',
      kind: subject.kind,
      id,
      value: subject.value,
      dossier: subject.kind === 'release' ? await parts.dossier({ release: id }) : await dossier(parts, incarnation),
      ...more,
    });
  if (isDigest(id)) {
    const release = await parts.release(id);
    if (release.ok) {
      const sitePlan = await parts.sitePlan(release.value.target, id);
      return answer({ kind: 'release', value: release.value }, null, sitePlan === null ? {} : { sitePlan });
    }
    const authorization = await parts.authorization(id);
    return authorization === null ? release : answer({ kind: 'authorization', value: authorization }, null);
  }

  // An id of the form `target@sha256:…` names an incarnation.
  const at = id.indexOf('@sha256:');
  const view = await parts.engine.target(at === -1 ? id : id.slice(0, at));
  if (at !== -1) {
    const incarnation = view?.incarnations.find((one) => one.incarnation === id);
    return incarnation === undefined ? unknownSubject(id) : answer({ kind: 'incarnation', value: incarnation }, id);
  }
  if (view !== null) {
    const value = targetStatusOf(view, [], undefined, parts.machines?.of(view.target));
    return answer({ kind: 'target', value }, view.admitted?.incarnation ?? null);
  }

  const transaction = await parts.engine.transaction(id);
  if (transaction === null) return unknownSubject(id);
  const staged = await parts.engine.rollouts.view(transaction.target);
  const more = { id: transaction.id, ...(staged?.transaction === transaction.id && { staged }) };
  const value = { ...transactionAnswerOf(transaction), ...parts.deploymentLogs?.reportOf(transaction) };
  return answer({ kind: 'transaction', value }, transaction.incarnation, more);
}

const dossier = (parts: ApiParts, incarnation: string | null) =>
  incarnation === null ? Promise.resolve(null) : parts.dossier({ incarnation });

const unknownSubject = (id: string): Outcome<never> =>
  refused(refusal('subject-unknown', `nothing called ${id} is known here`));

/** The incarnations and releases that `status` shows with these digits. */
async function runningIds(parts: ApiParts, digits: string): Promise<readonly string[]> {
  const hasDigits = (id: string | null | undefined): boolean => digitsIn(id ?? '')?.startsWith(digits) ?? false;
  return (await parts.engine.targets()).flatMap(({ incarnations }) =>
    incarnations.flatMap(({ incarnation, activation, expected, ready }) => [
      ...([incarnation, activation, ready?.receipt].some(hasDigits) ? [incarnation] : []),
      ...(hasDigits(expected.release) ? [expected.release] : []),
    ]),
  );
}
