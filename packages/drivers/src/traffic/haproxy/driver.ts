import { join } from 'node:path';
import type { RoutePort, Staged } from '@idunn/authority';
import type { HaproxySettings } from '@idunn/config';
import { absent, type Evidence, type Outcome, ok, pause, refusal, refused, seen, Turns, unknown } from '@idunn/kernel';
import type { RouteRecord, Snapshot } from '@idunn/router';
import type { ProxyDriver, ProxyOptions } from '../proxies/port.ts';
import {
  type ProxyRoutes,
  readRoutes,
  recordOf,
  routeStateOf,
  servedIn,
  withoutRoute,
  withPublished,
  withStaged,
  writeRoutes,
} from '../proxies/records.ts';
import { admitContract, isOff } from './admit.ts';
import { certificatesOf } from './certificates.ts';
import { Master, type Processes } from './master.ts';
import { backendOf, fileOf, launchOf, serverOf, shortDigest, stemOf } from './names.ts';
import { observeRequest, observeStream } from './observe.ts';
import { fileStanding, validate, writeFiles } from './own-files.ts';
import { readRoute } from './reading.ts';
import { render } from './render.ts';
import { openTowards, Switches } from './switches.ts';

export interface HaproxyDriver extends ProxyDriver {
  drain: NonNullable<RoutePort['drain']>;
  /** The recorded routes, without asking HAProxy. */
  records(): readonly RouteRecord[];
  /** Reloads HAProxy if a certificate's files differ from the pair that it serves. Runs every minute. */
  renew(): Promise<void>;
}

/**
 * For this long before a reload, responses close their connections. The reload would otherwise close them during a
 * request.
 */
const CLOSING_MS = 100;
/** How long a reload waits for another route's hold to end, before the caller must retry. */
const CALM = { withinMs: 2_000, everyMs: 20 };
const RENEW_MS = 60_000;
/** Delay after a failed repair, because each attempt may reload all of the operator's HAProxy. */
const REPAIR_AGAIN_MS = 30_000;

const evidence = <T>(outcome: Outcome<T>): Evidence<T> =>
  outcome.ok ? seen(outcome.value) : unknown(outcome.refusal.reason);

/**
 * Whether the route has no members and HAProxy is stopped. Callers count that as success, so that a target can be taken
 * down or moved to another driver without HAProxy.
 */
const isEmptyAndOff = async ({ contract, members }: Snapshot, masterAnswer: Outcome<unknown>): Promise<boolean> =>
  members.length === 0 && isOff(contract, masterAnswer);

