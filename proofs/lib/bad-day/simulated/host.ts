// Ports that plan, migrate, back up and restore the modelled app. They find out no more than the real drivers do.
import assert from 'node:assert/strict';
import type {
  DatabaseFindings,
  EnginePorts,
  MigrationEnd,
  MigrationPort,
  RestorePort,
  StateChange,
} from '@idunn/authority';
import { traitsOf } from '@idunn/config';
import { absent, ok, refusal, refused, seen } from '@idunn/kernel';
import type { EngineInstance, World } from '@idunn/simulator/testing';
import { type Data, type Disk, migrate, missingFrom, showsPage } from './data.ts';
import { SERVICE, type Sources, variableOf } from './sources.ts';

export interface Machine {
  readonly world: World;
  readonly disk: Disk;
  readonly sources: Sources;
}

const MIGRATION_MS = 20;

export function withApp(machine: Machine, instance: EngineInstance, ports: EnginePorts): EnginePorts {
  const { world, disk, sources } = machine;
  const { release, workload, channel } = ports;
  return {
    ...ports,
    release: {
      ...release,
      async plan(order, signal) {
        if (order.retained === undefined) {
          return instance.effect('plan', () => ok({ plan: sources.planOf(order.ref), fetchMs: 0 }));
        }
        const planned = await release.plan(order, signal);
        if (!planned.ok || variableOf(planned.value.plan) === null || sources.variable !== null) return planned;
        const remedy = `Build the commit again: idunn up ${SERVICE} --ref ${planned.value.plan.source.commit}`;
        return refused(refusal('grant-withdrawn', 'The binding no longer has the variable.', { remedy }));
      },
    },
    workload: {
      ...workload,
      start(request) {
        const { activation } = request.activation;
        sources.launched.set(activation, world.plans.get(request.release) ?? assert.fail());
        if (request.runsOneOffs !== true) disk.runs.set(activation, 'void');
        return workload.start(request);
      },
      stopKept: () =>
        instance.effect('stop-kept', () => ({ kind: 'gone', proof: 'tree-empty', forced: false }) as const),
    },
    channel: {
      ...channel,
      // A project's one-off container migrates after the grant, and its failure ends the launch.
      grant(activation, grant) {
        const [plan, process] = [sources.launched.get(activation), world.processes.get(activation)];
        if (instance.alive && plan && process?.alive) {
          disk.migrateOnce(activation, sources.codeOf(plan));
          if (disk.runs.get(activation) === 'failed') world.end(process, false);
        }
        return channel.grant(activation, grant);
      },
    },
    migration: { ...trials(machine, instance), ...liveMigration(machine, instance) },
    restore: restoring(machine, ports.restore ?? assert.fail()),
  };
}

const NO_LOSS = { places: [], folders: [], uncounted: [] };

function trials(machine: Machine, instance: EngineInstance): Pick<MigrationPort, 'rehearse' | 'inspect'> {
  const { disk, sources } = machine;
  const copyFor = ({ plan, migrations }: Pick<StateChange, 'plan' | 'migrations'>) =>
    migrations.length === 0 ? { data: disk.data, succeeded: true } : migrate(sources.codeOf(plan), disk.data, 'copy');
  return {
    rehearse: (change) =>
      instance.effect('rehearse-migration', () => {
        const { data, succeeded } = copyFor(change);
        if (!succeeded) return refused(refusal('migration-failed', 'It failed on the copy.'));
        if (sources.codeOf(change.plan).bug === 'start') return refused(refusal('rehearsal-failed', 'It exited.'));
        const found = traitsOf(change.plan.state).comparesEveryRelease
          ? { database: findingsOf(machine, change, data) }
          : change.isSkippable && data === disk.data && ({ changedNothing: true } as const);
        return ok({ expectedGapMs: MIGRATION_MS, ...found });
      }),
    inspect: (change) =>
      instance.effect('replay', () => {
        const works = showsPage(sources.codeOf(change.plan), copyFor(change).data);
        const tries = works === (change.orders.repeated === 'working') ? 3 : 1;
        const answer = works ? { status: 200, fault: null } : ({ status: 500, fault: 'error' } as const);
        const page = { ...answer, tries, location: null, neededNetwork: false, output: [] };
        // No simulated version deletes rows at its start.
        return ok({
          pages: change.orders.requests.map(() => page),
          ...(change.orders.countsData && { data: NO_LOSS }),
        });
      }),
  };
}

