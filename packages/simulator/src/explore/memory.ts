import type { Memory } from '@idunn/authority';
import { type Records, recordOf } from './records.ts';

/**
 * Before a handover, drops cached readings so that each is read again. Also clears waits that ended when an effect
 * began.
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

/** Decisions continue while these effects are in progress. */
const LONG = /^(?:plan|materialize|seal|rehearse|open-channel)(?: |$)/;

const HANDOVER: ReadonlySet<string> = new Set([
  'incumbent-fenced',
  'write-lease-granted',
  'ready-observed',
  'route-published',
  'route-observed',
  'returning',
]);
