// Carries commits through the bucket if another member cannot fetch them from an origin. They are stored as Git packs.
// A base pack contains a whole history, and each later commit's pack contains what it adds to that base.

import { type AnyPlan, PUSHED_ORIGIN } from '@idunn/config';
import { messageOf, type Outcome, ok } from '@idunn/kernel';
import { type PackagesOptions, required, unreachable } from './context.ts';
import { type BuildBucket, buildBucketOf } from './encrypted.ts';
import { PACKAGE_KEYS } from './manifest.ts';

const TRANSFER_MS = 30 * 60_000;

interface CommitPack {
  readonly key: string;
  readonly bytes: number;
  readonly modifiedMs: number;
  readonly commit: string;
  readonly base: string | undefined;
}

/** Lists a service's commit packs in the bucket, the newest first. */
export async function listPacks(bucket: BuildBucket, service: string): Promise<Outcome<readonly CommitPack[]>> {
  const prefix = PACKAGE_KEYS.commits(service);
  const listed = required(prefix, await bucket.list(prefix));
  if (!listed.ok) return listed;
  const packs = listed.value.flatMap((object) => {
    const [, commit, base] = /^([0-9a-f]+)(?:-([0-9a-f]+))?$/.exec(object.key.slice(prefix.length)) ?? [];
    return commit === undefined ? [] : { ...object, commit, base };
  });
  return ok(packs.toSorted((a, b) => b.modifiedMs - a.modifiedMs));
}

/** The packs that hold a commit's history, the base first. Empty if one of them is missing. */
export function packsOf(packs: readonly CommitPack[], commit: string): readonly CommitPack[] {
  for (const pack of packs.filter((candidate) => candidate.commit === commit)) {
    if (pack.base === undefined) return [pack];
    const base = packs.find((candidate) => candidate.commit === pack.base && candidate.base === undefined);
    if (base !== undefined) return [base, pack];
  }
  return [];
}

/**
 * Returns the base commit for a new pack, or an empty list if a new base is needed. A base is used until a pack that
 * builds on it is as large as the base.
 */
function baseAmong(packs: readonly CommitPack[]): readonly string[] {
  const base = packs.find((candidate) => candidate.base === undefined);
  if (base === undefined) return [];
  return packs.some((candidate) => candidate.base === base.commit && candidate.bytes >= base.bytes)
    ? []
    : [base.commit];
}

/**
 * Whether a plan's commit is carried through the bucket. A commit from a local directory reaches the other members as a
 * pushed commit, so the binding must allow pushes.
 */
const travelsByBucket = ({ context }: PackagesOptions, { target, source: { origin } }: AnyPlan): boolean =>
  origin === PUSHED_ORIGIN ||
  (origin.startsWith('/') && context.fleet.last.fleet.bindings.get(target)?.binding.source.push === true);

/** Uploads a plan's commit, if this machine has it and the bucket does not. */
export async function uploadCommit(options: PackagesOptions, plan: AnyPlan): Promise<Outcome<unknown>> {
  if (!travelsByBucket(options, plan)) return ok(null);
  const [bucket, { drivers }] = [buildBucketOf(options, plan), options];
  const [{ target }, { commit, origin }] = [plan, plan.source];
  const packs = await listPacks(bucket, target);
  if (!packs.ok || packsOf(packs.value, commit).length > 0) return packs;
  const known = baseAmong(packs.value);
  const key = PACKAGE_KEYS.commits(target) + [commit, ...known].join('-');
  const stored: string[] = [];
  const packed = await drivers.source[origin === PUSHED_ORIGIN ? 'packPushed' : 'packFetched'](
    { target, commit, known },
    async (pack) => {
      const uploaded = await bucket.upload(key, pack);
      if (uploaded.ok) stored.push(key);
      return uploaded.ok ? ok('kept') : uploaded;
    },
    AbortSignal.timeout(TRANSFER_MS),
  );
  // If Git failed while it wrote the pack, the upload is incomplete, so delete it.
  if (!packed.ok && stored.length > 0) await bucket.remove(stored);
  // A missing or damaged commit is not an error here, because a rollback to a sealed release needs no commit.
  return !packed.ok && ['source-commit-missing', 'pushes-damaged'].includes(packed.refusal.code) ? ok(null) : packed;
}

/** Downloads a plan's commit, if the bucket has it and this machine does not. Git verifies it by its id. */
export async function downloadCommit(options: PackagesOptions, plan: AnyPlan): Promise<Outcome<unknown>> {
  const { source } = options.drivers;
  const [{ target }, { commit: wanted }] = [plan, plan.source];
  if (!travelsByBucket(options, plan) || (await source.hasPushed(target, wanted))) return ok(null);
  const bucket = buildBucketOf(options, plan);
  const packs = await listPacks(bucket, target);
  if (!packs.ok) return packs;
  for (const { key, commit } of packsOf(packs.value, wanted)) {
    if (await source.hasPushed(target, commit)) continue;
    const body = required(key, await bucket.download(key));
    if (!body.ok) return body;
    // No limits apply here: the machine that took the push checked its size, and each plan checks the minimum revision.
    const push = { target, commit, minimumRevision: commit, preview: true, limitBytes: Number.POSITIVE_INFINITY };
    const pushed = await source
      .push(push, body.value, AbortSignal.timeout(TRANSFER_MS))
      .catch((error: unknown) => unreachable(`${key} was not read`, messageOf(error)));
    if (!pushed.ok) return pushed;
  }
  return ok(null);
}

/** Makes `idunn up` without a ref deploy the plan's commit, instead of the last commit pushed to this machine. */
export const followCommit = async (
  { drivers }: PackagesOptions,
  { target, source }: AnyPlan,
): Promise<Outcome<unknown>> =>
  source.origin === PUSHED_ORIGIN ? drivers.source.setPushedHead(target, source.commit) : ok(null);