function findingsOf(
  { disk, sources }: Machine,
  { plan, release, incumbent }: StateChange,
  copy: Data,
): DatabaseFindings {
  const nothing = { copiedBytes: 0, copyMs: 0, leftOut: [], migrationMs: 0, breaksNew: [] };
  if (traitsOf(plan.state).keepsUnchanged) {
    const survives = incumbent === undefined || showsPage(sources.codeOf(incumbent.plan), copy);
    return { ...nothing, changesState: true, changes: ['replaces web'], breaksOld: survives ? [] : ['its page fails'] };
  }
  const first = disk.firstColumns.get(release) ?? copy.columns;
  disk.firstColumns.set(release, first);
  const dropsOf = (columns: readonly string[]): string[] =>
    missingFrom(copy.columns, columns).map((one) => `drops ${one}`);
  const breaksOld = dropsOf(disk.data.columns);
  const changes = [...breaksOld, ...missingFrom(disk.data.columns, copy.columns).map((one) => `adds ${one}`)];
  const breaksNew = release === incumbent?.release ? [] : dropsOf(first);
  return { ...nothing, changesState: changes.length > 0, changes, breaksOld, breaksNew };
}

function liveMigration({ world, disk, sources }: Machine, instance: EngineInstance): Omit<MigrationPort, 'rehearse'> {
  function endOf(id: string): MigrationEnd | null {
    const outcome = disk.runs.get(id) ?? 'void';
    return outcome === 'void' ? null : { outcome, tookMs: MIGRATION_MS, detail: `It ${outcome}.` };
  }
  return {
    backUp: (grant) =>
      instance.effect('back-up', () => {
        const file = `/backups/${grant.id}`;
        disk.backUp(file, 'deployment', world.time.clock.wallMs(), { revision: grant.plan.source.commit, ...grant });
        return ok({ file, digest: file });
      }),
    run: ({ id, plan, migrations }) =>
      instance.effect('migrate', () => {
        if (migrations.some((place) => plan.transition?.migrations[place]?.run))
          disk.migrateOnce(id, sources.codeOf(plan));
        else if (!disk.runs.has(id)) disk.runs.set(id, 'succeeded');
        const end = endOf(id);
        return end === null ? refused(refusal('migration-grant-void', 'It was revoked.')) : ok(end);
      }),
    revoke: ({ id }) =>
      instance.effect('revoke-migration', () => {
        if (!disk.runs.has(id)) disk.runs.set(id, 'void');
        const end = endOf(id);
        return end === null ? absent : seen(end);
      }),
    isUnchanged: ({ id }) =>
      instance.effect('compare-state', () => disk.backups.get(`/backups/${id}`)?.data === disk.data),
  };
}

function restoring({ world, disk }: Machine, port: RestorePort): RestorePort {
  return {
    async verify(request, signal) {
      const [verified, backup] = [await port.verify(request, signal), disk.backups.get(request.file)];
      if (backup === undefined) return refused(refusal('backup-unreadable', `${request.file} does not exist.`));
      return verified.ok ? ok({ ...verified.value, takenAt: backup.takenAt, ...backup.version }) : verified;
    },
    async replace(request, signal) {
      const { id, file, plan, replaced } = request;
      const result = await port.replace(request, signal);
      if (!result.ok || disk.restores.has(id)) return result;
      disk.restores.add(id);
      disk.backUp(`/backups/${id}`, 'replaced', world.time.clock.wallMs(), {
        revision: plan.source.commit,
        ...replaced,
      });
      disk.data = disk.backups.get(file)?.data ?? assert.fail();
      return result;
    },
  };
}
