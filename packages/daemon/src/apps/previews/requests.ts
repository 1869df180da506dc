// Records what operators and pushes ask for. The runner does the work.

import { randomBytes } from 'node:crypto';
import type { Requester } from '@idunn/authority';
import type { ChangePreviewRequest } from '@idunn/client';
import { fleetOn } from '@idunn/config';
import { wildcardOver } from '@idunn/drivers';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { isReliable } from '../certificates/coverage.ts';
import { recordGrant } from '../new-service/add.ts';
import { addressOf, WEEK_MS, whyCaughtByOther, whyNoCertificate, whySameSite } from './address.ts';
import { follow, markOf } from './decide.ts';
import type { PreviewDeps } from './deps.ts';
import type { PreviewedService } from './grant.ts';
import { branchOf, previewName, refOfBranch, refsOfPull, titleOf } from './names.ts';
import { type FollowedRecord, NO_PROGRESS, type PreviewRecord } from './record.ts';
import type { RecordCache } from './record-cache.ts';
import { type PreviewRunner, productionOf } from './runner.ts';
import { previewWatchPaths, type SkippedBranches, skippedRefs } from './watch-paths.ts';
import { previewHosts } from './websites.ts';

const FETCH_MS = 60_000;
const FOLLOWER = { actor: 'previews', tenant: 'local' };

export interface PreviewState extends PreviewDeps {
  readonly records: RecordCache<PreviewRecord>;
  readonly followed: RecordCache<FollowedRecord>;
  readonly runner: PreviewRunner;
  readonly skipped: SkippedBranches;
}

export const previewsOf = ({ records }: PreviewState, service: string): PreviewRecord[] =>
  records.all().filter((record) => record.service === service);

const fetchHeads = ({ drivers }: PreviewState, { app: { binding } }: PreviewedService, refs: readonly string[]) =>
  drivers.source.heads({ target: binding.target, origin: binding.source.origin, refs }, AbortSignal.timeout(FETCH_MS));

const noteFollowed = ({ followed }: PreviewState, target: string, change: (now: FollowedRecord) => object) =>
  followed.update(target, (stored) => {
    const current = stored ?? { schema: 'idunn.followed-branches/v1', target, seen: null, orders: [] };
    const next = { ...current, ...change(current) };
    return stored !== undefined && JSON.stringify(next) === JSON.stringify(stored) ? stored : next;
  });

/** Returns the preview's name. */
export async function changePreview(
  state: PreviewState,
  service: string,
  { action, branch = '', pull, commit }: ChangePreviewRequest,
  by: Requester,
): Promise<Outcome<string>> {
  const refs = pull === undefined ? [refOfBranch(branch)] : refsOfPull(pull);
  const previews = previewsOf(state, service);
  // The list shows the branch and the preview's name, so a command accepts either.
  const existing = previews.find(({ ref }) => refs.includes(ref)) ?? previews.find(({ name }) => name === branch);
  if (existing === undefined && action !== 'up') {
    const remedy =
      previews.length > 0 ? `Name one of: ${previews.map(({ ref }) => titleOf(ref)).join(', ')}.` : 'It has none.';
    return refused(refusal('preview-unknown', `${service} has no preview of ${titleOf(refs[0] ?? '')}.`, { remedy }));
  }
  if (existing !== undefined && action === 'down') return ok(await remove(state, existing, by));

  const production = await productionOf(state, service);
  if (!production.ok) return production;
  if (existing !== undefined && action === 'reset')
    return requestPreview(state, production.value, { ref: existing.ref, commit: existing.wish.commit, resets: 1 }, by);

  const wanted = existing === undefined ? refs : [existing.ref];
  const heads = await fetchHeads(state, production.value, wanted);
  if (!heads.ok) return heads;
  const [ref, head] = [...heads.value].find(([candidate]) => wanted.includes(candidate)) ?? [];
  if (ref === undefined || head === undefined) {
    const { origin } = production.value.app.binding.source;
    const reason = `${origin} has no ${pull ? '' : 'branch '}${titleOf(refs[0] ?? '')}.`;
    return refused(refusal('source-ref-missing', reason, { remedy: 'Check the name, and push it there first.' }));
  }

  // Require the full commit id, because a fork's author could make another commit with the same first digits.
  if (branchOf(ref) === null && !/^(?:[0-9a-f]{40}|[0-9a-f]{64})$/.test(commit ?? '')) {
    const reason = `The ${titleOf(ref)} may come from a fork, so only a commit that you name in full can run.`;
    const remedy = `Read its code, and then add: --commit ${head}`;
    return refused(refusal('request-invalid', reason, { remedy }));
  }
  return requestPreview(
    state,
    production.value,
    { ref, commit: branchOf(ref) === null ? (commit ?? head) : head, resets: 0 },
    by,
  );
}

