import type { Answer, ChangePreviewRequest, PreviewList, Status } from '@idunn/client';
import { outputOf } from '@idunn/kernel/programs';
import { type CommonOptions, type Context, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { type FollowOptions, followTransaction, GIVE_UP_MS, sentenceOf } from '../follow/follow.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { inFleet } from '../secrets/secret.ts';
import { renderPreview, renderPreviews } from './render.ts';

const RETRY_MS = 500;

export async function branchHere({ directory }: Environment): Promise<string | null> {
  const output = outputOf('git', ['symbolic-ref', '--quiet', 'HEAD'], { cwd: directory });
  return output.then((ref) => ref.replace(/\n$/, '')).catch(() => null);
}

export const listPreviews = (environment: Environment, service: string, options: CommonOptions): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.previews(service), (list) => renderPreviews(list, context.style)),
  );

export const changePreview = (
  environment: Environment,
  service: string,
  request: ChangePreviewRequest,
  options: CommonOptions & FollowOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const { client, json, style } = context;
    const changed = await client.changePreview(service, {
      ...request,
      ...(options.reason && { reason: options.reason }),
    });
    if (!changed.ok) return refuse(environment, json, changed.refusal);

    const name = changed.value.preview;
    const stop = new AbortController();
    const stopListening = environment.onInterrupt(() => stop.abort());
    const followed = options.detach ? client.previews(service) : follow(context, service, name, options, stop.signal);
    const listed = await followed.finally(stopListening);
    if (stop.signal.aborted) {
      printLines(environment.err, [`${sentenceOf('interrupted')} Look again: idunn preview list --service ${service}`]);
      return EXIT.going;
    }
    if (!listed.ok) return refuse(environment, json, listed.refusal);

    const preview = listed.value.previews.find(({ target }) => target === name);
    if (json) printJson(environment, { ...listed.value, previews: preview ? [preview] : [] });
    else printLines(environment.out, preview ? renderPreview(preview, listed.value, style) : [`Removed ${name}.`]);
    if (preview === undefined) return request.action === 'down' ? EXIT.done : EXIT.aborted;
    return preview.failure ? EXIT.failed : /^(?:deploying|removing)$/.test(preview.state) ? EXIT.going : EXIT.done;
  });

/** Removes all previews, for `idunn fleet remove`. Unlike a service, a preview loses its binding and its data. */
export async function removePreviews(context: Context, { targets }: Status): Promise<number> {
  for (const { target, previewOf: service, partOf } of targets) {
    if (service === undefined || partOf !== undefined) continue;
    const requested = await context.client.changePreview(service, { action: 'down', branch: target });
    const listed = requested.ok ? await follow({ ...context, json: true }, service, target, {}) : requested;
    const failure = listed.ok
      ? listed.value.previews.find((preview) => preview.target === target)?.failure
      : listed.refusal;
    // An unknown preview is no error, because an earlier removal may have ended since the status was read.
    if (failure && failure.code !== 'preview-unknown') return refuse(context.environment, context.json, failure);
  }
  return EXIT.done;
}

/** Prints each step, and each deployment as `idunn up` does, until the preview has settled or the user interrupts. */
async function follow(context: Context, service: string, name: string, options: FollowOptions, signal?: AbortSignal) {
  const { client, environment, json, style } = context;
  const shown = new Set<string>();
  let [lastVersion, lastAnswerMs]: [string | undefined, number] = [undefined, environment.nowMs()];
  for (;;) {
    const listed: Answer<PreviewList> = await client.previews(service, lastVersion, signal);
    if (signal?.aborted) return listed;
    // Retry, because the daemon may be restarting, and the next daemon continues the work.
    if (!listed.ok && listed.refusal.code.startsWith('daemon-') && environment.nowMs() - lastAnswerMs < GIVE_UP_MS) {
      await new Promise<void>((resolve) => environment.after(RETRY_MS, resolve));
      continue;
    }

    const preview = listed.ok ? listed.value.previews.find(({ target }) => target === name) : undefined;
    if (!listed.ok || preview === undefined) return listed;
    const { step, deployment, state } = preview;
    const isBusy = state === 'deploying' || state === 'removing';
    // Do not follow the deployment in the first answer, because it may belong to an earlier push.
    if (lastVersion === undefined && deployment !== null) shown.add(deployment.transaction);
    [lastVersion, lastAnswerMs] = [listed.value.version, environment.nowMs()];
    if (step !== null && !json && !shown.has(step)) printLines(environment.out, [style.bold(printable(step))]);
    shown.add(step ?? '');

    if (deployment !== null && !json && !shown.has(deployment.transaction) && (isBusy || state === 'failed')) {
      shown.add(deployment.transaction);
      const up = { kind: 'up', target: deployment.target, ref: null, operationId: '' } as const;
      const outcome = await followTransaction(context, { ...deployment, request: up }, { ...options, isQuiet: true });
      if (outcome === 'waiting') return listed;
    }
    if (!isBusy) return listed;
  }
}
