// `LookPort.run` for a project: a build stays up on a copy of its own, and a person uses its websites.
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { digestBytes, type Outcome, refusal, refused } from '@idunn/kernel';
import { makeDirectory } from '@idunn/system/files';
import { CopyInlet } from '../../runtime/rehearsal/look/inlet.ts';
import type { LookListener, LookOrders } from '../../runtime/rehearsal/look/port.ts';
import type { ComposeContext } from '../context.ts';
import { upgradeTrialFor } from '../postgres/trial.ts';
import { prepareProject } from '../run/prepare.ts';
import { attempt } from './attempt.ts';
import { type IsolatedCopy, onCopy } from './copy.ts';
import { readMemo } from './memo.ts';
import { describeLeftOut, fitting, withoutUnfit } from './selection.ts';
import { websiteServices } from './start.ts';
import { freeMemoryBytes, memoryOfServices } from './usage.ts';
import type { CopyVisitor } from './visitor.ts';

/** A socket's path is short, so a digest stands for the names of the copy and its website. */
const INLET_DIGITS = 16;

const notRunning = (because: string, lastLines: readonly string[] = []): Outcome<never> =>
  refused(refusal('look-unavailable', `The copy does not run: ${because}.`, { detail: { lastLines: [...lastLines] } }));

export function lookAtProject(
  context: ComposeContext,
  orders: LookOrders,
  signal: AbortSignal,
  { progress, ready }: LookListener,
): Promise<Outcome<unknown>> {
  const { plan, release, migrations, rehearsal, incumbent } = orders;
  const { target, launch, health, state } = plan;
  if (state === null) throw new TypeError('a project always has a state');
  return onCopy(context, { target, kind: 'look' }, async (copy) => {
    const project = await prepareProject(context, { target, release, launch }, copy.placement, signal);
    if (!project.ok) return project;
    const before = incumbent && { target, release: incumbent.release, launch: incumbent.plan.launch };
    const old = before && (await prepareProject(context, before, copy.placement, signal));
    if (old?.ok === false) return old;
    const versions = old && { old: old.value, next: project.value, progress };
    const upgrade = versions && (await upgradeTrialFor(copy, { ...orders, upgradeDatabase: true }, versions, signal));
    if (upgrade?.ok === false) return upgrade;

    const shape = { model: project.value.model, ...websiteServices(plan), changed: [] };
    const fit = withoutUnfit(shape, (await readMemo(context, target)).unfit);
    const leftOut = fitting(shape, fit, await memoryOfServices(context, target), freeMemoryBytes());
    if (typeof leftOut === 'string') return notRunning(leftOut);
    const warnings = leftOut.size === 0 ? [] : [`The copy runs without ${describeLeftOut(leftOut).join(', ')}.`];

    progress({ step: 'copy', text: 'copying the data' });
    const how = { hasNetwork: false, runsOneOffs: migrations.length > 0, timeoutMs: rehearsal.timeoutMs, progress };
    const start = {
      ...how,
      project: project.value,
      health,
      state,
      leftOut,
      changed: [],
      upgrade: upgrade?.value ?? null,
      writtenBy: old?.value,
    };
    const tried = await attempt(copy, start, signal, ({ visitor }, stop) =>
      serve(copy, visitor, stop, (running) => ready({ ...running, warnings })),
    );
    if (!tried.ok) return tried;
    if (!tried.value.ok) return notRunning(tried.value.failure.because, tried.value.failure.lastLines);
    return notRunning('the container of a website has ended');
  });
}

/** Serves until the signal aborts, or a website has lost its container. Each relay starts when it is first needed. */
async function serve(
  { context, placement }: IsolatedCopy,
  visitor: CopyVisitor,
  signal: AbortSignal,
  ready: LookListener['ready'],
): Promise<void> {
  visitor.close();
  const directory = join(context.directories.runtime, 'looks');
  await makeDirectory(directory);
  const inlets = new Map<string | undefined, Promise<CopyInlet>>();
  const lost = new AbortController();
  const over = AbortSignal.any([signal, lost.signal]);

  async function openInlet(website: string | undefined): Promise<CopyInlet> {
    const path = join(directory, digestBytes(`${placement.name} ${website}`).slice(-INLET_DIGITS));
    const inlet = await CopyInlet.open(path);
    visitor.relay(website, path, () => lost.abort());
    return inlet;
  }

  ready({
    warnings: [],
    async connect(website) {
      const pid = visitor.pidOf(website);
      if (pid !== null && !existsSync(`/proc/${pid}`)) lost.abort();
      if (pid === null || over.aborted) return null;
      const inlet = inlets.get(website) ?? openInlet(website);
      inlets.set(website, inlet);
      return (await inlet).connect();
    },
  });
  if (!over.aborted) await once(over, 'abort');
  for (const inlet of await Promise.allSettled(inlets.values()))
    if (inlet.status === 'fulfilled') inlet.value[Symbol.dispose]();
}