async function requestPreview(
  state: PreviewState,
  production: PreviewedService,
  { ref, commit, resets }: { readonly ref: string; readonly commit: string; readonly resets: 0 | 1 },
  by: Requester,
): Promise<Outcome<string>> {
  const [{ context, records, runner }, service] = [state, production.app.binding.target];
  const [name, atMs] = [previewName(service, ref), context.machine.clock.wallMs()];
  const [existing, host] = [records.get(name), `${name}.${production.settings.domain}`];
  if (existing !== undefined && (existing.ref !== ref || existing.service !== service))
    return refused(
      refusal('preview-name-taken', `${titleOf(existing.ref)} has the name that ${titleOf(ref)} would get.`),
    );

  const isNew = existing === undefined || existing.wish.isRemoved;
  const address = addressOf(production.app.binding, production.settings);
  const needsCertificate = (isNew || existing.host !== host) && 'acme' in (address.tls ?? {});
  const wildcard = needsCertificate ? await state.drivers.hosts.local.certificates.read(wildcardOver(host)) : null;
  const ordersCertificate = wildcard !== null && !isReliable(wildcard.certificate, atMs);
  const orders = state.followed.all().flatMap((followed) => followed.orders);
  const obstacle =
    (isNew ? whyFull(state, production) : null) ??
    whySameSite(context.fleet.last.fleet, production.settings) ??
    whyCaughtByOther(fleetOn(context.fleet.last.fleet, context.machine.name), address) ??
    (ordersCertificate ? whyNoCertificate(context.fleet.last.fleet, host, orders, atMs) : null) ??
    (await state.drivers.hosts.local.whyNotIsolated());
  if (obstacle !== null) return refused(obstacle);

  await noteFollowed(state, service, (current) => ({
    orders: [
      ...current.orders.filter((order) => atMs - order.atMs < WEEK_MS),
      ...(ordersCertificate ? previewHosts(production.app.binding, host).map((one) => ({ host: one, atMs })) : []),
    ],
    // Mark the commit as seen. If the preview is removed, the next poll must not take it for a new push.
    seen: current.seen && [...new Set([...current.seen, markOf(ref, commit)])],
  }));
  if (isNew || resets > 0)
    await addHistoryEntry(state, isNew ? 'preview.added' : 'preview.reset', { service, ref, name }, by);
  const record = await records.update(name, (current): PreviewRecord => {
    const { revision = 0, resets: earlierResets = 0, isRemoved = false } = current?.wish ?? {};
    // Asking again for a preview that is being removed counts as a reset.
    const counts = { revision: revision + 1, resets: earlierResets + Math.max(resets, Number(isRemoved)) };
    const wish = {
      commit,
      ...counts,
      isRemoved: false,
      atMs,
      maxAgeMs: production.settings.max_age,
      by: { actor: by.actor, tenant: by.tenant },
    };
    const fresh = { name, service, ref, salt: randomBytes(32).toString('hex'), progress: NO_PROGRESS };
    return { schema: 'idunn.preview/v1', ...fresh, ...current, host, wish };
  });

  runner.report(record);
  runner.run(name);
  return ok(name);
}

function whyFull(state: PreviewState, { app: { binding }, settings: { max } }: PreviewedService): Refusal | null {
  if (previewsOf(state, binding.target).filter(({ wish }) => !wish.isRemoved).length < max) return null;
  return refusal('preview-limit', `${binding.target} has as many previews as previews.max allows: ${max}.`);
}

