// Tests a backup by starting the project on its data.
import { ok, refusal, refused } from '@idunn/kernel';
import { subcode } from '@idunn/kernel/messages';
import { whatCopyLacks } from '../links/on-copy.ts';
import { startProviders } from '../links/provider-copies.ts';
import type { StartProjectOnCopy } from '../ports.ts';
import { prepareProject } from '../run/prepare.ts';
import { yielding } from './attempt.ts';
import { clearCopy, onCopy } from './copy.ts';
import { readMemo } from './memo.ts';
import { describeLeftOut, fitting, isDispensable, leavingOut, withoutUnfit } from './selection.ts';
import { isolated, startIsolated, websiteServices } from './start.ts';
import { freeMemoryBytes, memoryOfServices } from './usage.ts';
import type { StartFailure } from './verdict.ts';
import { hasData } from './written.ts';

/** The time limit of the start is long, because a database first recovers, as after a power cut. */
const START_MS = 300_000;

export const startOnCopy: StartProjectOnCopy = (context, { health, data, whileRunning, ...release }, signal) =>
  onCopy(context, { target: release.target, data }, async (copy) => {
    const { target } = release;
    const failed = ({ because, lastLines, provider }: StartFailure) => {
      const lacksServices = provider !== undefined || whatCopyLacks(release.launch) !== null;
      const reason = `The rehearsal of ${target} failed: ${because}.`;
      return refused(
        refusal('rehearsal-failed', reason, {
          detail: { ...subcode('start-failed'), lastLines: [...lastLines], lacksServices },
        }),
      );
    };
    const prepared = await prepareProject(context, release, copy.placement, signal);
    if (!prepared.ok) return prepared;
    const project = prepared.value;
    const shape = { model: project.model, ...websiteServices(release), changed: [] };
    const [{ unfit }, memory] = await Promise.all([readMemo(context, target), memoryOfServices(context, target)]);
    let leftOut = fitting(shape, withoutUnfit(shape, unfit), memory, freeMemoryBytes());
    // A lack of memory says nothing about the data, so it is not reported as a failed start.
    if (typeof leftOut === 'string') return refused(refusal('rehearsal-failed', `It was not started: ${leftOut}.`));
    const cleared = await clearCopy(copy);
    if (!cleared.ok) return cleared;
    for (;;) {
      const start = {
        project,
        health,
        leftOut,
        hasNetwork: false,
        changed: [],
        runsOneOffs: false,
        timeoutMs: START_MS,
      };
      const tried = await yielding(copy, undefined, signal, async (stop) => {
        const withoutProvider = copy.providers?.length ? null : await startProviders(copy, start, stop);
        const started = withoutProvider ?? (await startIsolated(copy, start, stop));
        if (started.ok) await whileRunning?.(project, stop);
        return ok(started.ok ? { ok: true as const, value: null } : started);
      });
      if (!tried.ok) return tried;
      const missing = describeLeftOut(leftOut).join(', ');
      if (tried.value.ok) return ok({ warnings: missing === '' ? [] : [`It was started without ${missing}.`] });
      const { failure } = tried.value;
      const { service } = failure;
      // A container without data, such as a tunnel that needs the network, says nothing about the backup.
      if (service === null || !isDispensable(shape, leftOut, service)) return failed(failure);
      const fewer = leavingOut(shape, leftOut, [service], 'unfit');
      const running = await isolated(copy, start);
      if ([...fewer.keys()].some((name) => hasData(running, name))) return failed(failure);
      leftOut = fewer;
    }
  });
