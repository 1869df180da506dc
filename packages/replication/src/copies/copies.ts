import { absent, type Code, type Evidence, type Outcome, seen, Turns, within } from '@idunn/kernel';
import type { Copy, FollowPace } from '@idunn/region';
import { DatabaseCopier } from '../database-copies/driver.ts';
import { Asides } from './aside.ts';
import { all, attempt, look, must } from './attempt.ts';
import { install } from './install.ts';
import { readMark, writeMark } from './marks.ts';
import { restoreMoment } from './moment.ts';
import type { CopiesDriver, CopiesOptions } from './options.ts';
import { type CopiedStore, databasesOf, placesOf, type StorePlaces } from './places.ts';
import type { StoreCopier, StorePosition } from './store-copier.ts';
import { followingOf, sendingOf } from './together.ts';

const positionIn = (copy: Copy | null, { id }: CopiedStore): StorePosition | null => {
  const position = copy?.positions[id];
  return copy === null || position === undefined ? null : { stamp: copy.stamp, position };
};

/**
 * Implements the `Copies` port. Copies each store of a service with the copier for its kind, and manages the mark that
 * the stores share.
 */
export function createCopies(options: CopiesOptions): CopiesDriver {
  const { clock, timers, files, blocks } = options;
  const turns = new Turns();
  const ending = new AbortController();
  const listeners: ((service: string) => void)[] = [];
  const sent = new Map<string, { readonly stamp: number; readonly stores: readonly CopiedStore[] }>();
  const followed = new Map<string, { stamp: number; pace: FollowPace; stores: readonly CopiedStore[] }>();
  const changed = (service: string): void => {
    for (const listener of listeners) listener(service);
  };
  // The callback reads the mark only for the side effect: the read writes the mark into a database that lacks it.
  const databases = new DatabaseCopier(options, (service) => void driver.mark(service));
  const ofFiles = blocks === undefined ? [files] : [files, blocks];
  function copierOf({ kind, isExact }: CopiedStore): StoreCopier {
    if (kind === 'sqlite') return databases;
    if (isExact !== true) return files;
    if (blocks === undefined) throw new TypeError('an exact store needs a copier of blocks');
    return blocks;
  }
  const asides = new Asides(options, copierOf, changed);
  for (const copier of [databases, ...ofFiles]) copier.subscribe(changed);

  const inTurn = <T>(service: string, act: (places: StorePlaces) => Promise<T>): Promise<T> =>
    turns.take(service, async () => {
      ending.signal.throwIfAborted();
      await asides.finishMoving(service);
      return act(await placesOf(options, service));
    });
  const change = <T>(
    code: Code,
    service: string,
    what: string,
    act: (places: StorePlaces) => Promise<T>,
  ): Promise<Outcome<T>> => attempt(code, `The data of ${service} ${what}`, () => inTurn(service, act));

  const halt = (stores: readonly CopiedStore[]): Promise<unknown> =>
    all(stores.map(async (store) => must(await copierOf(store).halt(store))));
  /** The stores that were sent or followed but are no longer in `stores`, e.g. after a deployment. */
  const formerStores = (service: string, stores: readonly CopiedStore[]): readonly CopiedStore[] =>
    [...(sent.get(service)?.stores ?? []), ...(followed.get(service)?.stores ?? [])].filter(
      (old) =>
        !stores.some(
          ({ id, kind, root, path }) => [id, kind, root, path].join() === [old.id, old.kind, old.root, old.path].join(),
        ),
    );

  const haltAll = async (service: string, stores: readonly CopiedStore[]): Promise<void> => {
    await halt(formerStores(service, stores));
    await halt(stores);
    sent.delete(service);
    followed.delete(service);
  };

  /** Pairs each store's id with its result from `read`. Returns `null` if any store has no result. */
  const readEveryStore = <T>(
    stores: readonly CopiedStore[],
    read: (store: CopiedStore) => T | null,
  ): (readonly [string, T])[] | null => {
    const parts = stores.map((store) => [store.id, read(store)] as const);
    return parts.every((part): part is readonly [string, T] => part[1] !== null) ? parts : null;
  };

  const driver: CopiesDriver = {
    mark: (service) =>
      look(async () => {
        const mark = await inTurn(service, (places) => readMark(places, databases, sent.get(service)?.stamp));
        return mark === null ? absent : seen(mark);
      }),

    writeMark: (service, mark) =>
      change('copy-failed', service, 'cannot be marked', async (places) => {
        await places.stores[0]?.requireState?.();
        await writeMark(places, databases, mark);
        return 'written' as const;
      }),

    send: (service, stamp, source) =>
      change('copy-failed', service, 'cannot be copied', async ({ stores }) => {
        await halt(formerStores(service, stores));
        if (followed.has(service)) await haltAll(service, stores);
        sent.set(service, { stamp, stores });
        await all(
          stores.map(async (store) => must(await copierOf(store).send(store, stamp, positionIn(source, store)))),
        );
        return 'sending' as const;
      }),

    sending(service) {
      const copying = sent.get(service);
      const read = (store: CopiedStore) => {
        const sending = copierOf(store).sending(store);
        return sending && { ...sending, kind: store.kind };
      };
      const parts = copying && readEveryStore(copying.stores, read);
      return copying && parts ? sendingOf(copying.stamp, parts, clock.wallMs()) : null;
    },

    hasten(service) {
      for (const store of sent.get(service)?.stores ?? []) copierOf(store).hasten?.(store);
    },

    flush: (service, withinMs) =>
      attempt('copy-unfinished', `The data of ${service} is not all in the bucket`, async () => {
        const copying = sent.get(service);
        if (copying === undefined) throw new Error('its copying has not begun');
        const untilMs = clock.wallMs();
        const flushes = copying.stores.map(
          async (store) => [store.id, must(await copierOf(store).flush(store, withinMs))] as const,
        );
        return { stamp: copying.stamp, positions: Object.fromEntries(await all(flushes)), untilMs };
      }),

    finish(service, mark, withinMs) {
      const dueMs = clock.monotonicMs() + withinMs;
      const leftMs = (): number => dueMs - clock.monotonicMs();
      const finished = inTurn(service, async (places): Promise<Copy | 'late'> => {
        if (leftMs() <= 0) return 'late';
        await places.stores[0]?.requireState?.();
        await writeMark(places, databases, mark);
        const untilMs = clock.wallMs();
        const flushes = places.stores.map(async (store) => {
          // Time out slightly before the overall deadline, so that the refusal can give the cause.
          return [store.id, must(await copierOf(store).finish(store, mark.stamp, leftMs() * 0.95))] as const;
        });
        const positions = Object.fromEntries(await all(flushes));
        sent.delete(service);
        return { stamp: mark.stamp, positions, untilMs };
      });
      return attempt('copy-unfinished', `The data of ${service} is not all in the bucket`, async () => {
        const copy = await within(timers, withinMs, finished);
        if (copy === 'late') throw new Error(`it took more than ${withinMs} ms`);
        return copy;
      });
    },

    halt: (service) =>
      attempt('copy-failed', `The data of ${service} is still copied`, () =>
        turns.take(service, async () => {
          // A service whose package is no longer known may still have copiers.
          await haltAll(service, (await placesOf(options, service).catch(() => null))?.stores ?? []);
          return 'halted' as const;
        }),
      ),

    newest: (service, stamp) =>
      look(async (): Promise<Evidence<Copy>> => {
        const { stores } = await placesOf(options, service);
        const newestByStore = await all(stores.map((store) => copierOf(store).newest(store, stamp)));
        const lacking =
          newestByStore.find(({ kind }) => kind === 'unknown') ?? newestByStore.find(({ kind }) => kind === 'absent');
        if (lacking !== undefined && lacking.kind !== 'seen') return lacking;
        const values = newestByStore.flatMap((evidence) => (evidence.kind === 'seen' ? evidence.value : []));
        const positions = Object.fromEntries(values.map(({ position }, at) => [stores[at]?.id, position]));
        return seen({ stamp, positions, untilMs: Math.min(clock.wallMs(), ...values.map(({ untilMs }) => untilMs)) });
      }),

    reaches: (service, copy) =>
      look(() =>
        inTurn(service, async ({ stores }) => {
          for (const store of stores) {
            const at = positionIn(copy, store);
            const reached = at === null ? seen(true) : await copierOf(store).reaches(store, at);
            if (reached.kind !== 'seen' || !reached.value) return reached;
          }
          return seen(true);
        }),
      ),

    follow: (service, stamp, pace) =>
      change('copy-failed', service, 'cannot be followed', async ({ stores }) => {
        await halt(formerStores(service, stores));
        followed.set(service, { stamp, pace, stores });
        await all(stores.map(async (store) => must(await copierOf(store).follow(store, stamp, pace))));
        return 'following' as const;
      }),

    following(service) {
      const copying = followed.get(service);
      const parts = copying && readEveryStore(copying.stores, (store) => copierOf(store).following(store));
      return copying && parts ? followingOf(copying, parts) : null;
    },

    install: (service, request) =>
      change('copy-unfetched', service, 'cannot be put in its place', async (places) => {
        const installed = await install({ databases, copierOf, asides }, places, request);
        if (!installed.fetched && followed.has(service)) await haltAll(service, places.stores);
        followed.delete(service);
        return installed;
      }),

    setAside: (service, released) =>
      change('copy-failed', service, 'cannot be set aside', async (places) => {
        await all(databasesOf(places).map((store) => databases.release(store, true)));
        if (sent.has(service)) await haltAll(service, places.stores);
        await asides.put(places, released ?? 'unknown', released?.stamp ?? 1);
        return 'set-aside' as const;
      }),

    kept: () => asides.kept(),

    dismiss: (service) =>
      attempt('copy-failed', `What is kept of ${service} cannot be deleted`, () =>
        turns.take(service, async () => {
          await asides.finishMoving(service);
          await asides.dismiss(service);
          return 'dismissed' as const;
        }),
      ),

    subscribe: (listener) => void listeners.push(listener),

    restoreAt: (service, request) =>
      attempt('copy-unfetched', `The database ${request.store} of ${service} cannot be restored`, () =>
        restoreMoment(options, service, request, ending.signal),
      ),

    async close() {
      ending.abort();
      asides.close();
      await Promise.all([databases, ...ofFiles].map((copier) => copier.close()));
    },

    async end(withinMs) {
      ending.abort();
      asides.close();
      const flushes = [...sent.values()].flatMap(({ stamp, stores }) =>
        stores.filter(({ kind }) => kind === 'files').map((store) => copierOf(store).finish(store, stamp, withinMs)),
      );
      const closed = Promise.all(flushes).then(() => Promise.all(ofFiles.map((copier) => copier.close())));
      await Promise.all([databases.end(withinMs), closed]);
    },
  };
  return driver;
}
