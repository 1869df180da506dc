import { resolve } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import { type AppData, loadManifest, partLines, requireComplete, type Slot, seal, unseal, verify } from '@idunn/ladder';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { clearCopy } from './clear-copy.ts';
import { dryRun, printedPlan } from './code.ts';
import { answer, type CommandOutput, type LadderContext, type LadderOptions, withLadder } from './context.ts';
import { copyService } from './copy-service.ts';
import { loadDump, loadPlan } from './load.ts';
import { meter, metered, sizeOf } from './meter.ts';
import { inScratch } from './scratch.ts';

export interface CopyOptions extends LadderOptions {
  readonly allowSkip?: boolean;
  readonly confirm?: string;
  readonly accept?: readonly string[];
  readonly scratch?: string;
}

/**
 * `idunn ladder copy FROM TO`: copies data down, and removes anything from the copy that would affect outside systems.
 */
export const copy = (environment: Environment, from: string, to: string, options: CopyOptions): Promise<number> =>
  withLadder(environment, options, async (context) => {
    const { guard, open, say } = context;
    const [above, below] = [guard.look({ slot: from }), guard.look({ slot: to })];
    if (!above.ok) return above;
    if (!below.ok) return below;
    if (open.service?.(below.value) !== undefined) return copyService(context, above.value, below.value, options);
    const { allowSkip = false } = options;
    if (options.dryRun === true) {
      const allowed = guard.previewMove('data', { slot: from }, { slot: to }, { allowSkip });
      const plan = loadPlan(
        `dump the data of ${above.value.name} while it runs, and continue only if the dump is complete`,
        below.value.name,
      );
      return allowed.ok ? dryRun(plan, context, to) : allowed;
    }
    const clearance = await clearCopy(context, from, to, allowSkip);
    if (!clearance.ok) return clearance;
    const [source, target] = [await open.data(above.value), await open.data(below.value)];
    if (!source.ok) return source;
    if (!target.ok) return target;
    return inScratch(environment, options.scratch, async (scratch, uninterrupted) => {
      say(`dumping ${source.value.describe()} of ${from}`);
      const report = await metered(environment, 'dumped', scratch, () => source.value.dump(above.value, scratch));
      if (!report.ok) return report;
      for (const line of partLines(report.value.parts)) say(`  ${line}`);
      const whole = requireComplete(report.value.parts);
      if (!whole.ok) return whole;
      const leftOut = await open.leftOut(above.value);
      const dump = { from, staging: scratch, watermark: report.value.watermark, leftOut };
      const into = { slot: below.value, data: target.value, clearance: clearance.value };
      return loadDump(context, { ...dump, ...into, confirm: options.confirm, accept: options.accept, uninterrupted });
    });
  });

export interface SealOptions extends LadderOptions {
  readonly scratch?: string;
}

/** `idunn bundle seal SLOT FILE`. An incomplete capture is sealed and marked as incomplete, and the exit code is 1. */
export const sealSlot = (environment: Environment, name: string, file: string, options: SealOptions): Promise<number> =>
  withLadder(environment, options, async ({ guard, open, say }) => {
    const slot = guard.look({ slot: name });
    if (!slot.ok) return slot;
    const bundle = resolve(environment.directory, file);
    if (options.dryRun === true) {
      return printedPlan(`1. dump the data of ${name} while it runs\n2. seal it into ${bundle} and ${bundle}.json`);
    }
    const data = await open.data(slot.value);
    if (!data.ok) return data;
    return inScratch(environment, options.scratch, (scratch) =>
      sealed(environment, data.value, slot.value, bundle, scratch, { open, say }),
    );
  });

