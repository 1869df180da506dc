import { canonicalJson } from '@idunn/kernel';
import type { Claim } from '@idunn/region';
import type { ExploredState } from './state.ts';

const ID = /#\d+/g;

/** A value split in two: `shape` numbers its text without the random ids, and `ids` lists those ids. */
interface Part {
  readonly shape: number;
  readonly ids: readonly string[];
}

/** Gives the same key to states that behave alike. It ignores random ids and data that can no longer be read. */
export class StateKeys {
  readonly #parts = new WeakMap<object, Part>();
  readonly #shapes = new Map<string, number>();

  of(state: ExploredState): string {
    const { members, claim, late, budget } = state;
    const words: (number | string | boolean | null)[] = [state.starts, state.safe];
    const ids: string[] = [];
    const add = (value: object | null): void => {
      const part = value === null ? null : this.#partOf(value);
      words.push(part?.shape ?? null);
      // An id enters the key as its number in order of appearance.
      for (const id of part?.ids ?? []) words.push(ids.includes(id) ? ids.indexOf(id) : ids.push(id) - 1);
    };
    for (const value of [claim, late, budget, state.lateUploads]) add(value);
    for (const member of members) {
      const isSynced = member.isSynced || budget.powerCuts === 0;
      words.push(member.boot, member.isOn, isSynced, member.local, member.isRunning, member.copier);
      for (const value of [member.tenure, member.data, member.claim, member.memory]) add(value);
    }

    const knownClaims = [claim, ...members.flatMap((member) => member.claim ?? [])];
    for (const knownClaim of knownClaims)
      words.push(state.moveOf === knownClaim.stamp, state.proven.includes(knownClaim.home?.run ?? ''));
    for (const stamp of readableStamps(knownClaims)) add(state.uploads[stamp] ?? null);
    return words.join();
  }

  #partOf(value: object): Part {
    const cached = this.#parts.get(value);
    if (cached !== undefined) return cached;
    const text = canonicalJson(value);
    const withoutIds = text.replaceAll(ID, '#');
    const part = { shape: this.#shapes.get(withoutIds) ?? this.#shapes.size, ids: text.match(ID) ?? [] };
    this.#shapes.set(withoutIds, part.shape);
    this.#parts.set(value, part);
    return part;
  }
}

/** The stamps whose paths somebody may still read. */
const readableStamps = (claims: readonly Claim[]): ReadonlySet<number> =>
  new Set(claims.flatMap(({ stamp, source }) => [stamp, source?.copy?.stamp ?? stamp]));
