import type { LaunchContract, LaunchValue } from '../model/plan.ts';
import type { AnyPlan } from '../model/site.ts';

/** One setting that differs between two plans. `null` means that the plan does not have the setting. */
export interface PlanChange {
  readonly setting: string;
  readonly before: string | null;
  readonly after: string | null;
}

/**
 * Lists what differs between two plans. The binding's digest changes with any of its settings, so it is reported only
 * if nothing else differs.
 */
export function planChanges(before: AnyPlan, after: AnyPlan): readonly PlanChange[] {
  const hidden = new Set(
    [before, after].flatMap(({ launch }) => (launch?.secrets ?? []).flatMap(({ variables = [] }) => variables)),
  );
  const [old, next] = [flattenPlan(before, hidden), flattenPlan(after, hidden)];
  const changes = [...new Set([...next.keys(), ...old.keys()])]
    .map((setting) => ({ setting, before: old.get(setting) ?? null, after: next.get(setting) ?? null }))
    .filter((change) => change.before !== change.after);
  if (changes.length > 0 || before.bindingDigest === after.bindingDigest) return changes;
  return [{ setting: 'binding', before: before.bindingDigest, after: after.bindingDigest }];
}

/**
 * Flattens a plan into fields by path, so a new field is compared without any code here. A variable in `hidden` is a
 * secret in one of the two plans, so its plain value in the other is not shown (F30).
 */
function flattenPlan(plan: AnyPlan, hidden: ReadonlySet<string>): ReadonlyMap<string, string> {
  const { source, launch, signer, bindingDigest: _binding, unasked: _unasked, ...rest } = plan;
  const { environment = {}, secrets = [], companions = [], ...program }: Partial<LaunchContract> = launch ?? {};
  const { commit, origin, ref, minimumRevision, recipePath, lfsPointers, outsideLinks, authorization } = source;
  const settings = {
    commit,
    environment: Object.fromEntries(
      Object.entries(environment).map(([name, value]) => [name, hidden.has(name) ? { literal: '(not shown)' } : value]),
    ),
    secret: Object.fromEntries(secrets.map(({ name, ...from }) => [name, from])),
    process: Object.fromEntries(companions.map(({ name, ...companion }) => [name, companion])),
    ...rest,
    launch: program,
    // The tree, the recipe and the submodules follow from the commit.
    source: {
      origin,
      ref,
      minimumRevision,
      recipePath,
      lfsPointers,
      outsideLinks,
      authorization: authorization?.digest,
    },
    signer: signer.keyId,
  };
  return new Map(Object.entries(settings).flatMap(([name, value]) => flattened(name, value)));
}

function flattened(path: string, value: unknown): readonly (readonly [string, string])[] {
  if (value === null || value === undefined) return [];
  const text = textOf(value);
  if (text !== null) return [[path, text]];
  const items = Object.entries(value) as [string, unknown][];
  return items.flatMap(([name, item]) => flattened(`${path}.${idOf(item) ?? name}`, item));
}

/** List items are keyed by id, so inserting one does not shift the others. */
const idOf = (item: unknown): string | null =>
  typeof item === 'object' && item !== null && 'id' in item && typeof item.id === 'string' ? item.id : null;

/** Formats a value as one line. Returns `null` for a value that is compared field by field. */
function textOf(value: unknown): string | null {
  if (typeof value !== 'object' || value === null) return String(value);
  if (Array.isArray(value)) {
    const words = value.map(textOf);
    if (words.length === 0 || words.includes(null)) return null;
    return words.map((word) => (/^[^\s"]+$/.test(word ?? '') ? word : JSON.stringify(word))).join(' ');
  }
  if (isLaunchValue(value)) return wordOf(value);
  return 'host' in value && 'port' in value ? `${String(value.host)}:${String(value.port)}` : null;
}

/** Checks the value's type as well as its key, because an environment variable may also be named `slot`. */
const isLaunchValue = (value: object): value is LaunchValue =>
  ('parts' in value && Array.isArray(value.parts)) ||
  ('literal' in value && typeof value.literal === 'string') ||
  ('slot' in value && typeof value.slot === 'string');

function wordOf(word: LaunchValue): string {
  if ('parts' in word) return word.parts.map(wordOf).join('');
  return 'literal' in word ? word.literal : `{${word.slot}}`;
}
