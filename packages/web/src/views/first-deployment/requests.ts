import type { Answer, FirstDeploymentAnswer, FirstTrial, FirstTrialEvent } from '@idunn/client';
import { post, request } from '../../api.ts';
import { newOperationId } from '../../components/form.tsx';

export const firstPath = (target: string): string => `/v1/targets/${target}/first`;

/** Deploys, unless a trial or the operator's permission must come first. */
export async function deployIfReady(first: Answer<FirstDeploymentAnswer>): Promise<Answer<unknown>> {
  if (!first.ok || first.value.trial === 'needed' || first.value.neededGrants.length > 0) return first;
  const { target, commit: ref } = first.value;
  return post('/v1/commands', { kind: 'up', target, ref, operationId: newOperationId() });
}

/**
 * Runs a trial, and passes each line of its progress to `onProgress`. The daemon ends the trial when `signal` aborts.
 */
export async function requestTrial(
  target: string,
  onProgress: (line: string) => void,
  signal: AbortSignal,
): Promise<Answer<FirstTrial>> {
  const headers = { 'content-type': 'application/json' };
  const answer = await request(`${firstPath(target)}/trial`, { method: 'POST', headers, body: '{}', signal });
  if (!answer.ok) return answer;
  const reader = answer.value.body?.pipeThrough(new TextDecoderStream()).getReader();
  const refusal = { code: 'daemon-unreachable', reason: 'The trial ended without a result.', remedy: 'Try again.' };
  let result: Answer<FirstTrial> = { ok: false, refusal };
  let rest = '';
  for (;;) {
    const chunk = await reader?.read().catch(() => null);
    if (chunk?.value === undefined) return result;
    const lines = (rest + chunk.value).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const event = JSON.parse(line) as FirstTrialEvent;
      if (event.schema === 'idunn.try-progress/v1') onProgress(`${event.step}: ${event.text}`);
      else if (event.schema === 'idunn.first-trial/v1') result = { ok: true, value: event };
      else result = { ok: false, refusal: event.refusal };
    }
  }
}
