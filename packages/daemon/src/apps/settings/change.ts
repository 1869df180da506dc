import type { Requester } from '@idunn/authority';
import type { ChangeSettingsRequest, SettingsSection } from '@idunn/client';
import { type Binding, type BindingDocument, faultsOf, pinnedRef } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { FORMAT_4, noRolloutsYet } from '@idunn/region';
import { whyUnknown } from '../../projects/replicas.ts';
import { parseEdited } from '../domains/apply.ts';
import { readBound, readLive } from '../domains/list.ts';
import { withStoredSecrets } from '../secrets.ts';
import { withCanaryPolicy } from './canary.ts';
import { notesFor } from './notes.ts';
import { preparePreviews } from './previews.ts';
import { withRepository } from './repository.ts';
import {
  changedKeys,
  fleetWith,
  notRunning,
  planEdit,
  type ReviewedEdit,
  refusedIfStale,
  type SettingsDeps,
  saveEdit,
} from './save.ts';
import { earlierDeployment, whyStateChanged } from './scaling.ts';
import { lockedSections, sectionsOf, whyNoSection } from './sections.ts';
import { editedText } from './text.ts';

const NO_SECTIONS: ReadonlySet<string> = new Set([
  'digest',
  'dryRun',
  'reason',
  'agreeToTerms',
  'operationId',
  'expect',
]);
const ENDS_FAILURE = 'Idunn deploys the live version again, which clears the failed deployment.';

/** Applies a form of the page, or with `dryRun` says what it would do. */
export async function changeSettings(
  deps: SettingsDeps,
  target: string,
  request: ChangeSettingsRequest,
  by: Requester,
): Promise<Outcome<ReviewedEdit>> {
  const { fleet, machine } = deps.context;
  const earlier = request.operationId ? await earlierDeployment(deps, target, request.operationId) : ok(null);
  if (!earlier.ok) return earlier;
  if (earlier.value !== null) {
    const notes = [`The operation ${request.operationId} has begun before, so nothing is changed again.`];
    return ok({ schema: 'idunn.settings-change/v1', target, changes: [], notes, deployment: earlier.value });
  }
  const changed = request.expect && (await whyStateChanged(deps, target, request.expect));
  if (changed) return refused(changed);

  await fleet.read();
  const read = await readBound(deps, target);
  if (!read.ok) return read;
  const bound = read.value;
  const barred = refusedIfStale(bound, request.digest) ?? refusedSection(bound.binding, request, machine.account.root);
  if (barred !== null) return barred;

  const floor = bound.binding.region && deps.parts.region?.view()?.floor;
  if (request.canary && (floor ?? FORMAT_4) < FORMAT_4) return refused(noRolloutsYet(target));

  const unknown = request.replicas && whyUnknown(target, request.replicas, (await readLive(deps, target)).plan);
  if (unknown) return refused(unknown);

  const saved = await withCanaryPolicy(fleet.directory, bound.binding, request, () =>
    applyForm(deps, bound, request, by),
  );
  return saved.ok || request.canary === undefined ? saved : refused(withoutPlaces(saved.refusal));
}