export function createHaproxyDriver(options: ProxyOptions, settings: HaproxySettings): HaproxyDriver {
  const { timers } = options;
  const context = { ...settings, fleet: options.fleet };
  const file = join(options.directory, 'routes.json');
  const master = new Master(context.socket, timers);
  const switches = new Switches(context, master, options);
  const turns = new Turns();
  /** By route and incarnation: the timer that closes the remaining connections at the end of a drain. */
  const cuts = new Map<string, { readonly atMs: number; readonly withdraw: () => void }>();
  let storedRoutes = readRoutes(file);
  let repairAtMs = 0;
  let cancelRenewal = timers.after(RENEW_MS, renewForEver);

  /** Serializes operations, so that none sees our own reload or a half-finished switch. */
  const inTurn = <T>(act: (table: ProxyRoutes) => Promise<Outcome<T>>): Promise<Outcome<T>> =>
    turns.take('', async () => {
      if (!storedRoutes.ok) storedRoutes = readRoutes(file);
      return storedRoutes.ok ? act(storedRoutes.value) : storedRoutes;
    });
  const records = (): readonly RouteRecord[] => (storedRoutes.ok ? storedRoutes.value.routes : []);

  async function saveRoutes(table: ProxyRoutes): Promise<Outcome<'written'>> {
    const written = await writeRoutes(file, table);
    storedRoutes = written.ok ? ok(table) : readRoutes(file);
    return written;
  }

  async function inWorker<T>(act: (worker: number) => Promise<Outcome<T>>): Promise<Outcome<T>> {
    const processes = await master.processes();
    return processes.ok ? act(processes.value.current) : processes;
  }

  /** Whether the worker runs the configuration rendered from the recorded routes, ignoring the servers. */
  async function isLoaded(worker: number, table: ProxyRoutes): Promise<Outcome<boolean>> {
    const shape = await master.variables(worker, `proc.${stemOf(context)}_shape`);
    const served = servedIn(table);
    return shape.ok ? ok(shape.value[0] === (served.length === 0 ? undefined : render(context, served).shape)) : shape;
  }

  async function reload(before: Processes, table: ProxyRoutes): Promise<Outcome<'reloaded'>> {
    await master.tell(before.current, `set var proc.${stemOf(context)}_closing date(${20 * CLOSING_MS},ms)`);
    await pause(timers, CLOSING_MS);
    const after = await master.reload(before);
    const loaded = after.ok ? await isLoaded(after.value.current, table) : after;
    if (!loaded.ok) return loaded;
    options.log(`HAProxy was reloaded for ${fileOf(context, 'cfg')}`);
    return loaded.value
      ? ok('reloaded')
      : refused(refusal('haproxy-not-reloaded', `HAProxy does not read ${context.directory}.`));
  }

  /** A change that needs a reload waits for the switches of other routes to finish. */
  async function whenCalm<T>(change: (table: ProxyRoutes) => Promise<Outcome<T>>): Promise<Outcome<T>> {
    for (let waitedMs = 0; ; waitedMs += CALM.everyMs) {
      const changed = await inTurn(change);
      if (changed.ok || changed.refusal.code !== 'haproxy-busy' || waitedMs >= CALM.withinMs) return changed;
      await pause(timers, CALM.everyMs);
    }
  }

  /**
   * HAProxy's processes, and whether the recorded routes need a reload. An edited file always needs one, because it may
   * have been loaded.
   */
  async function survey(table: ProxyRoutes, route: string): Promise<Outcome<Processes & { readonly isDue: boolean }>> {
    const processes = await master.processes();
    if (!processes.ok) return processes;
    const loaded = await isLoaded(processes.value.current, table);
    if (!loaded.ok) return loaded;
    const isDue = !loaded.value || fileStanding(context) !== (servedIn(table).length === 0 ? 'missing' : 'own');
    const heldRoute = isDue ? switches.heldBeside(route) : undefined;
    if (heldRoute !== undefined)
      return refused(refusal('haproxy-busy', `Route ${heldRoute} is in the middle of a switch.`));
    return ok({ ...processes.value, isDue });
  }

  /**
   * Updates the record, the file and the running worker, then reloads. In this order, an HAProxy restart loses nothing,
   * wherever the daemon crashes (I6).
   */
  async function publish(before: ProxyRoutes, staged: Staged): Promise<Outcome<'published'>> {
    const change = withPublished(before, staged);
    if (!change.ok) return change;
    const { table, snapshot } = change.value;
    const route = snapshot.contract.name;
    const running = await survey(table, route);
    // If HAProxy is down, still write the files, so that it starts with the new member.
    if (!running.ok && running.refusal.code !== 'haproxy-not-running') return running;

    const written = await saveRoutesAndFiles(table);
    if (!written.ok) return written;
    if (!running.ok) return (await isEmptyAndOff(snapshot, running)) ? ok('published') : running;

    const { current, isDue } = running.value;
    // Switch the current worker even if a reload follows, because the requests that it holds stay with it.
    const flipped = await switches.flip(current, snapshot);
    if (!flipped.ok) return flipped;
    const reloaded = isDue ? await reload(running.value, table) : null;
    if (reloaded?.ok !== false) return ok('published');
    // Roll back, so that a file that HAProxy refused cannot break its next start.
    await saveRoutesAndFiles(before);
    await switches.flip(current, recordOf(before, route)?.served ?? { ...snapshot, members: [] });
    return reloaded;
  }

  async function saveRoutesAndFiles(table: ProxyRoutes): Promise<Outcome<'written'>> {
    const written = await saveRoutes(table);
    return written.ok ? writeFiles(context, table) : written;
  }

  /** Deletes the record last, because it tells the next daemon that the route belongs to HAProxy. */
  async function remove(before: ProxyRoutes, route: string): Promise<Outcome<'removed'>> {
    const record = recordOf(before, route);
    if (record === undefined) return ok('removed');
    const table = withoutRoute(before, route);
    const running = await survey(table, route);
    if (!running.ok && running.refusal.code !== 'haproxy-not-running') return running;
    const written = await writeFiles(context, table);
    if (!written.ok) return written;
    const reloaded = running.ok && running.value.isDue ? await reload(running.value, table) : written;
    const forgotten = reloaded.ok ? await saveRoutes(table) : reloaded;
    return forgotten.ok ? ok('removed') : forgotten;
  }

  async function withServed<T>(
    route: string,
    inspect: (served: Snapshot) => Promise<Evidence<T>>,
  ): Promise<Evidence<T>> {
    if (!storedRoutes.ok) storedRoutes = readRoutes(file);
    if (!storedRoutes.ok) return unknown(storedRoutes.refusal.reason);
    const record = recordOf(storedRoutes.value, route);
    return record === undefined || record.served === null ? absent : inspect(record.served);
  }

  const read: RoutePort['read'] = (route) =>
    turns.take('', () =>
      withServed(route, async (served) => {
        const state = await readRoute(context, master, served);
        if (await isEmptyAndOff(served, state)) return seen(routeStateOf(served, []));
        const lags = state.ok ? state.value.amiss?.kind === 'lagging' : state.refusal.code === 'haproxy-not-reloaded';
        if (lags || (state.ok && fileStanding(context) === 'missing')) void inTurn((table) => repair(table, route));
        return evidence(state);
      }),
    );

  /**
   * Republishes the recorded route, after a crash or a deleted file. Does nothing if the file was edited or a switch is
   * in progress (I9).
   */
  async function repair(table: ProxyRoutes, route: string): Promise<Outcome<string>> {
    const served = recordOf(table, route)?.served ?? null;
    const mustLeaveAlone = fileStanding(context) === 'edited' || switches.heldBeside(null) !== undefined;
    if (served === null || mustLeaveAlone || options.clock.monotonicMs() < repairAtMs) return ok('not now');
    const published = await publish(table, served);
    if (published.ok) return published;
    repairAtMs = options.clock.monotonicMs() + REPAIR_AGAIN_MS;
    options.log(`Route ${route} is not restored yet. ${published.refusal.reason}`);
    return published;
  }

  /** Counts the open connections to an incarnation. `cut` closes them, but spares servers that are still members. */
  const open = (route: string, incarnation: string, cut?: 'cut'): Promise<Evidence<number>> =>
    withServed(route, async ({ contract, members }) => {
      const matchesServer = (server: string): boolean =>
        launchOf(server)?.incarnation === incarnation &&
        (cut === undefined || !members.some((member) => serverOf(member) === server));
      const count = await openTowards(master, backendOf(context, route), matchesServer, cut);
      return (await isOff(contract, count)) ? seen(0) : evidence(count);
    });

  async function renew(): Promise<void> {
    const renewed = await inTurn(async (table): Promise<Outcome<string>> => {
      const tlsContracts = servedIn(table).flatMap(({ contract }) => (contract.tls === null ? [] : [contract]));
      if (tlsContracts.length === 0 || switches.heldBeside(null) !== undefined) return ok('not now');
      const processes = await master.processes();
      if (!processes.ok || fileStanding(context) !== 'own') return ok('not now');
      const loaded = await certificatesOf(context, master, processes.value.current, tlsContracts);
      // One unusable pair would fail the whole reload.
      if (!loaded.ok || loaded.value.some(({ state }) => state.problem !== null)) return ok('not now');
      return loaded.value.some(({ isRenewed }) => isRenewed) ? reload(processes.value, table) : ok('the same');
    });
    if (!renewed.ok) options.log(`A renewed certificate is not served yet. ${renewed.refusal.reason}`);
  }

  function renewForEver(): void {
    cancelRenewal = timers.after(RENEW_MS, renewForEver);
    void renew();
  }

  return {
    capabilities: { holdsRequests: true, countsOpenRequests: true, identifiesMember: true },
    records,
    renew,
    routes: async () => records().map(({ route }) => route),
    read,
    open: (route, incarnation) => open(route, incarnation),
    stage: (target, contract, members) =>
      inTurn(async (before) => {
        const change = withStaged(before, { target, contract, members });
        if (!change.ok) return change;
        const { table, snapshot } = change.value;
        const staged = { stage: snapshot.stage, generation: snapshot.generation };
        const { served = null, staged: earlier = null } = recordOf(before, contract.name) ?? {};

        // An edited file blocks only a new build. A service can always be restarted or taken down (I9).
        const bringsNewBuild = members.some(
          ({ incarnation }) => !served?.members.some((member) => member.incarnation === incarnation),
        );
        if (bringsNewBuild && fileStanding(context) === 'edited') {
          return refused(refusal('haproxy-file-edited', `${fileOf(context, 'cfg')} was edited by hand.`));
        }

        const processes = await master.processes();
        if (!processes.ok && !(await isEmptyAndOff(snapshot, processes))) return processes;
        if (earlier?.stage === snapshot.stage) return ok(staged);
        if (shortDigest(contract) !== shortDigest(served?.contract ?? null)) {
          const admitted = await admitContract(contract, servedIn(before));
          const ifPublished = admitted.ok ? withPublished(table, staged) : admitted;
          const valid = ifPublished.ok ? await validate(context, ifPublished.value.table) : ifPublished;
          if (!valid.ok) return valid;
        }

        const written = await saveRoutes(table);
        return written.ok ? ok(staged) : written;
      }),
    publish: (staged) => whenCalm((table) => publish(table, staged)),
    remove: (route) => whenCalm((table) => remove(table, route)),
    async hold(route, termMs, { waitMs = 0 } = {}) {
      const held = await inTurn(async (table) => {
        if ((recordOf(table, route)?.served ?? null) !== null)
          return inWorker((worker) => switches.hold(worker, route, termMs, waitMs));
        return refused(refusal('route-unknown', `HAProxy serves no route ${route}.`));
      });
      if (!held.ok) return held;
      if (records().some((record) => record.route === route && record.served?.contract.protocol === 'http')) {
        await switches.settle(held.value, route, termMs);
      }
      return ok('held');
    },
    async release(route) {
      const released = await inTurn(() => inWorker((worker) => switches.release(worker, route)));
      return released.ok ? ok('released') : released;
    },
    switchReport: (route) => switches.report(route),
    observe: (route, path, host) =>
      withServed(route, (served) =>
        path === null
          ? observeStream(options, { context, master }, served)
          : observeRequest(options, { context, master }, served, { path, host }),
      ),
    drain(route, incarnation, withinMs) {
      const key = `${route} ${incarnation}`;
      const atMs = options.clock.monotonicMs() + withinMs;
      // A repeated drain can only bring the forced disconnect forward.
      if (atMs < (cuts.get(key)?.atMs ?? Number.POSITIVE_INFINITY)) {
        cuts.get(key)?.withdraw();
        const cut = (): void => void open(route, incarnation, 'cut').finally(() => cuts.delete(key));
        cuts.set(key, { atMs, withdraw: timers.after(withinMs, cut) });
      }
      return open(route, incarnation).then((count) => {
        // Once drained, cancel the forced disconnect, because the same build may return and need a new drain.
        if (count.kind !== 'seen' || count.value > 0) return count;
        cuts.get(key)?.withdraw();
        cuts.delete(key);
        return count;
      });
    },
    close() {
      repairAtMs = Number.POSITIVE_INFINITY;
      cancelRenewal();
      for (const { withdraw } of cuts.values()) withdraw();
    },
  };
}
