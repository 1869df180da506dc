import { keyOf, type TargetRecord, WHOLE_FLEET } from '@idunn/authority';
import { messageOf, ok, risingId } from '@idunn/kernel';
import { explicitWaits } from '@idunn/release';
import type { ApiParts } from '../api/deps.ts';
import { checkCommand } from '../api/ending-routes.ts';
import { readTargets } from '../api/status.ts';
import type { DaemonContext } from '../context.ts';
import type { Drivers } from '../drivers.ts';
import { readRecord, readServicePlan } from '../records.ts';
import { replay } from '../replay/replay.ts';
import { admittedDossier } from '../verify/dossier.ts';
import { type OldVersionTrial, PASSED } from './obstacles.ts';
import type { WatchRecord } from './record.ts';
import { isStillLive } from './still-live.ts';
import type { Watched } from './watch.ts';

/** The most requests from before the switch that a watch reads. */
const BEFORE_LINES = 20_000;

/** Connects one watch to the records, the engine and the target's machine. */
export function worldOf(
  { store, fleet, machine }: DaemonContext,
  { hosts }: Drivers,
  api: ApiParts,
  { target, shown, previous }: WatchRecord,
): Omit<Watched, 'keep' | 'suspect'> {
  const { engine } = api;
  const status = async () => (await readTargets(api, [target]))[0];
  async function storeDown(): Promise<string | null> {
    const plan = (await admittedDossier(store, target))?.plan;
    if (!plan?.state) return null;
    const rows = await hosts.on(plan.machine).lease.read(plan.state);
    return rows.kind === 'unknown' ? rows.because : null;
  }
  async function tryOldVersion(signal: AbortSignal): Promise<OldVersionTrial> {
    const admissions = (await readRecord(store, 'target', target))?.admissions ?? [];
    const [live, candidate] = await Promise.all(
      [admissions[0], admissions.find(({ release }) => release === previous?.release)].map(async (one) => {
        const plan = one && (await readServicePlan(store, one.plan));
        return plan && { plan, release: one.release, migrations: [] };
      }),
    );
    const bound = fleet.last.fleet.bindings.get(target);
    if (!live || !candidate || !bound) return { kind: 'not-tried', because: 'it is no longer kept' };
    const [{ rehearsal }, explicit] = [bound.binding, explicitWaits(bound)];
    const settings = { ...rehearsal, replay: rehearsal.replay === 'off' ? 'off' : 'stop' } as const;
    const deps = { ...api.routes, host: hosts.on(live.plan.machine), settings, explicit, clock: machine.clock };
    const done = await replay(deps, { candidate, live }, signal, () => undefined);
    if (!done.ok) return { kind: 'failed', because: done.refusal.reason.replace(/^.*?: |\.$/g, '') };
    const { tried, note, warnings } = done.value;
    return tried !== undefined && warnings.length === 0 ? PASSED : { kind: 'not-tried', because: warnings[0] ?? note };
  }
  let trial: Promise<OldVersionTrial> | undefined;
  return {
    clock: machine.clock,
    timers: machine.timers,
    accessLog: (since, signal) => api.routes.accessLog(target, { since, lines: BEFORE_LINES, follow: true }, signal),
    async circumstances() {
      const open = engine.incidents().filter(({ subject }) => subject === target || subject === WHOLE_FLEET);
      const down = await storeDown().catch(messageOf);
      // The status comes first, so that a restore which ends in between shows in the record.
      const now = await status();
      const restoredMs = (await readRecord(store, 'target', target))?.restoredAt?.wallMs ?? 0;
      const hadRestore = now?.transaction?.kind === 'restore' || restoredMs > Date.parse(shown.since);
      return { ...now, incidents: open.map(({ code }) => code), storeDown: down, hadRestore };
    },
    async wayBack() {
      return {
        isAllowed: fleet.last.fleet.bindings.get(target)?.binding.watch?.roll_back === true,
        isFrozen: (await status())?.freezes.length !== 0,
        deployed: await engine.transaction(shown.transaction),
        hasState: (await admittedDossier(store, target))?.plan.state !== null,
      };
    },
    tryOldVersion: (signal) =>
      (trial ??= tryOldVersion(signal).catch((fault) => ({ kind: 'not-tried', because: messageOf(fault) }))),
    async submit(command) {
      const held = await store.get(keyOf('target', target));
      const record = held?.value as unknown as TargetRecord | undefined;
      const isRepeat = (await readRecord(store, 'operation', command.operationId)) !== null;
      // An operator's command comes first. If it deploys or stops the service, this watch is withdrawn.
      const isFree = record?.queue.length === 0 && (await isStillLive(store, record, shown.transaction));
      if (!isRepeat && (!isFree || record.admitted === null)) return 'later';
      const checked = await checkCommand(api, command, ok('known'));
      if (!checked.ok) return checked.refusal.code === 'fleet-ending' ? 'later' : checked;
      const taken = await engine.submit({ ...command, ifGeneration: held?.generation ?? 0 });
      return !taken.ok && taken.refusal.code === 'intake-uncertain' ? 'later' : taken;
    },
    transaction: (id) => engine.transaction(id),
    freshId: () => risingId(machine.ids, machine.clock, 'op'),
  };
}
