import { isDeepStrictEqual } from 'node:util';
import { askedEntry, keyOf, type Requester, releaseUp } from '@idunn/authority';
import type { VariableChanges } from '@idunn/client';
import { looksSecret } from '@idunn/client/words';
import {
  type Binding,
  type BindingDocument,
  carriesLogin,
  isAlwaysGiven,
  isStaticBinding,
  type Plan,
  parseBinding,
  pinnedRef,
  withVariable,
  withWorkloadText,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused, StoreFault } from '@idunn/kernel';
import { createLanes, type ReleaseService, rewriteBinding } from '@idunn/release';
import type { ApiParts, VariableParts } from '../../access/api/deps.ts';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord, readServicePlan } from '../../core/records.ts';
import { asRefused, takesSecrets } from '../../hosts/machines/refusals.ts';
import { readRedeployment } from '../redeployment.ts';
import { withStoredSecrets } from '../secrets.ts';
import { encryptPasswords } from './encrypt-passwords.ts';
import { variablesOfRelease } from './from-release.ts';
import { variablesFromShared, whyCopyNotSet, withSharing } from './from-shared.ts';
import { lockedRefusal, whySecretLocked, whySettingLocked, whyVariableLocked } from './locks.ts';
import { withOwnDatabase } from './own-database.ts';
import { previousMarker, previousVariables } from './previous.ts';
import { followRollback } from './rolled-back.ts';
import { boundTo, isPublic, listVariables, settingOf, writtenFor } from './settings.ts';

const SURVEY_MS = 60_000;

/**
 * The API handlers that read and edit a binding's `[environment]`, and that allow a container to run as root. These
 * settings are stored only in the binding's file.
 */
