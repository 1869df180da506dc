import { join } from 'node:path';
import { type Answer, answered, fleetIdIn, type Upgrade, type Version } from '@idunn/client';
import { decline, installedUnit, maintain, type Unit } from '@idunn/install/system';
import {
  carryOut,
  changesOf,
  checkMove,
  chooseMove,
  examine,
  keepOwn,
  linked,
  makeVersions,
  prune,
  runPackage,
  settle,
  standingOf,
  upgradeEffects,
  type VersionMove,
  versionsOf,
} from '@idunn/install/upgrade';
import { holdLock } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { beginUpdate } from '../region/update.ts';
import { confirmName } from '../render/confirm.ts';
import { printJson, printLines } from '../render/print.ts';
import { renderChanges, renderChecked, renderMove, renderUpgrade } from './render.ts';

export interface UpgradeOptions extends CommonOptions {
  readonly back?: boolean;
  readonly check?: boolean;
  readonly confirm?: string;
  readonly reason?: string;
  /** This CLI was installed from the package that was passed to another `idunn upgrade`. */
  readonly named?: boolean;
}

/** `idunn upgrade [PACKAGE]` and `idunn upgrade --back`. Both can be repeated after an interruption. */
export async function upgrade(
  environment: Environment,
  spec: string | undefined,
  options: UpgradeOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const versions = await versionsOf(context);
  await makeVersions(versions);
  const code = await (spec === undefined
    ? changeVersionUnderLock(context, versions, options)
    : upgradeToPackage(context, versions, spec, options));
  return code.ok ? code.value : refuse(environment, context.json, code.refusal);
}

/** `idunn __check-fleet`: the check that an upgrade runs with the new version. */
export async function checkFleet(environment: Environment, options: UpgradeOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, maintain(opened.value.located.directory, 'check', null), () => []);
}

function say({ environment, json }: Context, ...lines: readonly string[]): void {
  if (!json) printLines(environment.out, lines);
}

function upgradeToPackage(
  context: Context,
  versions: string,
  spec: string,
  { check, reason }: UpgradeOptions,
): Promise<Answer<number>> {
  say(context, `Preparing ${spec}…`);
  return runPackage(context, { spec, versions }, [
    '--fleet',
    context.located.directory,
    'upgrade',
    '--named',
    ...(context.json ? ['--json'] : []),
    ...(check === true ? ['--check'] : []),
    ...(reason === undefined ? [] : [`--reason=${reason}`]),
  ]);
}

async function changeVersionUnderLock(
  context: Context,
  versions: string,
  options: UpgradeOptions,
): Promise<Answer<number>> {
  const lock = holdLock(join(versions, 'upgrade.lock'));
  if (lock.kind === 'elsewhere') return decline('upgrade-running', 'Another command is upgrading the fleet.');
  if (lock.kind === 'failed') return decline('files-unusable', `${versions}: ${lock.because}`);
  try {
    return await changeVersion(context, versions, options);
  } finally {
    await prune(versions, context.directories.state).finally(() => lock.release());
  }
}

async function changeVersion(context: Context, versions: string, options: UpgradeOptions): Promise<Answer<number>> {
  const { environment, located } = context;
  const unit = await installedUnit(environment, located.directory);
  const daemon = await runningDaemon(context, unit);
  if (!daemon.ok) return daemon;

  const versionState = await standingOf(versions, daemon.value);
  const kind = options.named === true ? 'named' : 'own';
  const move = chooseMove(
    versionState,
    options.back === true ? { kind: 'back' } : { kind, version: await keepOwn(versions) },
  );
  if (!move.ok) return move;

  const { back, from, to } = move.value;
  const fleet = (await fleetIdIn(located.directory)) ?? '';
  const commonFields = {
    schema: 'idunn.upgrade/v1',
    fleet,
    back,
    from,
    to: { version: to.version, build: to.build },
  } as const;
  const report = (end: Pick<Upgrade, 'outcome'> & Partial<Upgrade>): Answer<number> =>
    answered(finish(context, { ...commonFields, outdated: [], recordsAside: null, refusal: null, ...end }, move.value));

  const isUpToDate = from?.build === to.build && (await linked(versions, 'current'))?.build === to.build;
  if (isUpToDate && versionState.pending === null && daemon.value !== null) {
    const outdated = await settle(context, to);
    return outdated.ok ? report({ outcome: 'unchanged', outdated: [...outdated.value] }) : outdated;
  }

  say(context, ...renderMove(fleet, move.value, context.style));
  const checked = move.value.failure === null ? await checkMove(context, versions, move.value) : answered(null);
  if (!checked.ok) return checked;
  const lost = checked.value?.lost ?? null;
  const lines = checked.value === null ? [] : renderChecked(checked.value, to);
  if (context.json && lost !== null) printLines(environment.err, lines);
  say(context, ...lines);
  const compared = checked.value === null ? {} : { changes: await changesOf(context, versions, move.value) };
  if (compared.changes) printLines(context.json ? environment.err : environment.out, renderChanges(compared.changes));

  if (options.check === true) return report({ outcome: 'checked', ...compared });
  if (lost !== null && lost.length > 0) {
    const question = { name: fleet, command: 'idunn upgrade --back', warning: [] };
    const unconfirmed = await confirmName(context, question, options.confirm);
    if (unconfirmed !== null) return answered(unconfirmed);
  }

  const begun = await beginUpdate(context);
  if (!begun.ok) return begun;
  let recordsAside: string | null = null;
  const effects = upgradeEffects({
    context,
    versions,
    unit,
    say: (line) => say(context, `  ${line}`),
    onRecordsAside: (file) => {
      recordsAside = file;
    },
  });

  const intent = { id: environment.freshId('upgrade'), reason: options.reason ?? null, ...move.value };
  const ending = await carryOut(effects, lost === null ? intent : { ...intent, mayForget: true });
  const end = { ...compared, recordsAside };
  if (ending.outcome === 'done') return report({ ...end, outcome: 'done', outdated: [...ending.outdated] });
  if (ending.outcome === 'failed' && ending.second !== null && !context.json) refuse(environment, false, ending.second);
  return report({ ...end, outcome: ending.outcome, refusal: ending.refusal });
}

/**
 * Returns the running daemon, or `null` if none runs. Refuses if a supervisor other than Idunn's unit may run the
 * daemon, because it would restart the old daemon beside the new one.
 */
async function runningDaemon({ client }: Context, unit: Unit | null): Promise<Answer<Version | null>> {
  const daemon = await client.version();
  if (!daemon.ok) return daemon.refusal.code === 'daemon-unreachable' ? answered(null) : daemon;
  if (unit !== null || (await examine(daemon.value)).isDetached) return daemon;
  const reason = `The daemon ${daemon.value.pid} runs in a terminal, or under a supervisor of your own.`;
  return decline('daemon-supervised', reason);
}

function finish({ environment, json, style }: Context, answer: Upgrade, move: VersionMove): number {
  if (json) printJson(environment, answer);
  else {
    if (answer.refusal !== null) refuse(environment, false, answer.refusal);
    printLines(environment.out, renderUpgrade(answer, move.fallback !== null, style));
  }
  if (answer.outcome === 'failed') return EXIT.failed;
  if (answer.outcome === 'rolled-back') return EXIT.rolledBack;
  return answer.outdated.length > 0 ? EXIT.going : EXIT.done;
}
