import { keyOf, operationUser, type TargetRecord, WHOLE_FLEET } from '@idunn/authority';
import { explicitWaits, websitesOf } from '@idunn/config';
import { messageOf, ok, risingId, within } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import { checkCommand } from '../../access/api/ending-routes.ts';
import { readTargets } from '../../access/api/status.ts';
import { recordedPlan } from '../../apps/removal/records.ts';
import { saveValuesInUse } from '../../apps/variables/previous.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { readRecord } from '../../core/records.ts';
import { modeOf } from '../replay/orders.ts';
import { admittedDossier } from '../verify/dossier.ts';
import { lastLinesOf } from './last-lines.ts';
import type { OldVersionTrial } from './obstacles.ts';
import { failingInOldVersion, type OldVersion, tryOldVersion } from './old-version.ts';
import { versionSources } from './previous-secrets.ts';
import { readHistory } from './process-history.ts';
import { readingsOf } from './processes.ts';
import { areContainersUnseen } from './projects/containers.ts';
import { outageOf } from './providers.ts';
import type { ServedVersion, Watch } from './record.ts';
import { isStillLive } from './same-version.ts';
import { type SymptomSettings, type Watched, watchMsOf } from './watched.ts';
import { plansOf, wayBackReader } from './way-back.ts';

/** The most requests from before the switch that a watch reads. */
const BEFORE_LINES = 20_000;

/** A slow disk or a silent machine delays a verdict by at most this. */
const LAST_LINES_MS = 2_000;