export function variableParts(
  context: DaemonContext,
  { secrets, compared, engine }: Pick<ApiParts, 'secrets' | 'compared' | 'engine'>,
  projects?: Pick<ReleaseService, 'surveyProject'>,
): VariableParts {
  const { fleet, store, machine } = context;
  const inTurn = createLanes();

  async function serviceBinding(target: string): Promise<Outcome<BindingDocument>> {
    // A rollback that has just ended must not undo what this request saves.
    await followRollback(context, target);
    const reading = await fleet.readFor(target);
    if (!reading.ok) return reading;
    const bound = reading.value.fleet.bindings.get(target);
    if (bound === undefined) return refused(refusal('target-not-bound', `No binding names ${target}.`));
    if (!isStaticBinding(bound.binding)) return ok(bound);
    const remedy = 'Give variables to its build in [runner.NAME.environment] of the binding.';
    return refused(refusal('not-a-service', `${target} is a static release: it has no process.`, { remedy }));
  }

  async function readServing(target: string): Promise<Plan | null> {
    const record = await readRecord(store, 'target', target);
    const serving = record === null ? null : releaseUp(record);
    return serving === null ? null : readServicePlan(store, serving.plan);
  }

  async function recordChanges(target: string, changes: VariableChanges['changes'], by: Requester): Promise<void> {
    const atMs = machine.clock.wallMs();
    const history = changes.flatMap(({ name, change, after }) =>
      change === 'unchanged'
        ? []
        : askedEntry(by, {
            kind: `variable.${change}`,
            subject: target,
            atMs,
            body: { name, ...(after?.kind === 'secret' && { secret: after.value }) },
          }),
    );
    const result = history.length === 0 ? null : await store.commit({ mutations: [], history });
    if (result !== null && result.kind !== 'committed') throw new StoreFault('store-write-failed', result.kind);
  }

  /** Lets Compose tell whether a project's containers get the changed variables. */
  async function effectIn(binding: Binding, ref: string, changes: VariableChanges['changes']) {
    // The survey takes the binding as it was last read, which lacks the change.
    await fleet.readFor(binding.target);
    const order = { target: binding.target, ref };
    const survey = await projects?.surveyProject(order, AbortSignal.timeout(SURVEY_MS)).catch(asRefused);
    const names = changes.map(({ name }) => name);
    return (await import('../../projects/variables.ts')).effectOf(binding, survey?.ok ? survey.value : {}, names);
  }

  const change: VariableParts['change'] = async (target, given, by, isSession = false) => {
    const bound = await serviceBinding(target);
    if (!bound.ok) return bound;
    const { binding, document } = bound.value;

    const whyLocked = (one: (typeof given.variables)[number]) =>
      isSession ? whyVariableLocked(binding, one, given) : undefined;
    const pasted =
      given.envText === undefined ? null : (await import('./env-text.ts')).readEnvText(binding, given, whyLocked);
    if (pasted?.ok === false) return pasted;
    const ofRelease = given.from && (await variablesOfRelease(store, target, given.from));
    if (ofRelease?.ok === false) return ofRelease;
    // With `from`, the variables come from an earlier release. Their values are looked up in `ofRelease` below.
    const restored = ofRelease && { variables: [...ofRelease.value.keys()].map((name) => ({ name, value: null })) };
    const previous = given.previous && (await previousVariables(context, binding, given.previous));
    if (previous?.ok === false) return previous;
    const shared = given.shared && (await variablesFromShared(context.secrets, given.shared));
    if (shared?.ok === false) return shared;
    const request = { ...given, ...pasted?.value, ...restored, ...previous?.value, ...shared?.value };
    const whyValueLocked = (name: string) =>
      isSession ? whySettingLocked(binding, name, ofRelease?.value.get(name) ?? null) : undefined;
    const locked = lockedRefusal(
      request.variables.map((one) => [one.name, whyLocked(one) ?? whyValueLocked(one.name)]),
    );
    if (locked !== null) return locked;

    // Read the generation before the queue. A command that is accepted in between then either shows in the queue or
    // changes the generation.
    const generation = (await store.get(keyOf('desired', target)))?.generation ?? 0;
    const [served, { plan, blocker }] = [await readServing(target), await readRedeployment(store, engine, target)];
    if (request.deploys === true && blocker !== undefined) {
      const remedy =
        'Run the command again when that has ended, or add --no-restart to only save the change. ' +
        `To end it, run idunn cancel ${blocker}, or idunn expire ${blocker} once its switch has begun.`;
      return refused(refusal('deployment-under-way', `${blocker} of ${target} is still running.`, { remedy }));
    }

    const logins = request.variables.filter(({ name, value }) => value && carriesLogin(boundTo(binding, name) ?? ''));
    const declined = logins.length === 0 ? null : await withOwnDatabase(context, bound.value);
    let text = declined ?? document.text;
    const values: { name: string; value: string }[] = [];
    const needsText = !takesSecrets(context, binding.node);
    for (const variable of request.variables) {
      const replacesLogin = declined !== null && logins.includes(variable);
      const { name } = variable;
      // An earlier release may have had a password as text, which must not return into the binding.
      const earlier = ofRelease?.value.get(name) ?? null;
      const password = earlier !== null && 'text' in earlier && looksSecret(name, earlier.text) ? earlier.text : null;
      const value = password || variable.value;
      const written = writtenFor(
        binding,
        { name, value },
        { ...request, ...(replacesLogin && { force: true }), ...(needsText && { public: [name] }) },
      );
      if (!written.ok) return written;
      const secret = written.value !== null && 'secret' in written.value ? written.value.secret : null;
      if (secret !== null) values.push({ name: secret, value: Buffer.from(value ?? '').toString('base64') });
      const setting = written.value ?? earlier;
      const [current] = listVariables(binding, served, new Set()).filter((one) => one.name === name);
      const before = boundTo(binding, name);
      // A variable that is deployed without `always` counts as required by the recipe, so removing it needs `force`.
      const isRequired = before !== null && !isAlwaysGiven(before) && current?.state === 'deployed';
      if (setting === null && isRequired && request.force !== true) {
        return refused(refusal('variable-required', `The recipe of ${target} requires ${name}, so it stays.`));
      }
      const isDeployed = current?.state === 'deployed' && isDeepStrictEqual(current.setting, settingOf(setting));
      if (!isDeployed || isPublic(setting) !== isPublic(before)) text = withVariable(text, name, setting);
      const sharing = withSharing(text, binding, request, { name, isRemoved: setting === null });
      if (!sharing.ok) return sharing;
      text = sharing.value;
    }

    const edited = parseBinding(text, document.file);
    if (!edited.ok) return edited;
    if (binding.compose !== undefined && restored === undefined) {
      const { editedDotEnv } = await import('../../projects/variables.ts');
      // `idunn up` leaves out `deploys` when it stores the variables of another env file, which `.env` must not get.
      values.push(...(await editedDotEnv(context, binding, request.variables, request.deploys !== undefined)));
    }
    // Store the secrets before writing the binding, so that it never names a missing secret.
    const stored = values.length === 0 ? null : await secrets.set(target, { secrets: values }, by);
    if (stored?.ok === false) return stored;
    const renewed = (stored?.value.changes ?? []).flatMap((one) => (one.change === 'unchanged' ? [] : one.name));
    const markOf = await previousMarker(context, target);
    const changes = request.variables.map(({ name }): VariableChanges['changes'][number] => {
      const [before, after] = [settingOf(boundTo(binding, name)), settingOf(boundTo(edited.value.binding, name))];
      const isSame = isDeepStrictEqual(before, after) && !(after?.kind === 'secret' && renewed.includes(after.value));
      const how = before === null ? 'created' : after === null ? 'removed' : 'changed';
      return { name, change: isSame ? 'unchanged' : how, before, after, ...markOf(after) };
    });

    if (text !== document.text) {
      const written = await rewriteBinding(bound.value, text);
      if (!written.ok) return refused(withStoredSecrets(written.refusal, renewed));
    }
    await recordChanges(target, changes, by);

    const ref = plan === undefined ? null : pinnedRef(plan);
    const conditions = request.deploys === true && { expect: { generation, stateVersion: await store.stateVersion() } };
    const { region } = fleet.last.fleet;
    const editedOn = binding.region === undefined || text === document.text ? undefined : region?.machine;
    const where = { file: document.file, ...(editedOn !== undefined && { editedOn }) };
    const effect = binding.compose && ref !== null ? await effectIn(binding, ref, changes) : { notes: [] };
    const { notes: missed, ...noEffect } = effect;
    const notes = (pasted !== null || missed.length > 0) && { notes: [...(pasted?.value.notes ?? []), ...missed] };
    const answer = { target, ...where, changes, ...notes, ...noEffect, ref, ...conditions };
    return ok({ schema: 'idunn.variable-changes/v1', ...answer });
  };

  const allowRoot: VariableParts['allowRoot'] = async (target, by) => {
    const bound = await serviceBinding(target);
    if (!bound.ok) return bound;
    const { binding, document } = bound.value;
    const isProject = binding.compose !== undefined;
    if (!isProject && binding.workload.driver !== 'container') {
      const remedy = 'Leave out --allow-root.';
      return refused(refusal('driver-cannot-confine', `${target} runs in no container of a machine.`, { remedy }));
    }
    const text = isProject
      ? (await import('../project-binding/text.ts')).changedText(bound.value, { grants: ['root'] }, undefined)
      : withWorkloadText(withWorkloadText(document.text, 'root_allowed_for', target), 'container_root', 'unmapped');
    if (text !== document.text) {
      const written = await rewriteBinding(bound.value, text);
      if (!written.ok) return written;
      const entry = askedEntry(by, { kind: 'root.allowed', subject: target, atMs: machine.clock.wallMs(), body: {} });
      await store.commit({ mutations: [], history: [entry] });
    }
    return ok({ schema: 'idunn.root-allowed/v1', target, file: document.file, ...(isProject && { isProject }) });
  };

  return {
    encryptPasswords: (target) => inTurn(target, () => encryptPasswords(context, target)),
    allowRoot: (target, by) => inTurn(target, () => allowRoot(target, by)),
    async list(target, isSession = false) {
      const bound = await serviceBinding(target);
      if (!bound.ok) return bound;
      const served = await readServing(target);
      const renewed = served === null ? [] : ((await compared(served)).difference?.changedSecrets ?? []);
      const { binding } = bound.value;
      const markOf = await previousMarker(context, target);
      const variables = listVariables(binding, served, new Set(renewed)).map((one) => ({
        ...one,
        ...markOf(one.setting),
      }));
      const list = { schema: 'idunn.variables/v1', target, variables } as const;
      if (!isSession) return ok(list);
      const stored = (await secrets.list(target)).secrets.filter((one) => one.source === 'stored');
      const stateOf = ({ name, version, bound: isBound }: (typeof stored)[number]) => {
        if (version === null) return binding.secret[name]?.generate ? 'pending' : 'missing';
        return !isBound ? 'unused' : renewed.includes(name) ? 'pending' : 'stored';
      };
      return ok({
        ...list,
        variables: variables.map((one) => ({
          ...one,
          locked: whyVariableLocked(binding, { name: one.name, value: null }),
        })),
        secrets: stored.map((one) => ({
          name: one.name,
          state: stateOf(one),
          ...markOf({ kind: 'secret', value: one.name }),
          locked: whySecretLocked(binding, one.name),
        })),
      });
    },
    async checkSessionSecrets(target, names) {
      const bound = await serviceBinding(target);
      return (
        (bound.ok && lockedRefusal(names.map((name) => [name, whySecretLocked(bound.value.binding, name)]))) || bound
      );
    },
    whyCopyNotSet(target, names) {
      const bound = fleet.last.fleet.bindings.get(target);
      return bound === undefined ? null : whyCopyNotSet(bound.binding, names);
    },
    change: (target, ...request) => inTurn(target, () => change(target, ...request)),
  };
}
