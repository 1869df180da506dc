import { setTimeout as pause } from 'node:timers/promises';
import { cpuPercent, ownPrograms } from '../../proofs/lib/idle.ts';
import { claim, round } from '../../proofs/lib/proof.ts';
import { addSleepers } from '../../proofs/lib/sleepers.ts';
import { withFleet } from '../../proofs/lib/stage.ts';
import type { Benchmark, Figure } from '../lib/benchmark.ts';
import { callsOf, countSyscalls, NO_STRACE } from './syscalls.ts';

/** After the last deployment: drains, first presences and clean-up are over. */
const CALM_MS = { quick: 2_000, whole: 30_000 };
/** Whole spans hold two presences of every target; they are told every 120 s. */
const SPAN_MS = { quick: 6_000, whole: 240_000 };
const MOST_PERCENT = 1;
const TRACED_MS = 6_000;
/** For each target and second, about four times the usual. A timer or a read of a file for each breaks them. */
const MOST = { wakeUps: 0.5, syscalls: 3 };

const figure = (name: string, unit: string, value: number): Figure => ({ name, of: 'Idunn', unit, samples: [value] });

export const benchmark: Benchmark = {
  about: 'CPU, wake-ups and system calls with 1,000 idle targets',
  onRequest: true,
  prepare: () => NO_STRACE || undefined,
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const span = quick ? 'quick' : 'whole';
      await fleet.daemon();
      const targets = await addSleepers(fleet, quick ? 100 : 1_000, note);
      await pause(CALM_MS[span]);
      const used = await cpuPercent(fleet, SPAN_MS[span]);
      note(JSON.stringify(used));
      const { daemon = Number.NaN, observer = Number.NaN, router = Number.NaN } = used;
      const cpu = round(daemon + observer + router);
      // After the span, because tracing costs the programs time.
      const own = ownPrograms(fleet);
      const calls = await countSyscalls([own.daemon, own.observer, own.router], () => pause(TRACED_MS));
      const rateOf = (names: RegExp) => round(callsOf(calls, names) / targets.length / (TRACED_MS / 1_000));
      const [wakeUps, syscalls] = [rateOf(/^epoll_p?wait2?$/), rateOf(/./)];
      return {
        figures: [
          ...Object.entries(used).map(([name, percent]) => figure(`CPU of the ${name}`, '%', percent)),
          figure('wake-ups for each target', '1/s', wakeUps),
          figure('system calls for each target', '1/s', syscalls),
        ],
        conditions: [
          `${targets.length} targets were idle for ${SPAN_MS[span] / 1_000} s. The limits leave out the attendant.`,
        ],
        claims: [
          claim(
            `at most ${MOST.wakeUps} wake-ups for each target and second (${wakeUps})`,
            wakeUps > 0 && wakeUps <= MOST.wakeUps,
          ),
          claim(
            `at most ${MOST.syscalls} system calls for each target and second (${syscalls})`,
            syscalls <= MOST.syscalls,
          ),
          // So soon after the deployments nothing is idle yet: only a full run judges the CPU.
          ...(quick ? [] : [claim(`less than ${MOST_PERCENT} % of a core (${cpu} %)`, cpu < MOST_PERCENT)]),
        ],
      };
    }),
};
