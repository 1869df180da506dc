import { dirname, join } from 'node:path';
import { PUSHED_ORIGIN } from '@idunn/config';
import { type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { SourceRequest } from '@idunn/release';
import { makeDirectory } from '@idunn/system/files';
import type { Git } from './process.ts';
import { PushRoom } from './push-room.ts';
import { PushStore } from './push-store.ts';
import { PushedCache } from './pushed-cache.ts';
import { type PushedFiles, readPushedFiles, type TextChoice } from './pushed-files.ts';
import {
  acceptPush,
  knownCommits,
  type PackUse,
  type PackWanted,
  type Push,
  type Pushed,
  packCommit,
  pushedHead,
} from './pushes.ts';

/** Accepts commits from a clone. The caller must check that the binding allows it. */
export interface PushPort {
  /** The commits that a push may omit, together with all objects that they need. */
  pushed(target: string, signal: AbortSignal): Promise<Outcome<readonly string[]>>;
  /** Stores a commit durably, or else keeps nothing of the pack. Errors from `pack` or the disk propagate. */
  push(push: Push, pack: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<Outcome<'kept'>>;
  /** The files of the newest commit that was pushed for deployment. */
  readPushed(target: string, choose: TextChoice, signal: AbortSignal): Promise<Outcome<PushedFiles | null>>;
  /** Deletes all that was pushed for a target which has never been deployed. */
  forgetPushed(target: string, signal: AbortSignal): Promise<Outcome<unknown>>;
  /** Whether exactly this commit was pushed. Reads only the index, and does not run Git. */
  hasPushed(target: string, commit: string): Promise<boolean>;
  /** Sets the commit that a deployment without a ref uses. Such a deployment is refused while the commit is missing. */
  setPushedHead(target: string, commit: string): Promise<Outcome<unknown>>;
  /** Packs a pushed commit for another machine's `push`. */
  packPushed(wanted: PackWanted, use: PackUse, signal: AbortSignal): Promise<Outcome<'kept'>>;
}

type Wanted = Pick<SourceRequest, 'target' | 'origin' | 'commit' | 'push'>;
type Reader<T> = (
  pushed: { readonly directory: string; readonly head: string; readonly tags: readonly string[] } | null,
) => Promise<Outcome<T>>;

export interface PushedCommits {
  readonly port: PushPort;
  /** Runs `read` with the wanted commit's cache if that commit was pushed, and with `null` otherwise. */
  reading<T>(wanted: Wanted, signal: AbortSignal, read: Reader<T>): Promise<Outcome<T>>;
}

/**
 * Manages the pushed commits below `root`. Work on one target is serialized, but an upload in progress blocks nothing.
 */
export function createPushes(
  root: string | null,
  open: (signal: AbortSignal, target: string) => Promise<Outcome<{ readonly git: Git; readonly caches: string }>>,
): PushedCommits {
  const turns = new Turns();
  const room = new PushRoom();
  function storeOf(target: string): PushStore {
    if (root === null) throw new TypeError('this source keeps no pushed commits');
    return new PushStore(join(root, target));
  }
  const inTurn = <T>(target: string, signal: AbortSignal, work: (pushed: Pushed) => Promise<Outcome<T>>) =>
    turns.take(target, async (): Promise<Outcome<T>> => {
      const store = storeOf(target);
      const [opened, index] = [await open(signal, target), await store.index()];
      if (!opened.ok) return opened;
      if (!index.ok) return index;
      const cache = new PushedCache(opened.value.git, join(opened.value.caches, `${target}.pushed`), store, signal);
      return work({ store, cache, index: index.value });
    });

  return {
    port: {
      pushed: (target, signal) => inTurn(target, signal, knownCommits),
      readPushed: (target, choose, signal) => inTurn(target, signal, (pushed) => readPushedFiles(pushed, choose)),
      forgetPushed: (target, signal) =>
        inTurn(target, signal, async ({ store, cache }) => {
          await removeTree(dirname(cache.repository.directory));
          return ok(await removeTree(store.directory));
        }),
      async hasPushed(target, commit) {
        const index = await storeOf(target).index();
        return index.ok && index.value.commits.includes(commit);
      },
      setPushedHead: (target, head) =>
        turns.take(target, async (): Promise<Outcome<unknown>> => {
          const store = storeOf(target);
          const index = await store.index();
          // Leave a damaged index alone, because it already makes every deployment fail.
          if (!index.ok || index.value.head === head) return ok(null);
          await makeDirectory(store.directory);
          return store.save({ ...index.value, head });
        }),
      packPushed: (wanted, use, signal) =>
        inTurn(wanted.target, signal, async (pushed) => (await packCommit(pushed, wanted, use)) ?? notPushed(wanted)),
      async push(push, bytes, signal) {
        const store = storeOf(push.target);
        try {
          return await room.lend(push, store, bytes, (bounded) =>
            store.withPack(bounded, (pack) => inTurn(push.target, signal, (pushed) => acceptPush(pushed, push, pack))),
          );
        } finally {
          await turns.take(push.target, () => store.sweep());
        }
      },
    },
    async reading(wanted, signal, read) {
      const { target, origin, commit, push = false } = wanted;
      if (origin !== PUSHED_ORIGIN) {
        const index = push && commit !== null ? await storeOf(target).index() : null;
        if (index?.ok !== true || !index.value.commits.some((one) => one === commit)) return read(null);
      }
      return inTurn(target, signal, async (pushed) => {
        const head = await pushedHead(pushed, commit);
        if (!head.ok) return head;
        if (head.value === null) return notPushed(wanted);
        return read({ directory: pushed.cache.repository.directory, head: head.value, tags: pushed.index.tags ?? [] });
      });
    },
  };
}

export function notPushed({ target, commit }: Pick<Wanted, 'target' | 'commit'>): Outcome<never> {
  const what = commit === null ? 'No commit has' : `The commit ${commit} has not`;
  const ref = commit === null ? '' : ` --ref ${commit}`;
  const remedy = `Push it from a clone: idunn up ${target} --from DIRECTORY${ref}`;
  return refused(refusal('source-commit-missing', `${what} been pushed to ${target}.`, { remedy }));
}