async function sealed(
  environment: Environment,
  data: AppData,
  slot: Slot,
  bundle: string,
  staging: string,
  { open, say }: Pick<LadderContext, 'open' | 'say'>,
): Promise<Outcome<CommandOutput>> {
  const takenAtMs = environment.nowMs();
  const report = await metered(environment, 'dumped', staging, () => data.dump(slot, staging));
  if (!report.ok) return report;
  const parts = [...report.value.parts, ...(await open.leftOut(slot))];
  for (const line of partLines(parts)) say(`  ${line}`);
  const bytes = meter(environment, 'sealed');
  const app = data.describe();
  const request = { staging, bundle, sourceSlot: slot.name, takenAtMs, app, report: { ...report.value, parts } };
  const made = await seal({ ...request, progress: bytes.progress });
  bytes.end();
  if (!made.ok) return made;
  const { completeness, archive } = made.value;
  const verdict = completeness.kind === 'complete' ? 'complete' : `NOT WHOLE (${completeness.kind})`;
  const lines = [`sealed: ${bundle}, ${sizeOf(archive.bytes)} of ${sizeOf(archive.contentBytes)}, ${verdict}.`];
  const exit = completeness.kind === 'complete' ? EXIT.done : EXIT.failed;
  return ok({ lines, value: made.value, exit });
}

/** `idunn bundle verify FILE`: reports separately whether the bundle is intact and whether it is complete. */
export const verifyBundle = (environment: Environment, file: string, options: LadderOptions): Promise<number> =>
  answer(environment, options, async () => {
    const bytes = meter(environment, 'read');
    const report = await verify(resolve(environment.directory, file), bytes.progress);
    bytes.end();
    if (!report.ok) return report;
    const { intact, usable, problems, completeness } = report.value;
    const lines = [
      intact ? 'intact: the bytes are what was sealed.' : `NOT INTACT: ${problems.join('; ')}.`,
      completeness.kind === 'complete' ? 'whole: every part was captured.' : `NOT WHOLE: ${completeness.kind}.`,
    ];
    return ok({
      lines,
      value: { schema: 'idunn.bundle-verify/v1', ...report.value },
      exit: usable ? EXIT.done : EXIT.failed,
    });
  });

export interface UnsealOptions extends LadderOptions {
  readonly acceptIncomplete?: boolean;
  readonly acceptCorrupt?: boolean;
}

/** `idunn bundle unseal FILE DIRECTORY`. */
export const unsealBundle = (
  environment: Environment,
  file: string,
  directory: string,
  options: UnsealOptions,
): Promise<number> =>
  answer(environment, options, async () => {
    const at = (path: string): string => resolve(environment.directory, path);
    if (options.dryRun === true) return printedPlan(`1. verify ${at(file)}\n2. unseal it into ${at(directory)}`);
    const { acceptIncomplete = false, acceptCorrupt = false } = options;
    const bytes = meter(environment, 'unsealed');
    const made = await unseal(at(file), at(directory), { acceptIncomplete, acceptCorrupt }, bytes.progress);
    bytes.end();
    if (!made.ok) return made;
    const verdict = made.value.usable ? 'intact and whole' : 'NOT intact and whole: it was accepted explicitly';
    const lines = [`unsealed: ${made.value.directory}, ${verdict}.`];
    return ok({ lines, value: { schema: 'idunn.bundle-unseal/v1', ...made.value } });
  });

/** `idunn bundle show FILE`: prints its manifest without reading the archive. */
export const showBundle = (environment: Environment, file: string, options: LadderOptions): Promise<number> =>
  answer(environment, options, async () => {
    const manifest = await loadManifest(resolve(environment.directory, file));
    if (!manifest.ok) return manifest;
    const { sourceSlot, takenAtMs, app, parts, completeness, archive } = manifest.value;
    const lines = [
      `${app} of ${sourceSlot}, taken ${new Date(takenAtMs).toISOString()}`,
      `${archive.entries} entries, ${sizeOf(archive.contentBytes)} in ${sizeOf(archive.bytes)}, ${archive.rootDigest}`,
      `capture: ${completeness.kind}`,
      ...partLines(parts).map((line) => `  ${line}`),
    ];
    return ok({ lines, value: manifest.value });
  });
