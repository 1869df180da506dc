// Checks whether the image tags of a Compose project point to newer images, and submits the update.

import { isDeepStrictEqual } from 'node:util';
import { type Command, TAGS_ACTOR } from '@idunn/authority';
import { type Clock, type Digest, type Ids, type Outcome, ok, risingId } from '@idunn/kernel';
import { type TagsRecord } from './record.ts';

/** These failures say nothing about the images, so the next check tries them again. */
const WORTH_RETRYING: ReadonlySet<string> = new Set(['image-unavailable', 'update-not-tried', 'phase-deadline']);
const REASON_LIMIT = 500;

/** The image that each tag points to, by tag. */
type Images = Readonly<Record<string, string>>;

/** A project that serves, and on which no command is running. */
export interface IdleProject {
  /** The version of the target's record. The update is refused if another command has changed the record since. */
  readonly generation: number;
  readonly incarnation: string;
  readonly release: Digest;
  /** The live commit. An update deploys it again with the new images. */
  readonly revision: string;
  /** The last release with other images, and the tags that it names. */
  readonly previous?: { readonly release: Digest; readonly tags: readonly string[] };
}

export interface TagCheckDeps {
  readonly clock: Clock;
  readonly ids: Ids;
  /** `null` if the project is down or busy. */
  idle(target: string): Promise<IdleProject | null>;
  /** Pulls the release's tags, and returns those that now point to another image than the release has. */
  newerImages(target: string, release: Digest): Promise<Outcome<Images>>;
  /** Why a transaction did not go live: the code of its refusal, or `waits-for-look`. */
  refusalOf(transaction: string): Promise<string | undefined>;
  submit(command: Command): Promise<Outcome<{ readonly transaction: string }>>;
  save(record: TagsRecord): Promise<void>;
}

/**
 * Submits an update if the registries have images that were never deployed. Returns the next record, or `later` if the
 * check must be repeated, for example because the project is busy.
 */
export async function checkTags(deps: TagCheckDeps, record: TagsRecord): Promise<Outcome<TagsRecord | 'later'>> {
  const { target, update: last } = record;
  const before = await deps.idle(target);
  if (before === null) return ok('later');
  const newer = await deps.newerImages(target, before.release);
  if (!newer.ok) return newer;
  const served = await servedImages(deps, record, before, newer.value);

  // During the pulls, an operator may have deployed, rolled back or taken the project down.
  const live = await deps.idle(target);
  if (live?.incarnation !== before.incarnation) return ok('later');

  // `tags` are held back: their image has served before and an operator replaced it, as by a rollback.
  const tags = Object.keys(newer.value).filter((tag) => served[tag] === newer.value[tag]);
  const images = Object.fromEntries(Object.entries(newer.value).filter(([tag]) => !tags.includes(tag)));
  const checked = { ...record, served, left: { incarnation: live.incarnation, tags } };
  // The last update stays on record, because somebody may still roll it back.
  if (Object.keys(images).length === 0)
    return ok({ ...checked, update: last?.incarnation === live.incarnation ? null : last });

  // The last update is a repeat if it offered the same images to the same live version.
  const repeat =
    last?.incarnation === live.incarnation && isDeepStrictEqual({ ...last.images }, { ...images }) ? last : null;
  if (repeat?.transaction && !WORTH_RETRYING.has((await deps.refusalOf(repeat.transaction)) ?? '')) return ok(checked);
  // If the last update was saved without a transaction, it may have been submitted. Its id prevents a second run.
  const operationId = repeat?.transaction === null ? repeat.operationId : risingId(deps.ids, deps.clock, 'op');
  const update = { incarnation: live.incarnation, images, operationId, transaction: null };
  await deps.save({ ...checked, update });
  const reason = `a new image for ${Object.keys(images).join(', ')}`.slice(0, REASON_LIMIT);
  const up = { kind: 'up', target, ref: live.revision, images, operationId, ifGeneration: live.generation } as const;
  const receipt = await deps.submit({ ...up, actor: TAGS_ACTOR, tenant: 'local', reason });
  if (receipt.ok) return ok({ ...checked, update: { ...update, transaction: receipt.value.transaction } });
  return receipt.refusal.code === 'intake-uncertain' ? ok('later') : receipt;
}

/**
 * Returns the images that are known to have been live: those in the record, those of the last update if it went live,
 * and those of the previous release.
 */
async function servedImages(
  deps: TagCheckDeps,
  { target, update, served }: TagsRecord,
  { previous }: IdleProject,
  newer: Images,
): Promise<Images> {
  const wentLive = update?.transaction && (await deps.refusalOf(update.transaction)) === undefined;
  const known: Images = { ...served, ...(wentLive && update.images) };
  const unsure = Object.entries(newer).filter(([tag, image]) => known[tag] !== image && previous?.tags.includes(tag));
  if (previous === undefined || unsure.length === 0) return known;
  // If a tag's image is not new to the previous release, that release ran it. Its other tags may no longer exist, and
  // `image-unavailable` then means that no tag is new to it.
  const since = await deps.newerImages(target, previous.release);
  if (!since.ok && since.refusal.code !== 'image-unavailable') return known;
  return { ...known, ...Object.fromEntries(unsure.filter(([tag]) => !(since.ok && tag in since.value))) };
}
