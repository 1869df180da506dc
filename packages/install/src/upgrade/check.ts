import { join } from 'node:path';
import {
  type Answer,
  answered,
  type FleetCheck,
  type IdunnVersion,
  REVOCATIONS,
  type RefusalAnswer,
} from '@idunn/client';
import { short } from '@idunn/client/words';
import { namesIn } from '@idunn/kernel';
import type { InstallContext } from '../system/context.ts';
import { decline } from '../system/decline.ts';
import { maintain } from '../system/records-tool.ts';
import { nameOf, type VersionMove } from './choose.ts';
import { whyRecordsStay, whyTooOld } from './newer-uses.ts';
import { refusalIn, runCommand } from './run-command.ts';
import { commandOf, type KeptVersion } from './versions.ts';

type FleetUse = 'elsewhere' | 'inRoots' | 'inLayers' | 'newerUses' | 'projectUses' | 'loginUses';

const unfit = (version: KeptVersion, reason: string, detail?: RefusalAnswer['detail']): Answer<never> =>
  decline('version-unfit', `${nameOf(version)} ${reason}`, detail === undefined ? {} : { detail });

/**
 * Runs a kept version, and has it read the fleet's files and a copy of the records. `null`: it runs, but is too old for
 * that check.
 */
export async function askVersion(
  { located }: InstallContext,
  versions: string,
  version: KeptVersion,
): Promise<Answer<FleetCheck | null>> {
  const words = version.unnamed === true ? ['--version'] : ['__check-fleet', '--json'];
  const ran = await runCommand(commandOf(versions, version.build), ['--fleet', located.directory, ...words]);
  const why = refusalIn(ran);
  if (why !== null) return unfit(version, `cannot read the fleet: ${why.reason}`, why.detail);
  if (!ran.ok) return unfit(version, 'does not run here.', { lastOutput: ran.lastOutput });
  return answered(version.unnamed === true ? null : (JSON.parse(ran.out) as FleetCheck));
}

export interface MoveCheck {
  readonly check: FleetCheck | null;
  /** The history entries that are newer than the copy that must be restored. `null` if the current records stay. */
  readonly lost: readonly string[] | null;
}

/**
 * Lists the revoked builds. The copies of the revocations on disk are used only if the daemon does not answer, because
 * a full disk may have kept one from being written.
 */
async function revokedBuilds({ client, directories }: InstallContext): Promise<readonly string[]> {
  const lives = await client.lives();
  if (lives.ok) return lives.value.builds.flatMap(({ state, build }) => (state === 'revoked' ? short(build) : []));
  const names = await namesIn(join(directories.releases, REVOCATIONS));
  return names.filter((name) => name.endsWith('.json')).map((name) => name.slice(0, 12));
}

/**
 * Refuses a version whose format is below the region's floor. If the floor cannot be read, the version is allowed: the
 * daemon may be broken, and an older daemon stays out of the region once it has read the floor.
 */
export async function checkFloor(
  { client }: InstallContext,
  version: IdunnVersion,
  askFormat: () => Promise<Pick<FleetCheck, 'regionFormat'> | null>,
): Promise<Answer<null>> {
  const region = await client.region();
  const floor = (region.ok ? region.value.floor : undefined) ?? 1;
  if (floor === 1 || ((await askFormat())?.regionFormat ?? 1) >= floor) return answered(null);
  const remedy = 'Stay on this version. Or take this machine out first: idunn drain MACHINE, then idunn region leave.';
  return decline('no-way-back', `${nameOf(version)} is too old for this machine’s region.`, { remedy });
}

