// What a form of the page and `idunn edit` share: the check for a stale edit, the plan, and the saving.
import type { SettingsChange } from '@idunn/client';
import { type BindingDocument, boundWebsites, type Fleet, pinnedRef, withServerLogins } from '@idunn/config';
import { tomlOf } from '@idunn/config/toml';
import { digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiReply } from '../../access/api/serve.ts';
import type { Drivers } from '../../core/drivers.ts';
import { applyEdit, type RouteEdit, type SavedBinding } from '../domains/apply.ts';
import { type DomainDeps, readLive } from '../domains/list.ts';
import { isProtectionChanged, protectStagings } from '../staging/protection.ts';

export type SettingsDeps = DomainDeps & { readonly drivers: Drivers };
export type ReviewedEdit = ApiReply<'changeSettings'>;

export function refusedIfStale({ binding, document }: SavedBinding, digest: string): Outcome<never> | null {
  if (digestBytes(document.text) === digest) return null;
  const reason = `The settings of ${binding.target} have changed since you opened them. Nothing was saved.`;
  return refused(refusal('state-changed', reason, { remedy: 'Open them again, and repeat your change.' }));
}

/** The keys in which two parsed files differ. */
export function changedKeys(before: object, after: object): SettingsChange['changes'] {
  const [old, next] = [new Map(keysOf(before)), new Map(keysOf(after))];
  return [...new Set([...old.keys(), ...next.keys()])]
    .map((setting) => ({ setting, before: old.get(setting) ?? null, after: next.get(setting) ?? null }))
    .filter((change) => change.before !== change.after);
}

const keysOf = (table: object, prefix = ''): (readonly [string, string])[] =>
  Object.entries(table).flatMap(([key, value]: [string, unknown]) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? keysOf(value, `${prefix}${key}.`)
      : [[prefix + key, tomlOf(value)] as const],
  );

/** The fleet as it will be once this binding is saved. */
export function fleetWith({ context }: SettingsDeps, edited: BindingDocument): Fleet {
  const { fleet } = context.fleet.last;
  return { ...fleet, bindings: withServerLogins(new Map([...fleet.bindings, [edited.binding.target, edited]])) };
}

/** Plans the live commit with a binding that is not saved yet. If nothing is live, it plans the next deployment. */
export async function planEdit(
  deps: SettingsDeps,
  edited: BindingDocument,
): Promise<Outcome<Pick<ReviewedEdit, 'difference' | 'notes'>>> {
  const { target } = edited.binding;
  const { plan: live } = await readLive(deps, target);
  const fleet = fleetWith(deps, edited);
  const planned = await deps.drivers.release.planAny(
    { target, fleet, ...(live && { ref: pinnedRef(live) }) },
    deps.signal,
  );
  if (!planned.ok) return planned;
  const notes = planned.value.warnings ?? [];
  if (live === undefined) return ok({ notes: [...notes, notRunning(target)] });
  const { difference } = await deps.parts.compared(planned.value.plan);
  // A change of only the source affects the next commit, and not the version that runs.
  const runsAlike = difference?.changes.every(({ setting }) => /^(?:binding$|source\.)/.test(setting));
  return ok({ notes, ...(difference && !runsAlike && { difference }) });
}

export const notRunning = (target: string): string => `${target} is not running. Its next deployment applies this.`;

const PAGE_NAMES: readonly (readonly [keys: RegExp, name: string])[] = [
  [/^(?:health\.|compose\.health$|continuity\.failed_after_ms$)/, 'health check'],
  [/^source\.(?:deploy_on_push|poll)$/, 'deploy on push'],
  [/^source\.watch_paths$/, 'watch paths'],
  [/^source\./, 'repository'],
  [/^compose\.limits\./, 'limits'],
  [/^compose\.replicas\./, 'replicas'],
  [/^policy$/, 'canary rollouts'],
  [/^state\.backup_/, 'backups'],
  [/^route\.compress$/, 'compression'],
];

/** Names changed keys as the page does. Any other key goes by its table. */
export function namesOfSettings(keys: readonly string[]): string {
  const names = keys.map((key) => PAGE_NAMES.find(([known]) => known.test(key))?.[1] ?? key.replace(/\..*/s, ''));
  return [...new Set(names)].join(', ');
}

/** Writes the text, and applies at once what needs no deployment. */
export async function saveEdit(
  deps: SettingsDeps,
  saved: SavedBinding,
  { text, ...edit }: Omit<RouteEdit, 'history'>,
  review: ReviewedEdit,
): Promise<Outcome<ReviewedEdit>> {
  // The history gets only the names of the changed sections, because a variable's value may be a password.
  const name = namesOfSettings(review.changes.map(({ setting }) => setting));
  const history = text === saved.document.text ? [] : [{ kind: 'settings.changed', body: { name: name || 'text' } }];
  const bound = () => deps.context.fleet.last.fleet.bindings.get(review.target);
  const before = boundWebsites(bound()?.binding ?? {});
  const applied = await applyEdit(deps, saved, { ...edit, text, history });
  if (!applied.ok) return applied;
  deps.parts.polling?.look(review.target);
  await deps.drivers.routeSettings.follow(review.target);
  const edited = bound();
  const websites = boundWebsites(edited?.binding ?? {});
  const stagingNotes =
    edited && isProtectionChanged(websites, before) ? await protectStagings(deps, edited, websites, edit, before) : [];
  return ok({ ...review, notes: [...review.notes, ...stagingNotes], deployment: applied.value });
}