const addHistoryEntry = (
  { context }: PreviewState,
  kind: string,
  { service, ref, name }: Pick<PreviewRecord, 'service' | 'ref' | 'name'>,
  by: Requester,
) => recordGrant(context, by, { kind, subject: service, body: { name, branch: titleOf(ref) } });

export async function remove(state: PreviewState, record: PreviewRecord, by: Requester): Promise<string> {
  const { name, wish } = record;
  if (!wish.isRemoved) await addHistoryEntry(state, 'preview.removed', record, by);
  const removed = { isRemoved: true, by: { actor: by.actor, tenant: by.tenant } };
  await state.records.update(name, (current) => current && { ...current, wish: { ...current.wish, ...removed } });
  state.runner.run(name);
  return name;
}

/** Follows the service's branches once. Returns what the operator should know. */
export async function lookAt(state: PreviewState, service: string): Promise<readonly string[]> {
  const production = await productionOf(state, service);
  const textOf = ({ reason, remedy }: Refusal): string => `${reason} ${remedy}`;
  const removeAll = async (records: readonly PreviewRecord[], reason: string): Promise<void> => {
    for (const record of records) await remove(state, record, { ...FOLLOWER, reason });
  };

  const nowMs = state.context.machine.clock.wallMs();
  const maxAgeMs = production.ok ? production.value.settings.max_age : null;
  const expired = previewsOf(state, service).filter(({ wish }) => nowMs > wish.atMs + (maxAgeMs ?? wish.maxAgeMs));
  await removeAll(expired, 'it reached previews.max_age');
  // Run every preview again, which retries a removal that has failed.
  for (const { name } of previewsOf(state, service)) state.runner.run(name);

  if (!production.ok) {
    const isWithdrawn = production.refusal.code === 'previews-not-allowed';
    // Remove previews only if a valid binding disallows them. A missing or faulty binding proves nothing (I10).
    if (isWithdrawn && state.context.fleet.last.targets.includes(service))
      await removeAll(previewsOf(state, service), 'the binding allows no previews');
    return [textOf(production.refusal)];
  }

  const { app, settings } = production.value;
  const previews = previewsOf(state, service);
  const pulls = previews.flatMap(({ ref }) => (branchOf(ref) === null ? ref : []));
  const heads = await fetchHeads(state, production.value, [refOfBranch('*'), ...pulls]);
  if (!heads.ok) return [textOf(heads.refusal)];
  const origin = {
    heads: heads.value,
    ownRef: app.binding.source.ref,
    seen: state.followed.get(service)?.seen ?? null,
  };
  const bindings = Array.from(state.context.fleet.last.fleet.bindings.values(), ({ binding }) => binding);
  const [lists, deps] = [previewWatchPaths(app.binding, bindings), { ...state, source: state.drivers.source }];
  const skipped = lists === null ? [] : await skippedRefs(deps, app.binding, lists, origin, previews);
  const changes = follow({ ...origin, skipped }, previews, settings);
  await removeAll(changes.remove, 'its branch was deleted');

  const [warnings, seen] = [new Set<string>(), new Set(changes.seen)];
  for (const [ref, commit] of changes.deploy) {
    const wanted = await requestPreview(
      state,
      production.value,
      { ref, commit, resets: 0 },
      { ...FOLLOWER, reason: 'a push' },
    );
    if (wanted.ok) continue;
    warnings.add(textOf(wanted.refusal));
    // Leave the commit unseen, so that the next poll tries it again.
    seen.delete(markOf(ref, commit));
  }
  await noteFollowed(state, service, () => ({ seen: [...seen] }));
  if (changes.waiting.length > 0) {
    const titles = changes.waiting.slice(0, 10).map(titleOf).join(', ');
    warnings.add(`previews.max is ${settings.max}, so ${changes.waiting.length} more must wait for room: ${titles}.`);
  }
  if (skipped.length > 0) {
    const titles = skipped.slice(0, 10).map(titleOf).join(', ') + (skipped.length > 10 ? ' and more' : '');
    warnings.add(`Idunn skipped the last push of ${titles}: it changes no watch path. idunn preview up deploys it.`);
  }
  return [...warnings];
}
