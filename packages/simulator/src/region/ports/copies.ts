import { absent, type Evidence, type Outcome, ok, seen, unknown } from '@idunn/kernel';
import type { Copies, Copy, Following, Installed, InstallRequest, Mark } from '@idunn/region';
import type { DaemonInstance } from '../world/daemon-instance.ts';
import { type Commit, committed, holds } from '../world/data.ts';
import { no } from '../world/refusal.ts';
import type { StoredUpload } from '../world/store.ts';
import { readBucket } from './bucket.ts';
import { startCopier } from './copier.ts';

const STORE = 'db';
/** The rest between two rounds before a move. */
const HASTENED_MS = 2_000;

const copyOf = (stamp: number, { position, untilMs }: StoredUpload): Copy => ({
  stamp,
  positions: { [STORE]: position },
  untilMs,
});

/** The simulated copy driver, with one database for each service. Its in-memory state is lost when the daemon dies. */
export function fakeCopies(daemon: DaemonInstance): Copies {
  const { machine } = daemon;
  const { world, run, disk } = machine;
  const followers = new Map<string, Following>();
  const sent = new Set<string>();
  const { roundMs } = world.backgroundFaults;
  const listeners: ((service: string) => void)[] = [];
  const tell = (service: string): void => void daemon.after(0, () => listeners.forEach((told) => told(service)));
  const write = (service: string, mark: Mark): void => machine.place(service, committed(machine.dataOf(service), mark));

  const fetch = (service: string, { stamp, positions }: Copy): Promise<Evidence<Commit>> =>
    readBucket(daemon, () => {
      const upload = world.store.uploads(service, stamp).find(({ position }) => position === positions[STORE]);
      return upload === undefined ? absent : seen(upload.data);
    });

  function expectNoProgram(call: string, service: string): void {
    if (!machine.programs.has(service)) return;
    world.ledger.note({ kind: 'fault', detail: `${machine.name} calls ${call} of ${service} while its program runs` });
  }

  function setAside(service: string, isKept: boolean): void {
    const data = machine.dataOf(service);
    machine.place(service, null);
    if (data === null || !isKept) return;
    disk.kept = [...disk.kept, { service, stamp: data.mark?.stamp ?? 1, path: `/kept/${service}`, lastWriteMs: null }];
    tell(service);
  }

  async function finish(service: string, mark: Mark, withinMs: number): Promise<Outcome<Copy>> {
    expectNoProgram('finish', service);
    world.ledger.note({ kind: 'last-copy', run, service });
    write(service, mark);
    await daemon.point(`amid finish ${service}`);
    if (!machine.copiers.has(service)) startCopier(machine, service, mark.stamp, () => {});
    const copier = machine.copiers.get(service);
    if (copier !== undefined) copier.isFlushing = true;
    for (let waitedMs = 0; waitedMs < withinMs; waitedMs += 100) {
      await daemon.sleep(100);
      if (copier?.sent?.data !== machine.dataOf(service)) continue;
      machine.copiers.delete(service);
      return ok(copyOf(copier.stamp, copier.sent));
    }
    machine.copiers.delete(service);
    return no('The last writes could not be stored in time.');
  }

  async function flush(service: string, withinMs: number): Promise<Outcome<Copy>> {
    const [data, untilMs] = [machine.dataOf(service), machine.wallMs()];
    for (let waitedMs = 0; waitedMs < withinMs; waitedMs += 100) {
      const copier = machine.copiers.get(service);
      if (data && copier?.sent && holds(copier.sent.data, data))
        return ok(copyOf(copier.stamp, { ...copier.sent, untilMs }));
      if (copier !== undefined) copier.isAwaited = true;
      await daemon.sleep(100);
    }
    return no('The writes could not be stored in time.');
  }

  async function install(service: string, request: InstallRequest): Promise<Outcome<Installed>> {
    const local = machine.dataOf(service);
    if (local?.mark?.stamp === request.stamp) return ok({ mark: local.mark, bytes: local.length, fetched: false });
    expectNoProgram('install', service);
    followers.delete(service);
    let data = local;
    const fetched = request.marker === null || local?.mark?.marker !== request.marker;
    if (fetched) {
      if (request.copy === null) return no('There is no copy, and no data with the marker.');
      const copy = await fetch(service, request.copy);
      if (copy.kind !== 'seen') return no('The copy could not be fetched.');
      data = copy.value;
      if (request.released && data.mark?.marker !== request.marker) return no('The copy lacks the marker.');
      setAside(service, true);
      await daemon.point(`amid install ${service}`);
    }
    const marked = fetched && roundMs !== undefined ? undefined : data?.mark?.release;
    const mark = { stamp: request.stamp, marker: null, release: marked ?? request.release };
    world.ledger.note({ kind: 'installed', run, service, data, fetched });
    machine.place(service, committed(data, mark));
    return ok({ mark, bytes: data?.length ?? 0, fetched });
  }

  function catchUp(service: string, follower: Following): void {
    daemon.after(world.dice.between(100, 1_500), () => {
      if (followers.get(service) !== follower) return;
      const isThere = world.reachesBucket(machine) && world.store.uploads(service, follower.stamp).length > 0;
      if (!isThere) return catchUp(service, follower);
      followers.set(service, { ...follower, state: 'current' });
      tell(service);
    });
  }

  return {
    mark: (service) =>
      daemon.read(() => {
        const mark = machine.dataOf(service)?.mark ?? null;
        return mark === null ? absent : seen(mark);
      }),
    writeMark: (service, mark) =>
      daemon.attempt(`writeMark ${service}`, () => {
        write(service, mark);
        return ok('written');
      }),
    send: (service, stamp) =>
      daemon.attempt(`send ${service}`, () => {
        if (machine.copiers.get(service)?.stamp !== stamp) startCopier(machine, service, stamp, () => tell(service));
        sent.add(service);
        return ok('sending');
      }),
    sending(service) {
      const copier = machine.copiers.get(service);
      if (copier === undefined || !sent.has(service)) return null;
      const { stamp, sent: last } = copier;
      const positions = last === null ? {} : copyOf(stamp, last).positions;
      const round = roundMs !== undefined && { dueMs: copier.dueMs, round: { everyMs: roundMs, frozenMs: 0 } };
      const untilMs = last?.untilMs ?? null;
      return { stamp, whole: last !== null, percent: null, positions, untilMs, ...round, problem: null };
    },
    hasten(service) {
      const copier = machine.copiers.get(service);
      if (copier?.sent) copier.dueMs = Math.min(copier.dueMs, copier.sent.untilMs + HASTENED_MS);
    },
    flush: (service, withinMs) => daemon.attempt(`flush ${service}`, () => flush(service, withinMs)),
    finish: (service, mark, withinMs) => daemon.attempt(`finish ${service}`, () => finish(service, mark, withinMs)),
    halt: (service) =>
      daemon.attempt(`halt ${service}`, () => {
        machine.copiers.delete(service);
        followers.delete(service);
        return ok('halted');
      }),
    newest: (service, stamp) =>
      readBucket(daemon, () => {
        const upload = world.store.uploads(service, stamp).at(-1);
        return upload === undefined ? absent : seen(copyOf(stamp, upload));
      }),
    async reaches(service, copy) {
      const data = await fetch(service, copy);
      return data.kind === 'seen' ? seen(holds(machine.dataOf(service), data.value)) : unknown('No copy was read.');
    },
    follow: (service, stamp, pace) =>
      daemon.attempt(`follow ${service}`, () => {
        const known = followers.get(service);
        if (known?.stamp === stamp && known.pace === pace) return ok('following');
        const follower: Following = { stamp, pace, state: 'fetching', problem: null };
        followers.set(service, follower);
        catchUp(service, follower);
        return ok('following');
      }),
    following: (service) => followers.get(service) ?? null,
    install: (service, request) => daemon.attempt(`install ${service}`, () => install(service, request)),
    setAside: (service, released) =>
      daemon.attempt(`setAside ${service}`, () => {
        expectNoProgram('setAside', service);
        const data = machine.dataOf(service);
        if (data !== null && released !== null) world.ledger.note({ kind: 'discarded', run, service, data });
        setAside(service, released === null);
        return ok('set-aside');
      }),
    kept: () => disk.kept,
    dismiss: (service) =>
      daemon.attempt(`dismiss ${service}`, () => {
        disk.kept = disk.kept.filter((kept) => kept.service !== service);
        return ok('dismissed');
      }),
    subscribe: (listener) => void listeners.push(listener),
  };
}
