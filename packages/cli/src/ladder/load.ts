// Loads a dump into a slot: the second half of `idunn ladder copy`, and `idunn bundle load`.
import { join, resolve } from 'node:path';
import { noRowWarning, type Outcome, ok } from '@idunn/kernel';
import {
  type AppData,
  type Clearance,
  loadInto,
  loadManifest,
  type Part,
  partLines,
  type Slot,
  unseal,
  type Watermark,
  wouldDiscard,
} from '@idunn/ladder';
import type { Environment } from '../edge/environment.ts';
import { clearCopy } from './clear-copy.ts';
import { dryRun } from './code.ts';
import { type CommandOutput, type LadderContext, type LadderOptions, withLadder } from './context.ts';
import { confirmDiscard, stillAgreed } from './discard.ts';
import { meter } from './meter.ts';
import { inScratch, type Uninterrupted } from './scratch.ts';

interface DumpLoad {
  readonly from: string;
  readonly slot: Slot;
  readonly data: AppData;
  readonly clearance: Clearance;
  /** The directory of the dump. */
  readonly staging: string;
  readonly watermark: Watermark | null;
  /** The parts of the source's data that the dump lacks. */
  readonly leftOut: readonly Part[];
  readonly confirm: string | undefined;
  readonly accept: readonly string[] | undefined;
  readonly uninterrupted: Uninterrupted;
}

export async function loadDump(context: LadderContext, load: DumpLoad): Promise<Outcome<CommandOutput>> {
  const { from, slot, data, clearance, staging } = load;
  const to = slot.name;
  const unplaced = context.open.fit?.(slot, { from, staging }) ?? ok([]);
  if (!unplaced.ok) return unplaced;
  const lost = async () => wouldDiscard(load.watermark, await data.watermark(slot));
  const discard = await lost();
  const confirmed = await confirmDiscard(context, slot, discard, load.confirm);
  if (!confirmed.ok) return confirmed;

  context.say(`loading it into ${to}`);
  const agreed = async () => stillAgreed(slot, discard, await lost());
  // Data that returns to its own slot reaches nobody new.
  const accept = from === to ? 'all' : load.accept;
  const loading = { data, clearance, slot, staging, auditing: context.auditing, agreed, accept } as const;
  const loaded = await load.uninterrupted(`${to} is started again first`, () => loadInto(loading));
  if (!loaded.ok) return loaded;

  const { neutralised, changedRows = [] } = loaded.value;
  const leftOut = [...load.leftOut, ...unplaced.value];
  const lines = [
    leftOut.length === 0
      ? `copied: ${to} holds the data of ${from}.`
      : `copied in part: ${to} lacks some data of ${from}.`,
    ...partLines([...leftOut, ...loaded.value.parts.filter(({ state }) => state !== 'complete')]).map(
      (line) => `  ${line}`,
    ),
    ...neutralised.map((line) => `neutralised ${line}`),
    ...(neutralised.length === 0 ? ['There was nothing to neutralise.'] : []),
    ...changedRows.flatMap(({ what, rows }) => (rows === 0 ? noRowWarning(what) : [])),
  ];
  const parts = [...loaded.value.parts, ...leftOut];
  return ok({ lines, value: { schema: 'idunn.ladder-copy/v1', from, to, parts, neutralised, changedRows, discard } });
}

/** The steps of a load, for a dry run. The first step is the one that gets the dump. */
export const loadPlan = (first: string, to: string): string =>
  [
    `1. ${first}`,
    `2. compare both slots, and ask for confirmation if ${to} would lose data`,
    `3. make ${to} stand still`,
    '4. neutralise the copy, so that it cannot affect outside systems',
    `5. replace the data of ${to} by the copy`,
    `6. start ${to} again`,
  ].join('\n');

interface BundleLoadOptions extends LadderOptions {
  readonly allowSkip?: boolean;
  readonly accept?: readonly string[];
  readonly acceptIncomplete?: boolean;
  readonly confirm?: string;
  readonly scratch?: string;
}

/** `idunn bundle load FILE SLOT`. A bundle moves down the ladder as a copy does, or back into its own slot. */
export const loadBundle = (environment: Environment, file: string, to: string, options: BundleLoadOptions) =>
  withLadder(environment, options, async (context) => {
    const bundle = resolve(environment.directory, file);
    const manifest = await loadManifest(bundle);
    if (!manifest.ok) return manifest;
    const { sourceSlot: from, watermark, parts } = manifest.value;
    const { allowSkip = false, acceptIncomplete = false, confirm } = options;
    if (options.dryRun === true) {
      const { guard } = context;
      const move = [{ slot: from }, { slot: to }, { allowSkip }] as const;
      const allowed = from === to ? guard.look({ slot: to }) : guard.previewMove('data', ...move);
      const plan = loadPlan(`unseal ${bundle}, which has the data of ${from}, and verify it`, to);
      return allowed.ok ? dryRun(plan, context, to) : allowed;
    }

    const clearance = await (from === to ? context.guard.clear({ slot: to }) : clearCopy(context, from, to, allowSkip));
    if (!clearance.ok) return clearance;
    const { slot } = clearance.value;
    const data = await context.open.data(slot);
    if (!data.ok) return data;
    return inScratch(environment, options.scratch, async (scratch, uninterrupted) => {
      const [staging, bytes] = [join(scratch, 'bundle'), meter(environment, 'unsealed')];
      const unsealed = await unseal(bundle, staging, { acceptIncomplete }, bytes.progress);
      bytes.end();
      if (!unsealed.ok) return unsealed;
      const leftOut = parts.filter(({ state, optional }) => state !== 'complete' && !optional);
      const dump = { from, staging, watermark, leftOut, accept: options.accept };
      return loadDump(context, { ...dump, slot, data: data.value, clearance: clearance.value, confirm, uninterrupted });
    });
  });
