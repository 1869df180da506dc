import { type Answer, answered, OBSERVER, type Version } from '@idunn/client';
import type { InstallContext } from '../system/context.ts';
import { decline } from '../system/decline.ts';
import { maintain } from '../system/records-tool.ts';
import { controlUnit, type Unit } from '../system/unit.ts';
import { askVersion } from './check.ts';
import { nameOf } from './choose.ts';
import { saveIntent } from './fleet-state.ts';
import { daemonsOf, endObserver, endWalReader, examine, outliveTerminal, signal } from './processes.ts';
import { startThrough } from './run-command.ts';
import type { UpgradeEffects } from './steps.ts';
import { commandOf, type KeptVersion, linked, point } from './versions.ts';

/** A daemon forces its own exit after ten seconds. */
const STOP_MS = { orderly: 15_000, most: 30_000 };
const SETTLE_LIMIT_MS = 120_000;
const LOOK_MS = 100;

export interface UpgradeContext {
  readonly context: InstallContext;
  readonly versions: string;
  readonly unit: Unit | null;
  /** Reports a step to the user. */
  readonly say: (line: string) => void;
  readonly onRecordsAside: (file: string | null) => void;
}

export function upgradeEffects({ context, versions, unit, say, onRecordsAside }: UpgradeContext): UpgradeEffects {
  const { client, located, environment } = context;
  let allowInterrupts = (): void => undefined;
  return {
    save: (intent) => saveIntent(versions, intent),
    current: () => linked(versions, 'current'),
    point: (link, to) => point(versions, link, to),
    async runs(version) {
      const daemon = await client.version();
      return daemon.ok && (await isOf(daemon.value, version));
    },
    async stop() {
      // Neither Ctrl-C nor a broken ssh connection may leave the fleet without a daemon.
      outliveTerminal();
      allowInterrupts();
      allowInterrupts = environment.onInterrupt(() => say('going on until a daemon runs'));
      if ((await daemonsOf(located.directory)).length > 0) say('stopping the daemon; the services go on');
      const stopped = unit === null ? answered('no unit') : await controlUnit(unit, 'stop');
      return stopped.ok ? stopDaemons(context) : stopped;
    },
    saveRecords({ build }) {
      say('copying the records, for the way back');
      return maintain(located.directory, 'saveRecords', { build });
    },
    async fitRecords(version) {
      const check = await askVersion(context, versions, version);
      if (!check.ok) return check;
      if (check.value?.unreadable === null) return answered(null);
      // A daemon that predates named builds cannot read a newer observer's ticket, and would deploy nothing.
      if (version.unnamed === true) await endObserver(context.directories);
      const aside = await maintain(located.directory, 'returnRecords', { build: version.build });
      if (aside.ok && aside.value !== null) {
        say(`brought back the records from before the upgrade; the newer ones are in ${aside.value}`);
        onRecordsAside(aside.value);
      }
      return aside;
    },
    async regainRecords({ build }, aside) {
      const regained = await maintain(located.directory, 'regainRecords', { build, aside });
      if (regained.ok) {
        say('brought back the newer records; nothing is forgotten');
        onRecordsAside(null);
      }
      return regained;
    },
    endNewerHelpers: ({ root }) => endWalReader(context.directories, root),
    start() {
      say(unit === null ? 'starting the daemon' : `starting ${unit.name}`);
      return unit === null
        ? startThrough(commandOf(versions, 'current'), located.directory)
        : controlUnit(unit, 'start');
    },
    settle(version) {
      allowInterrupts();
      say(`waiting for the helpers of ${nameOf(version)}`);
      return settle(context, version);
    },
    async record({ id, back, from, to, reason, failure }) {
      await client.recordMaintenance({
        kind: failure === null ? 'upgrade.done' : 'upgrade.failed',
        upgrade: id,
        back,
        from,
        to: { version: to.version, build: to.build },
        ...(failure === null ? {} : { refusal: failure.code }),
        ...(reason === null ? {} : { reason }),
      });
    },
  };
}

const isOf = async (daemon: Version, { build }: KeptVersion): Promise<boolean> =>
  (daemon.build ?? (await examine(daemon)).installation?.build) === build;

const pause = ({ environment }: InstallContext): Promise<void> =>
  new Promise((resolve) => void environment.after(LOOK_MS, resolve));

async function stopDaemons(context: InstallContext): Promise<Answer<'gone'>> {
  const beganMs = context.environment.nowMs();
  for (;;) {
    const [pids, tookMs] = [await daemonsOf(context.located.directory), context.environment.nowMs() - beganMs];
    if (pids.length === 0) return answered('gone');
    if (tookMs > STOP_MS.most) {
      const remedy = 'Check that the fleet’s disks answer, and run idunn upgrade again.';
      return decline('daemon-already-running', `The daemon ${pids.join(', ')} does not end.`, { remedy });
    }
    for (const pid of pids) signal(pid, tookMs > STOP_MS.orderly ? 'SIGKILL' : 'SIGTERM');
    await pause(context);
  }
}

export async function settle(context: InstallContext, version: KeptVersion): Promise<Answer<readonly string[]>> {
  const { client, environment } = context;
  const untilMs = environment.nowMs() + SETTLE_LIMIT_MS;
  const first = await client.version();
  if (!first.ok) return first;
  for (;;) {
    const [daemon, status] = [await client.version(), await client.status()];
    if (!daemon.ok) return daemon;
    if (!status.ok) return status;
    if (daemon.value.pid !== first.value.pid || !(await isOf(daemon.value, version))) {
      return decline('daemon-start-failed', `Another daemon has taken the place of ${nameOf(version)}.`);
    }
    const observer = status.value.targets.find(({ target }) => target === OBSERVER);
    const isObserved = observer?.health === 'healthy' && observer.transaction === null;
    const outdated = daemon.value.outdated ?? (isObserved ? [] : [OBSERVER]);
    // The observer is deployed like any target, so a freeze stops it.
    const awaited = outdated.filter((helper) => helper !== OBSERVER || (observer?.freezes.length ?? 0) === 0);
    if (awaited.length === 0 || environment.nowMs() > untilMs) return answered(outdated);
    await pause(context);
  }
}