/** Connects one watch to the records, the engine and the target's machine. */
export function worldOf(
  context: DaemonContext,
  { hosts }: Drivers,
  api: ApiParts,
  watch: Watch,
): Omit<Watched, 'keep' | 'suspect'> {
  const { store, fleet, machine } = context;
  const { target, shown } = watch;
  const { engine } = api;
  const status = async () => (await readTargets(api, [target]))[0];
  async function storeDown(): Promise<string | null> {
    const plan = (await admittedDossier(store, target))?.plan;
    if (!plan?.state) return null;
    const rows = await hosts.on(plan.machine).lease.read(plan.state);
    return rows.kind === 'unknown' ? rows.because : null;
  }
  async function oldVersion(good: ServedVersion): Promise<OldVersion | null> {
    const bound = fleet.last.fleet.bindings.get(target);
    const { live, old } = await plansOf(context, target, good);
    if (!live || !old || !bound) return null;
    const [settings, explicit] = [bound.binding.rehearsal, explicitWaits(bound)];
    return {
      deps: { ...api.routes, host: hosts.on(live.plan.machine), settings, explicit, clock: machine.clock },
      builds: {
        candidate: { plan: old.plan, release: old.release, migrations: [] },
        live: { plan: live.plan, release: live.release, migrations: [] },
      },
    };
  }
  async function readDeployment(): Promise<Pick<SymptomSettings, 'hasWebsite' | 'limitsAddresses' | 'isForced'>> {
    const recent = watch.versions.filter(
      ({ sinceMs, isLeft }) => !isLeft && sinceMs > Date.parse(shown.since) - watchMsOf(watch),
    );
    const records = await Promise.all(recent.map(({ transaction }) => readRecord(store, 'transaction', transaction)));
    const route = (await admittedDossier(store, target))?.plan.route;
    return {
      hasWebsite: route?.protocol === 'http',
      limitsAddresses: websitesOf(route).some(({ allow }) => allow !== undefined),
      isForced: records.some((tx) => tx?.request.kind === 'up' && tx.request.deployAnyway === true),
    };
  }
  let deployment: Awaited<ReturnType<typeof readDeployment>> | undefined;
  const trials = new Map<string, Promise<OldVersionTrial>>();
  return {
    clock: machine.clock,
    timers: machine.timers,
    accessLog: (since, signal) => api.routes.accessLog(target, { since, lines: BEFORE_LINES, follow: true }, signal),
    async circumstances() {
      const open = engine
        .incidents()
        .filter(({ subject, calmSince }) => !calmSince && [target, WHOLE_FLEET].includes(subject));
      const down = await storeDown().catch(messageOf);
      // The status comes first, so that a restore which ends in between shows in the record.
      const targetStatus = await status();
      const restoredMs = (await readRecord(store, 'target', target))?.restoredAt?.wallMs ?? 0;
      const hadRestore = targetStatus?.transaction?.kind === 'restore' || restoredMs > Date.parse(shown.since);
      const providers =
        targetStatus?.dependencies?.flatMap(({ provider }) => (provider === target ? [] : (provider ?? []))) ?? [];
      const times = { sinceMs: Date.parse(shown.since), nowMs: machine.clock.wallMs() };
      const statuses = providers.length === 0 ? [] : await readTargets(api, providers);
      const [providerOutage] = statuses.flatMap((provider) => outageOf(provider, times) ?? []);
      return { ...targetStatus, incidents: open.map(({ code }) => code), storeDown: down, hadRestore, providerOutage };
    },
    async symptomSettings() {
      const settings = fleet.last.fleet.bindings.get(target)?.binding.rehearsal;
      deployment ??= await readDeployment();
      return {
        ...deployment,
        mode: settings ? modeOf(settings, 'compare') : 'off',
        skipped: settings?.skip_paths ?? [],
      };
    },
    async processes() {
      const now = await status();
      const isCommanded = (now?.transaction?.kind ?? 'continuity') !== 'continuity';
      const isUnseen = now === undefined || Boolean(now.machine?.silentSince) || areContainersUnseen(now);
      if (isUnseen || isCommanded || now.hold !== null || api.sleep.isAsleep(target)) return null;
      return readingsOf(now, machine.clock.wallMs());
    },
    processHistory: () => readHistory(store, target),
    async lastLines(name) {
      const reading = new AbortController();
      const request = { target, name, sinceMs: watch.versions[1]?.untilMs ?? 0 };
      const lines = lastLinesOf(hosts.on(engine.machineOf(target)).logs, request, reading.signal);
      const read = await within(machine.timers, LAST_LINES_MS, lines).catch(() => []);
      reading.abort();
      return read === 'late' ? [] : read;
    },
    wayBack: wayBackReader(context, api, watch),
    tryOldVersion(good, demands, signal) {
      const key = `${good.release} ${demands.running !== undefined}`;
      const trial =
        trials.get(key) ??
        oldVersion(good)
          .then((old) => tryOldVersion(old, demands, signal))
          .catch((fault: unknown): OldVersionTrial => ({ kind: 'not-tried', because: messageOf(fault) }));
      trials.set(key, trial);
      return trial;
    },
    // If the machine does not answer, no page counts as failing in the old version, so none is excused.
    askOldVersion: async (good, requests, signal) =>
      failingInOldVersion(await oldVersion(good), requests, signal).catch(() => []),
    async keepSecretsBack(by) {
      const plan = await recordedPlan(store, target);
      return plan === null ? ok([]) : saveValuesInUse(context, plan, watch.versions[0]?.sinceMs ?? 0, by);
    },
    async submit(command, to) {
      const stored = await store.get(keyOf('target', target));
      const record = stored?.value as unknown as TargetRecord | undefined;
      const isRepeat = (await readRecord(store, 'operation', command.operationId)) !== null;
      // An operator's command comes first. If it deploys or stops the service, this watch is withdrawn.
      const isFree =
        record?.queue.length === 0 && (await isStillLive(versionSources(context), record, shown.transaction));
      if (!isRepeat && (!isFree || record.admitted === null)) return 'later';
      const checked = await checkCommand(api, command, ok('known'));
      if (!checked.ok) return checked.refusal.code === 'fleet-ending' ? 'later' : checked;
      if (to !== undefined)
        await context.secrets.previous.passOn(target, to.transaction, [operationUser(command.operationId)]);
      const receipt = await engine.submit({ ...command, ifGeneration: stored?.generation ?? 0 });
      return !receipt.ok && receipt.refusal.code === 'intake-uncertain' ? 'later' : receipt;
    },
    transaction: (id) => engine.transaction(id),
    freshId: () => risingId(machine.ids, machine.clock, 'op'),
  };
}