async function applyForm(
  deps: SettingsDeps,
  bound: BindingDocument,
  request: ChangeSettingsRequest,
  by: Requester,
): Promise<Outcome<ReviewedEdit>> {
  const [{ machine, secrets }, { target }] = [deps.context, bound.binding];
  const written = editedText(bound, request);
  const connected = request.repository && (await withRepository(deps, bound.binding, written, request.repository));
  if (connected?.ok === false) return connected;
  const edited = parseEdited(deps, bound, connected?.value.text ?? written);
  if (!edited.ok) return refused(withoutPlaces(edited.refusal));
  const { binding, document } = edited.value;

  const planned = await planIfNeeded(deps, edited.value, request);
  if (!planned.ok) return refused(withoutPlaces(planned.refusal));
  const dns = await preparePreviews(deps, bound.binding, binding, request);
  if (!dns.ok) return dns;

  const effects = notesFor(request, binding, fleetWith(deps, edited.value), machine.clock.wallMs());
  const changes = changedKeys(bound.document.value, document.value);
  const isBackToLive = changesPlan(request) && changes.length > 0 && planned.value.difference === undefined;
  const endsFailure = isBackToLive && (await hasFailedChange(deps, target));
  const review: ReviewedEdit = {
    schema: 'idunn.settings-change/v1',
    target,
    changes,
    ...planned.value,
    notes: [
      ...(connected ? [connected.value.note] : []),
      ...effects,
      ...dns.value,
      ...planned.value.notes,
      ...(endsFailure ? [ENDS_FAILURE] : []),
    ],
    deployment: null,
  };

  if (request.dryRun === true) return ok(review);
  // Store the credential before the binding, so that the binding never names a missing secret.
  const credentials = connected?.value.secrets ?? {};
  for (const [name, value] of Object.entries(credentials)) {
    const stored = await secrets.set(target, [{ name, bytes: Buffer.from(value) }], by);
    if (!stored.ok) return stored;
  }
  const deploys = endsFailure || review.difference !== undefined;
  const saved = await saveEdit(deps, bound, { text: document.text, deploys, by, operation: request }, review);
  return saved.ok ? saved : refused(withStoredSecrets(saved.refusal, Object.keys(credentials)));
}

async function hasFailedChange(deps: SettingsDeps, target: string): Promise<boolean> {
  const [{ plan, atWork }, view] = await Promise.all([readLive(deps, target), deps.parts.engine.target(target)]);
  return plan !== undefined && atWork === undefined && view !== null && mayEndFailure(view, pinnedRef(plan));
}

interface LastAttempt {
  readonly failed?: unknown;
  readonly asked: { readonly ref: unknown } | null;
  readonly freezes: readonly unknown[];
}

/**
 * Whether deploying the live version again may clear a failed deployment. The failure of another commit must stay
 * visible. A freeze would block the deployment, and the edit with it.
 */
export const mayEndFailure = ({ failed, asked, freezes }: LastAttempt, liveRef: string): boolean =>
  failed !== undefined && asked?.ref === liveRef && freezes.length === 0;

function refusedSection(binding: Binding, request: ChangeSettingsRequest, isRoot: boolean): Outcome<never> | null {
  const [sections, locked] = [sectionsOf(binding), lockedSections(binding, isRoot, request.repository !== undefined)];
  for (const section of Object.keys(request).filter((key) => !NO_SECTIONS.has(key)) as SettingsSection[]) {
    const reason = sections.includes(section) ? locked[section] : whyNoSection(binding, section);
    const remedy =
      sections.includes(section) && lockedSections(binding, isRoot, true)[section] === undefined
        ? `Run \`idunn edit ${binding.target} --repository ADDRESS\`.`
        : `\`idunn edit ${binding.target}\` has all settings.`;
    if (reason !== undefined) return refused(refusal('request-invalid', reason, { remedy }));
  }
  return null;
}

/** Whether the request changes limits, replicas or the health path. No other form restarts the app. */
const changesPlan = ({ limits, replicas, healthPath }: ChangeSettingsRequest): boolean =>
  limits !== undefined || replicas !== undefined || healthPath !== undefined;

async function planIfNeeded(
  deps: SettingsDeps,
  edited: BindingDocument,
  request: ChangeSettingsRequest,
): ReturnType<typeof planEdit> {
  // Planning says whether the service can have stages. They change nothing that runs.
  const staged = request.canary ? await planEdit(deps, edited) : null;
  if (staged?.ok === false) return staged;
  if (!changesPlan(request)) return ok({ notes: [] });
  const { target } = edited.binding;
  return (await readLive(deps, target)).plan ? planEdit(deps, edited) : ok({ notes: [notRunning(target)] });
}

/** Removes the file positions from a refusal. Whoever fills in a form sees no file, so they would not help. */
function withoutPlaces(why: Refusal): Refusal {
  const faults = faultsOf(why);
  if (faults.length === 0) return why;
  const reason = faults.map(({ message }) => `${message}.`).join(' ');
  return refusal(
    why.code,
    reason,
    why.code === 'invalid-value' ? { remedy: 'Correct that value.' } : { remedy: why.remedy },
  );
}
