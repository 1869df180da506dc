import { absent, ok, seen } from '@idunn/kernel';
import type { Copies, Copy, Following, Mark } from '@idunn/region';
import type { DaemonInstance } from '../world/daemon-instance.ts';
import { committed } from '../world/data.ts';

/** The copy driver for services whose only store is a database server. It uploads nothing, and stores only the mark. */
export function noCopies(daemon: DaemonInstance): Copies {
  const { machine } = daemon;
  const sent = new Map<string, number>();
  const followed = new Map<string, Following>();
  const copyOf = (stamp: number): Copy => ({ stamp, positions: {}, untilMs: machine.wallMs() });
  const markOf = (service: string): Mark | null => machine.dataOf(service)?.mark ?? null;
  const write = (service: string, mark: Mark): void => machine.place(service, committed(null, mark));
  const change = <const T>(name: string, result: T, effect: () => unknown) =>
    daemon.attempt(name, () => {
      effect();
      return ok(result);
    });
  return {
    mark: (service) =>
      daemon.read(() => {
        const mark = markOf(service);
        return mark === null ? absent : seen(mark);
      }),
    writeMark: (service, mark) => change(`writeMark ${service}`, 'written', () => write(service, mark)),
    send: (service, stamp) => change(`send ${service}`, 'sending', () => sent.set(service, stamp)),
    sending(service) {
      const stamp = sent.get(service);
      return stamp === undefined ? null : { ...copyOf(stamp), whole: true, percent: null, problem: null };
    },
    flush: (service) => daemon.attempt(`flush ${service}`, () => ok(copyOf(sent.get(service) ?? 0))),
    finish: (service, mark) =>
      change(`finish ${service}`, copyOf(mark.stamp), () => [write(service, mark), sent.delete(service)]),
    halt: (service) => change(`halt ${service}`, 'halted', () => [sent.delete(service), followed.delete(service)]),
    newest: (_service, stamp) => daemon.look(() => seen(copyOf(stamp))),
    reaches: () => daemon.look(() => seen(true)),
    follow: (service, stamp, pace) =>
      change(`follow ${service}`, 'following', () =>
        followed.set(service, { stamp, pace, state: 'current', problem: null }),
      ),
    following: (service) => followed.get(service) ?? null,
    install: (service, { stamp, marker, release }) =>
      daemon.attempt(`install ${service}`, () => {
        const local = markOf(service);
        const isOwn = local !== null && (local.stamp === stamp || (marker !== null && local.marker === marker));
        const mark = { stamp, marker: null, release: isOwn ? local.release : release };
        write(service, mark);
        followed.delete(service);
        return ok({ mark, bytes: 0, fetched: !isOwn });
      }),
    setAside: (service) => change(`setAside ${service}`, 'set-aside', () => machine.place(service, null)),
    kept: () => [],
    dismiss: () => Promise.resolve(ok('dismissed')),
    subscribe: () => {},
  };
}
