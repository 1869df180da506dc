import type { DeepReadonly, Inspect, Inspected } from '@idunn/client';
import { isDigest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiParts } from './deps.ts';
import { targetStatusOf, transactionAnswerOf } from './views.ts';

/**
 * Everything that is known about one id: a target, a transaction, a release digest, an incarnation key, or the first
 * digits that status shows of an incarnation, its activation or its release.
 */
export async function inspect(parts: ApiParts, word: string): Promise<Outcome<DeepReadonly<Inspect>>> {
  const id = await wholeId(parts, word);
  const answer = async (found: DeepReadonly<Inspected>, incarnation: string | null, more = {}) =>
    ok<DeepReadonly<Inspect>>({
      schema: 'idunn.inspect/v1',
      kind: found.kind,
      id,
      value: found.value,
      dossier: found.kind === 'release' ? await parts.dossier({ release: id }) : await dossier(parts, incarnation),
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
  const more = staged?.transaction === id ? { staged } : {};
  return answer({ kind: 'transaction', value: transactionAnswerOf(transaction) }, transaction.incarnation, more);
}

const dossier = (parts: ApiParts, incarnation: string | null) =>
  incarnation === null ? Promise.resolve(null) : parts.dossier({ incarnation });

const unknownSubject = (id: string): Outcome<never> =>
  refused(refusal('subject-unknown', `nothing called ${id} is known here`));

const FIRST_DIGITS = /^(?:sha256:|act-)?([0-9a-f]{8,63})$/;

/** Expands an id prefix to the one incarnation or release that matches. Otherwise returns `word` unchanged. */
async function wholeId(parts: ApiParts, word: string): Promise<string> {
  const digits = FIRST_DIGITS.exec(word)?.[1];
  if (digits === undefined) return word;
  const targets = await parts.engine.targets();
  const begins = (id: string | null): boolean =>
    id
      ?.split(/sha256:|act-/)
      .at(-1)
      ?.startsWith(digits) ?? false;
  const found = new Set(
    targets.flatMap(({ incarnations }) =>
      incarnations.flatMap(({ incarnation, activation, expected }) => [
        ...(begins(incarnation) || begins(activation) ? [incarnation] : []),
        ...(begins(expected.release) ? [expected.release] : []),
      ]),
    ),
  );
  const [only] = found;
  return found.size === 1 && only !== undefined ? only : word;
}
