// What a watch tells the status, the incidents and polling.
import type { IncidentCode } from '@idunn/authority';
import type { DeploymentWatch } from '@idunn/client';
import { MARKS } from '@idunn/kernel/messages';
import type { PollRetry } from '../polling/poll-once.ts';
import { subjectsOf, type Watch } from './record.ts';

const INCIDENTS: Readonly<Record<string, IncidentCode>> = {
  errors: 'errors-after-deployment',
  'rolled-back': 'deployment-rolled-back',
};

export const isOfWatch = (code: IncidentCode): boolean => Object.values(INCIDENTS).includes(code);

export function statusOf({ shown, blame, advice }: Watch): DeploymentWatch {
  if (blame?.isWithdrawn) return { ...shown, isWithdrawn: true };
  if (shown.state === 'recovered') return shown;
  const command = shown.state === 'errors' ? advice?.command : undefined;
  return { ...shown, ...(blame && { lastGood: blame.lastGood }), ...(command !== undefined && { command }) };
}

export function causeOf({ shown }: Watch): readonly [IncidentCode, string] | null {
  const code = INCIDENTS[shown.state];
  return code
    ? [code, `After the deployment of ${MARKS.commit}${shown.revision.slice(0, 12)}, ${shown.because}`]
    : null;
}

/**
 * The remedy for an incident that the watch explains. Its command comes last and has no full stop, so that it can be
 * pasted.
 */
export function remedyOf({ shown, advice }: Watch, code: string): string | undefined {
  // If `many-errors` or `unhealthy` opened first, that incident takes the place of the watch's own.
  const standsIn = (code === 'many-errors' || code === 'unhealthy') && shown.state === 'errors';
  const isOwn = code === INCIDENTS[shown.state] || standsIn;
  if (!isOwn || advice === null) return undefined;
  return advice.command === undefined ? advice.text : `${advice.text}: ${advice.command}`;
}

export function correctionOf({ target, shown, blame }: Watch): string | undefined {
  if (!blame?.isWithdrawn) return undefined;
  const requests =
    subjectsOf(blame, 'crash').length > 0
      ? `idunn logs ${target} shows the crashes.`
      : `idunn logs ${target} --access lists the failing requests.`;
  return blame.data === 'none'
    ? `A false alarm: ${shown.because}. You can deploy it again. ${requests}`
    : `Probably a false alarm: ${shown.because}. ${requests} Look at them before you deploy it again.`;
}

/** The commit that Idunn has rolled back by mistake. It gets one more try, so that no mistake repeats for ever. */
export function retryOf({ blame, earlierBlame, operationId }: Watch): PollRetry | undefined {
  if (!blame?.isWithdrawn || earlierBlame !== null || operationId === null) return undefined;
  // The commit may have damaged the data for both versions, so a person decides whether it runs again.
  if (blame.data !== 'none') return undefined;
  return blame.revision === blame.lastGood.revision ? undefined : { commit: blame.revision, after: operationId };
}