/** Runs every check that can refuse a version change, before anything is stopped. */
export async function checkMove(
  context: InstallContext,
  versions: string,
  { to, back }: VersionMove,
): Promise<Answer<MoveCheck>> {
  const answer = await askVersion(context, versions, to);
  if (!answer.ok) return answer;
  const check = answer.value;
  const allowed = await checkFloor(context, to, async () => check);
  if (!allowed.ok) return allowed;

  // A version that reports `loginUses` has done the whole check itself. For an older one, this version does it.
  const read = check?.loginUses === undefined ? await maintain(context.located.directory, 'check', null) : null;
  const ownCheck = read?.ok === true ? read.value : null;
  // A version that does not report a feature does not know it. This lists what uses that feature.
  const unknownTo = <Use extends FleetUse>(use: Use): NonNullable<FleetCheck[Use]> | [] =>
    check?.[use] === undefined ? (ownCheck?.[use] ?? []) : [];
  const tooOld = whyTooOld(nameOf(to), (['newerUses', 'projectUses', 'loginUses'] as const).flatMap(unknownTo));
  if (tooOld !== null) return tooOld;

  // A binding that is already faulty does not block an upgrade.
  const currentFleet = await context.client.fleet();
  const files = (check?.faulty ?? [])
    .filter(({ file }) => currentFleet.ok && !currentFleet.value.faults.some((fault) => fault.file === file))
    .map(({ file, line, message }) => `${file}:${line}: ${message}`);
  if (files.length > 0) return unfit(to, 'finds faults in files that the daemon accepts.', { files });

  const revoked = check?.knowsRevocations === true ? [] : await revokedBuilds(context);
  if (revoked.length > 0) {
    const remedy = 'Stay on this version. To accept that these builds may run again, admit them: idunn release admit';
    return decline('no-way-back', `${nameOf(to)} would ignore that these are revoked: ${revoked.join(', ')}.`, {
      remedy,
    });
  }

  const elsewhere = unknownTo('elsewhere');
  if (elsewhere.length > 0) {
    const remedy = 'Stay on this version. Or end each with idunn remove, which keeps its state.';
    const reason = `${nameOf(to)} knows no other machines, and would look here for: ${elsewhere.join(', ')}.`;
    return decline('no-way-back', reason, { remedy });
  }

  const inRoots = unknownTo('inRoots');
  if (inRoots.length > 0) {
    const remedy = 'Stay on this version. Or take [roots] out of each binding, and deploy it with idunn up.';
    return decline('no-way-back', `${nameOf(to)} would not find the files of: ${inRoots.join(', ')}.`, { remedy });
  }

  const inLayers = unknownTo('inLayers');
  if (inLayers.length > 0) {
    const remedy =
      'Stay on this version. Or replace the line defaults of each recipe with the settings that it stands for ' +
      '(docs/reference/defaults.md), leave out service.image.seal, and deploy it.';
    return decline('no-way-back', `${nameOf(to)} could not load the images of: ${inLayers.join(', ')}.`, { remedy });
  }

  // `unreadable: null` means that the version can read the records. A `check` of `null` means that it is too old to
  // say.
  if (check?.unreadable === null) return answered({ check, lost: null });
  if (back) return checkEarlierRecords(context, to, check);
  return check === null ? answered({ check, lost: null }) : unfit(to, `cannot read the records: ${check.unreadable}`);
}

/** A version that cannot read the records gets their copy from before the upgrade. */
async function checkEarlierRecords(
  context: InstallContext,
  to: KeptVersion,
  check: FleetCheck | null,
): Promise<Answer<MoveCheck>> {
  const lost = await maintain(context.located.directory, 'recordedSince', { build: to.build });
  if (!lost.ok) return lost;
  const refusal = whyRecordsStay(nameOf(to), lost.value ?? []);
  if (refusal !== null) return refusal;
  const started = check === null ? (lost.value ?? []).filter((line) => / (?:continuity|target)\./.test(line)) : [];
  if (started.length > 0) {
    const targets = [...new Set(started.map((line) => line.split(' ')[0]))].join(', ');
    const remedy = 'Stay on this version, or name a later package with idunn upgrade.';
    return decline('no-way-back', `${nameOf(to)} cannot take over what was started since: ${targets}.`, { remedy });
  }
  if (lost.value !== null || check === null) return answered({ check, lost: lost.value });
  return decline(
    'no-way-back',
    `${nameOf(to)} cannot read the records, and their copy from before the upgrade is gone.`,
  );
}
