// A rollback starts a release with its old variables. The binding follows, so that no later push, update or restart
// brings back a change that the rollback has undone.
import { type Admission, admissionsOf, askedEntry } from '@idunn/authority';
import { looksSecret } from '@idunn/client/words';
import {
  type Binding,
  type BindingDocument,
  type Fleet,
  type Plan,
  parseBinding,
  type WrittenVariable,
  withServerLogins,
  withSharedVariable,
  withVariable,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord, readServicePlan } from '../../core/records.ts';
import { variableIn } from './from-release.ts';
import { keptSecretsWarning } from './previous.ts';
import { keyOfSavedRollback, savedRollbackSchema } from './rollback-record.ts';
import { boundTo, isPublic, listVariables, settingOf } from './settings.ts';

type Context = Pick<DaemonContext, 'store' | 'fleet' | 'machine'>;
type Variables = ReadonlyMap<string, WrittenVariable | null>;

/** By store, because a simulation runs many daemons in one process. */
const turns = new WeakMap<Context['store'], Turns>();

/** Saves the variables of the live release, once after each rollback. This is safe to repeat. */
export function followRollback(context: Context, target: string, write = rewriteBinding): Promise<Outcome<unknown>> {
  const own = turns.get(context.store) ?? new Turns();
  turns.set(context.store, own);
  return own.take(target, () => follow(context, target, write));
}

async function follow(context: Context, target: string, write: typeof rewriteBinding): Promise<Outcome<unknown>> {
  const { store, fleet, machine } = context;
  const [[latest, left], saved] = [await releasesOf(context, target), await readSaved(context, target)];
  if (latest === undefined || left === undefined || saved?.transaction === latest.transaction) return ok(null);
  const tx = await readRecord(store, 'transaction', latest.transaction);
  const plan = tx?.request.kind === 'rollback' ? await readServicePlan(store, latest.plan) : null;
  if (tx === null || plan === null) return ok(null);
  const bound = (await fleet.read(target)).fleet.bindings.get(target);
  if (bound === undefined) return ok(null);

  const removedBefore = saved?.transaction === left.transaction ? saved.removed : [];
  const undone = await undoneBy(context, bound.binding, plan, left);
  const variables = new Map([...undone, ...returning(bound.binding, plan, removedBefore)]);
  const written = variables.size === 0 ? ok(null) : await write(bound, withVariables(bound, variables));
  if (!written.ok) return written;
  await fleet.read(target);

  const removed = [...new Set([...removedBefore, ...undone.keys()])].filter((name) => !variables.get(name));
  const next = { schema: 'idunn.saved-rollback/v1', target, transaction: latest.transaction, removed };
  const by = { actor: tx.actor, tenant: tx.tenant };
  const history = [...variables].map(([name, setting]) =>
    askedEntry(by, {
      kind: setting === null ? 'variable.removed' : 'variable.changed',
      subject: target,
      atMs: machine.clock.wallMs(),
      body: { name },
    }),
  );
  const { kind } = await store.commit({
    mutations: [{ key: keyOfSavedRollback(target), expect: 'any', next }],
    history,
  });
  if (kind === 'committed') return ok(null);
  return refused(refusal('store-write-failed', `The variables of ${target}’s rollback could not be recorded.`));
}

/** The fleet by which a rollback to `plan` is judged. A second rollback can so undo the first. */
export async function fleetForRollback(context: Context, plan: Plan): Promise<Fleet | undefined> {
  const { target } = plan;
  const [[latest], saved] = [await releasesOf(context, target), await readSaved(context, target)];
  if (saved === null || saved.transaction !== latest?.transaction) return undefined;
  const { fleet } = await context.fleet.read(target);
  const bound = fleet.bindings.get(target);
  if (bound === undefined) return undefined;
  const edited = parseBinding(withVariables(bound, returning(bound.binding, plan, saved.removed)), bound.document.file);
  return edited.ok
    ? { ...fleet, bindings: withServerLogins(new Map([...fleet.bindings, [target, edited.value]])) }
    : undefined;
}

/** What a rollback to `plan` says about variables and secrets. */
export async function rollbackWarning(
  context: Context & Pick<DaemonContext, 'secrets'>,
  plan: Plan,
  hasPreviousSecrets = false,
): Promise<string | null> {
  const [live] = await releasesOf(context, plan.target);
  const binding = context.fleet.last.fleet.bindings.get(plan.target)?.binding;
  const names = live && binding ? [...(await undoneBy(context, binding, plan, live)).keys()] : [];
  const ofVariables = `The rollback undoes the change of ${names.join(', ')}, also for later deployments.`;
  const ofSecrets = hasPreviousSecrets ? null : await keptSecretsWarning(context, plan);
  return [names.length > 0 && ofVariables, ofSecrets].filter(Boolean).join('\n') || null;
}

/**
 * The values in `plan` of the variables whose saved value is that of the release `left`. A value that was only saved
 * stays. So does one that Idunn fills in or has generated, because no person has changed it.
 */
async function undoneBy({ store }: Context, binding: Binding, plan: Plan, left: Admission): Promise<Variables> {
  const inLeft = listVariables(binding, await readServicePlan(store, left.plan), new Set());
  const deployed = new Set(inLeft.flatMap(({ name, state }) => (state === 'deployed' ? name : [])));
  const changed = listVariables(binding, plan, new Set()).filter(
    ({ name, state, setting }) =>
      state === 'pending' &&
      deployed.has(name) &&
      setting?.kind !== 'slots' &&
      !(setting?.kind === 'secret' && binding.secret[setting.value]?.generate),
  );
  return valuesIn(
    binding,
    plan,
    changed.map(({ name }) => name),
  );
}

/** Those of the variables that earlier rollbacks have removed, and that `plan` has. */
function returning(binding: Binding, plan: Plan, removed: readonly string[]): Variables {
  const unset = removed.filter((name) => boundTo(binding, name) === null);
  return new Map([...valuesIn(binding, plan, unset)].filter(([, setting]) => setting !== null));
}

function valuesIn(binding: Binding, plan: Plan, names: readonly string[]): Variables {
  const values = new Map<string, WrittenVariable | null>();
  for (const name of names) {
    const [setting, bound] = [variableIn(plan, name), boundTo(binding, name)];
    if (setting === 'filled-in') continue;
    if (setting === null || 'secret' in setting) values.set(name, setting);
    else if (isPublic(bound)) values.set(name, { ...setting, public: true });
    // An earlier release may have had a password as text, which must not return into the binding.
    else if (settingOf(bound)?.kind !== 'secret' || !looksSecret(name, setting.text)) values.set(name, setting);
  }
  return values;
}

function withVariables({ document }: BindingDocument, variables: Variables): string {
  let { text } = document;
  for (const [name, setting] of variables) {
    text = withVariable(text, name, setting);
    if (setting === null) text = withSharedVariable(text, name, null);
  }
  return text;
}

async function releasesOf({ store }: Context, target: string): Promise<readonly Admission[]> {
  const record = await readRecord(store, 'target', target);
  return record === null ? [] : admissionsOf(record);
}

async function readSaved({ store }: Context, target: string) {
  const stored = await store.get(keyOfSavedRollback(target));
  return stored && savedRollbackSchema.parse(stored.value);
}
