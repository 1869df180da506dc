import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Answer } from '@idunn/client';
import type { Look } from '@idunn/install/adopt';
import {
  type Adoption,
  type AdoptionPhase,
  Adoptions,
  commandOf,
  type Declined,
  decline,
  dropInOf,
  failure,
  isBarred,
  pause,
  prepare,
  show,
  stampOf,
  statusOf,
  takeUp,
  type UnitName,
  whyInUse,
} from '@idunn/install/adopt';
import { exists } from '@idunn/install/system';
import { type Context, onThisMachine, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { renderInit } from '../init/render.ts';
import { printJson, printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { answerOf, carryOut } from './carry-out.ts';
import { type AdoptOptions, look } from './look.ts';
import { renderFinish, renderNotes, renderPreview, renderWayBack } from './render.ts';
import { writeFiles } from './write-files.ts';

/** `idunn adopt UNIT`: proposes files for a running unit, moves it to Idunn, reverts the move, or finishes it. */
export async function adopt(
  environment: Environment,
  name: string,
  start: readonly string[],
  options: AdoptOptions,
): Promise<number> {
  const unit = { name: name.endsWith('.service') ? name : `${name}.service`, user: options.user ?? false };
  const ended = await run(environment, unit, start, options).catch(failure);
  return typeof ended === 'number' ? ended : refuse(environment, options.json ?? false, ended.refusal);
}

type Exit = Promise<number | Declined>;

async function run(environment: Environment, asked: UnitName, start: readonly string[], options: AdoptOptions): Exit {
  if (!asked.user && !environment.root) {
    return decline('adopt-not-permitted', `Only root can stop the system unit ${asked.name}.`);
  }

  const properties = await show(asked);
  const unit = { ...asked, name: properties['Id'] ?? asked.name };
  const opened = await openContext(environment, options);
  if (opened.ok && !environment.root && (await stat(opened.value.located.directory)).uid !== environment.user.uid) {
    const remedy = 'Name a fleet of your own with --fleet; idunn setup --fleet DIRECTORY creates one.';
    return decline('adopt-not-permitted', `The fleet in ${opened.value.located.directory} is not yours.`, remedy);
  }

  const records = opened.ok ? new Adoptions(opened.value.directories.state) : null;
  const findOpen = async (): Promise<Adoption | undefined> =>
    (await records?.all())?.find((entry) => entry.unit.name === unit.name && entry.unit.user === unit.user);
  if (opened.ok && records !== null && (await findOpen()) !== undefined) {
    return locked(opened.value, records, async () => {
      const open = await findOpen();
      return open === undefined ? notOpen(unit) : resume(onThisMachine(opened.value), records, open, options);
    });
  }

  if (options.back === true || options.finish === true) return opened.ok ? notOpen(unit) : opened;
  if (isBarred(properties)) {
    const remedy = `Name that fleet. To run it on its old data, delete ${dropInOf(environment, unit)}.`;
    return decline('adopt-unsupported', `${unit.name} was adopted for good, or by another fleet.`, remedy);
  }

  const seen = await look(environment, unit, properties, options);
  if (!seen.ok) return seen;
  const target = options.target ?? defaultTargetName(unit);
  if (!opened.ok || records === null || !(await isBound(opened.value, target))) {
    return proposeFiles(environment, seen.value, { target, start }, options);
  }
  return locked(opened.value, records, () => begin(onThisMachine(opened.value), records, seen.value, target, options));
}

const defaultTargetName = ({ name }: UnitName): string =>
  name
    .replace(/\.service$/, '')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(0, 63)
    .replaceAll(/^-|-$/g, '') || 'app';

/** A binding's file need not be named after its target. So if no such file exists, this asks the daemon. */
async function isBound({ located, client }: Context, target: string): Promise<boolean> {
  if (await exists(join(located.directory, 'bindings', `${target}.toml`))) return true;
  const fleet = await client.fleet();
  return fleet.ok && fleet.value.targets.includes(target);
}

const notOpen = async ({ name }: UnitName): Exit => decline('adopt-not-open', `${name} has no open adoption.`);

async function locked(context: Context, records: Adoptions, work: () => Exit): Exit {
  const first = await records.lock();
  // The daemon takes the lock briefly to check whether a command is running, so a busy lock gets a second try.
  const lock = first.kind === 'elsewhere' ? await pause(context).then(() => records.lock()) : first;
  if (lock.kind === 'held') return work().finally(() => lock.release());
  if (lock.kind === 'failed') throw new Error(lock.because);
  return decline(
    'adopt-target-busy',
    'Another idunn adopt is at work.',
    'Wait until it has ended; idunn status shows its step.',
  );
}

async function proposeFiles(...[environment, seen, wanted, options]: Parameters<typeof writeFiles>): Exit {
  const report = await writeFiles(environment, seen, wanted, options);
  if (!report.ok) return report;
  if (options.json === true) printJson(environment, { schema: 'idunn.init/v1', ...report.value });
  else {
    const head = `${seen.service.unit.name} keeps running. It needs a committed recipe before it can move.`;
    printLines(environment.out, [head, ...renderInit(report.value, styleOf(environment, environment.out))]);
  }
  if (report.value.faults.length > 0) return EXIT.failed;
  return options.print === true ? EXIT.done : EXIT.going;
}

async function begin(context: Context, records: Adoptions, seen: Look, target: string, options: AdoptOptions): Exit {
  const other = (await records.all()).find((one) => one.target === target);
  if (other !== undefined) return decline('adopt-target-busy', `${target} is being adopted from ${other.unit.name}.`);
  const prepared = await prepare(context, seen, target);
  if (!prepared.ok) return prepared;
  const { adoption, notes } = prepared.value;
  const preview = renderPreview(prepared.value, commandOf(adoption.unit, context.located), context.style);
  return (await confirm(context, adoption, preview, notes, options)) ?? carryOut(context, records, adoption, notes);
}

/** Continues an open adoption. The operator has already confirmed it, so only a change of direction asks again. */
async function resume(context: Context, records: Adoptions, open: Adoption, options: AdoptOptions): Exit {
  const { unit, databases, stamp } = open;
  const phase = takeUp(open.phase, options.back === true ? 'back' : options.finish === true ? 'finish' : 'on');
  if (phase === null) {
    const remedy = `Run ${commandOf(unit, context.located)} to continue it.`;
    return decline('adopt-not-open', `The adoption of ${unit.name} is in its step ${open.phase}.`, remedy);
  }

  const adoption = { ...open, phase };
  if (phase === open.phase && options.print !== true) return carryOut(context, records, adoption, []);
  const checked = open.phase === 'adopted' || phase === 'finish' ? await checkTurn(context, open, phase) : null;
  if (checked?.ok === false) return checked;
  const isChanged = open.phase === 'adopted' && stamp !== null && stampOf(databases) !== stamp;
  const notes = isChanged
    ? [`Something wrote to ${databases.join(' or ')} after the copy; only the kept original has that.`]
    : [];
  const lines =
    phase === open.phase
      ? [`The adoption of ${unit.name} is at: ${phase}.`]
      : (phase === 'finish' ? renderFinish : renderWayBack)(open, context.style);
  const preview = [...lines, ...renderNotes(notes, context.style)];
  return (await confirm(context, open, preview, notes, options)) ?? carryOut(context, records, adoption, notes);
}

/**
 * Checks that `--back` or `--finish` can succeed. Obstacles to going back are found now, while the target still serves.
 * Finishing needs a target that is healthy or was taken down. Returns `null` if there is nothing to check.
 */
async function checkTurn(context: Context, open: Adoption, phase: AdoptionPhase): Promise<Answer<unknown> | null> {
  const { id, target, state, stores } = open;
  if (phase === 'finish') {
    const status = await statusOf(context, target);
    // A target that an operator has taken down can be removed only after the adoption is finished.
    const isGivenUp = status.ok && open.phase === 'adopted' && (status.value?.health ?? 'down') === 'down';
    if (!status.ok || status.value?.health === 'healthy' || isGivenUp) return status;
    const remedy = `Make it healthy first, or go back with ${commandOf(open.unit, context.located)} --back.`;
    return decline('adopt-not-open', `${target} is ${status.value?.health ?? 'gone'}, not healthy.`, remedy);
  }
  if (phase !== 'return') return null;
  const inUse = await whyInUse(open);
  if (inUse !== null) return inUse;
  if (state === null) return context.client.version();
  return context.client.adopt({ action: 'return', id, target, ...state, stores: [...stores], dryRun: true });
}

/** Prints what will happen and asks for confirmation. Returns `null` to continue, or else the exit code. */
async function confirm(
  { environment, json }: Context,
  adoption: Adoption,
  lines: readonly string[],
  notes: readonly string[],
  { print, yes }: AdoptOptions,
): Promise<number | null> {
  if (!json) printLines(environment.out, lines);
  if (print === true) {
    const ending = { outcome: 'previewed', downtimeMs: null, refusal: null } as const;
    if (json) printJson(environment, answerOf(adoption, { ...ending, notes: [...notes] }));
    return EXIT.done;
  }
  const answer = yes === true ? 'yes' : json ? null : await environment.ask('Go on? [y/N] ');
  if (/^y(?:es)?$/i.test(answer?.trim() ?? '')) return null;
  const remedy = 'Answer y on a terminal, or add --yes.';
  refuse(environment, json, decline('words-invalid', 'nothing was confirmed, so nothing was stopped', remedy).refusal);
  return EXIT.usage;
}
