import type { Memory } from '@idunn/authority';
import { type Records, recordOf } from './records.ts';

/**
 * Before a handover what is read is read each time: of the moment in which it may be used again nothing is made. What
 * was waited for before something was begun is over.
 */
export const readAnew = (memory: Memory, records: Records): Memory => ({
  ...memory,
  vigil: memory.vigil.running.length === 0 ? memory.vigil : { ...memory.vigil, rest: null },
  lanes: Object.fromEntries(
    Object.entries(memory.lanes).map(([id, run]) => {
      const phase = recordOf(records, 'transaction', id)?.state.phase ?? 'queued';
      const isBusy = run.running.some(([key]) => !LONG.test(key));
      const readings = HANDOVER.has(phase) ? run.readings : null;
      return [id, { ...run, readings, waiting: isBusy ? null : run.waiting }];
    }),
  ),
});

/** Decisions go on while these are under way. */
const LONG = /^(?:plan|materialize|seal|rehearse|open-channel)(?: |$)/;

const HANDOVER: ReadonlySet<string> = new Set([
  'incumbent-fenced',
  'write-lease-granted',
  'ready-observed',
  'route-published',
  'route-observed',
  'returning',
]);
