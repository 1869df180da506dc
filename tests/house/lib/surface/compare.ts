import { isDeepStrictEqual } from 'node:util';
import { alternativesOf, type Entries, type Inside, isInside, oneOf, type Surface, type Tree } from './tree.ts';

/** Whether users hand a value to us or get it from us. Of a type that no call takes or answers nobody can say. */
type Way = 'given' | 'told' | 'unknown';
const WAYS: Readonly<Record<keyof Surface, Way>> = {
  types: 'unknown',
  values: 'told',
  exports: 'told',
  documents: 'told',
  formats: 'told',
  commands: 'given',
  routes: 'given',
  requests: 'given',
  answers: 'told',
  permits: 'given',
  files: 'given',
  codes: 'told',
  metrics: 'told',
};
const TURNED: Readonly<Record<Way, Way>> = { given: 'told', told: 'given', unknown: 'unknown' };

const PLAIN_TYPES = ['null', 'undefined', 'number', 'string'];

const isLiteral = (tree: Tree): boolean => typeof tree === 'string' && /^(?:'[^']*'|true|false)$/.test(tree);

/**
 * What was written against the release and would fail now, each with its place. Additions break nothing. The record of
 * an old release may lack sections.
 */
export function breaksOf(released: Partial<Surface>, now: Partial<Surface>): readonly string[] {
  const comparison = new Comparison(released.types ?? {}, now.types ?? {});
  const sections = Object.keys(WAYS) as readonly (keyof Surface)[];
  const found = sections.flatMap((section) =>
    Object.entries(released[section] ?? {}).flatMap(([name, before]) => {
      const after = now[section]?.[name];
      return after === undefined ? [`${name} is gone`] : [...comparison.at(name, before, after, WAYS[section])];
    }),
  );
  return [...new Set(found)];
}

/** Follows types with a name to what they hold, so that getting, changing or losing a name breaks nothing. */
class Types {
  readonly #types: Entries;
  readonly #made = new Map<string, Tree>();

  constructor(types: Entries) {
    // Zod and the kernel each have a name for any JSON.
    this.#types = { ...types, JSONType: 'kernel.Json' };
  }

  follow(tree: Tree): readonly (string | Inside)[] {
    return alternativesOf(tree).flatMap((one) => {
      const named = typeof one === 'string' ? this.#types[one] : this.#generic(one);
      return named === undefined ? [one] : this.follow(named);
    });
  }

  /** `{ "Answer": { "T": "Status" } }`: what `Answer` holds, with `Status` for `T`. */
  #generic(tree: Inside): Tree | undefined {
    const [[name, parts] = ['', '']] = Object.entries(tree);
    const type = this.#types[name];
    if (type === undefined || !isInside(parts)) return undefined;
    const text = JSON.stringify(tree);
    const made = this.#made.get(text) ?? filled(type, parts);
    this.#made.set(text, made);
    return made;
  }
}

function filled(tree: Tree, parts: Inside): Tree {
  if (isInside(tree)) return Object.fromEntries(Object.entries(tree).map(([step, one]) => [step, filled(one, parts)]));
  return oneOf(alternativesOf(tree).map((one) => (typeof one === 'string' ? (parts[one] ?? one) : filled(one, parts))));
}

class Comparison {
  readonly #released: Types;
  readonly #now: Types;
  /** Types may hold themselves: each pair is compared once. */
  readonly #compared = new Map<Inside, Set<string>>();
  readonly #numbers = new Map<Inside, number>();

  constructor(released: Entries, now: Entries) {
    this.#released = new Types(released);
    this.#now = new Types(now);
  }

  *at(place: string, before: Tree, after: Tree, way: Way): Generator<string> {
    const old = this.#released.follow(before);
    const now = this.#now.follow(after);
    for (const one of old) {
      if (isInside(one)) {
        const same = counterpart(one, now.filter(isInside));
        if (same === undefined) yield `${place} is no longer ${JSON.stringify(one).slice(0, 80)}`;
        else yield* this.#inside(place, one, same, way);
      } else if (!now.includes(one) && !covers(now, one, way)) yield `${place} is no longer ${one}`;
    }
    if (way !== 'told') return;
    for (const type of PLAIN_TYPES) {
      // A list of words may become any string: a new word is an addition too.
      const was = old.includes(type) || (type === 'string' && old.some(isLiteral));
      if (now.includes(type) && !was) yield `${place} may be ${type} now`;
    }
  }

  *#inside(place: string, before: Inside, after: Inside, way: Way): Generator<string> {
    if (this.#isCompared(before, after, way)) return;
    for (const [step, { tree, isOptional }] of steps(before)) {
      const [at, stepWay] = [`${place} ${step}`, wayOf(step, way)];
      const now = steps(after).get(step);
      if (now === undefined) {
        yield `${at} is gone`;
        continue;
      }
      if (stepWay === 'given' && isOptional && !now.isOptional) yield `${at} may no longer be left out`;
      if (stepWay === 'told' && !isOptional && now.isOptional) yield `${at} may be missing now`;
      yield* this.at(at, tree, now.tree, stepWay);
    }
    for (const [step, { isOptional }] of steps(after)) {
      const isNew = !steps(before).has(step);
      if (isNew && !isOptional && wayOf(step, way) === 'given') yield `${place} ${step} has to be given now`;
    }
  }

  #isCompared(before: Inside, after: Inside, way: Way): boolean {
    const number = this.#numbers.get(after) ?? this.#numbers.size;
    this.#numbers.set(after, number);
    const compared = this.#compared.get(before) ?? new Set();
    this.#compared.set(before, compared);
    const pair = `${way} ${number}`;
    return compared.has(pair) || !compared.add(pair);
  }
}

/** Of several the unchanged one. Else one with the same tags, such as `kind`, and if possible the same fields. */
function counterpart(one: Inside, now: readonly Inside[]): Inside | undefined {
  const unchanged = now.find((other) => isDeepStrictEqual(one, other));
  if (unchanged !== undefined) return unchanged;
  const tags = [...steps(one)].filter(([, { tree }]) => isLiteral(tree));
  const hasTag = (other: Inside, step: string, tag: Tree): boolean =>
    alternativesOf(steps(other).get(step)?.tree ?? []).some((one) => one === tag);
  const tagged = now.filter((other) => tags.every(([step, { tree }]) => hasTag(other, step, tree)));
  const names = [...steps(one).keys()];
  // A document may be declared twice with the same fields, as a type and as a schema.
  const kept = (other: Inside): number => Object.keys(one).filter((at) => isDeepStrictEqual(one[at], other[at])).length;
  const closestFirst = tagged.toSorted((a, b) => kept(b) - kept(a) || steps(a).size - steps(b).size);
  return (
    closestFirst.find((other) => names.every((name) => steps(other).has(name))) ??
    tagged[0] ??
    (now.length === 1 ? now[0] : undefined)
  );
}

/** Whether a word that is not said any more is still taken, or was only put more precisely. */
function covers(now: readonly (string | Inside)[], word: string, way: Way): boolean {
  if (way === 'given') return now.includes('unknown') || (isLiteral(word) && now.includes('string'));
  return way === 'told' && word === 'string' && now.some(isLiteral);
}

function steps(inside: Inside): ReadonlyMap<string, { readonly tree: Tree; readonly isOptional: boolean }> {
  return new Map(
    Object.entries(inside).map(([step, tree]) => [step.replace(/\?$/, ''), { tree, isOptional: step.endsWith('?') }]),
  );
}

const wayOf = (step: string, way: Way): Way => (/^\(.+\)$/.test(step) ? TURNED[way] : way);
