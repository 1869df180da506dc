// Finds each service's last deployment in the history, for the dashboard's list of services.

import type { History, ServiceSummary } from '@idunn/client';
import type { TimelineEntry } from '@idunn/client/timeline';
import type { HistoryEntry } from '@idunn/kernel';
import type { ApiParts } from './deps.ts';
import { historyOf } from './views.ts';

/**
 * How many history entries each read takes. The first read usually finds the deployment. If none does, the dashboard
 * shows the live commit from the status.
 */
const PAGES = [100, 1_000, 1_000, 1_000, 1_000];
const OF_CODE: ReadonlySet<string | undefined> = new Set(['up', 'rollback', 'takeover']);

type LastDeployment = ServiceSummary['deployment'];

/**
 * The newest deployment or rollback that was not cancelled or without effect. A change of settings counts only while it
 * is the newest and runs or has failed, so that it hides no failed deployment.
 */
export function lastDeploymentIn(entries: readonly TimelineEntry[]): TimelineEntry | undefined {
  return entries
    .filter(({ operation }) => OF_CODE.has(operation))
    .find(({ isOfSettings, tone }, index) =>
      isOfSettings ? index === 0 && (tone === 'bad' || tone === 'running') : tone !== 'plain',
    );
}

/** Reads a service's last deployment from its history, and keeps it until a transaction of that service moves. */
export function lastDeployments(parts: ApiParts): (target: string) => Promise<LastDeployment> {
  const known = new Map<string, Promise<LastDeployment>>();
  parts.engine.subscribe((told) => {
    if (told.event === 'queued' || told.event === 'phase' || told.event === 'outcome') known.delete(told.target);
  });
  return (target) => {
    const reading = known.get(target) ?? search(parts, target);
    known.set(target, reading);
    reading.catch(() => known.delete(target));
    return reading;
  };
}

async function search(parts: ApiParts, target: string): Promise<LastDeployment> {
  const { isOnTimeline, timelineOf } = await import('@idunn/client/timeline');
  const entries: HistoryEntry[] = [];
  let before = Number.MAX_SAFE_INTEGER;
  for (const limit of PAGES) {
    // The second argument hides what a removed service of this name did.
    const page = await parts.history({ subject: target, limit, before }, [target]);
    entries.push(...page.filter((entry) => isOnTimeline(entry, target)));
    const last = lastDeploymentIn(timelineOf(historyOf('', entries) as History, target));
    if (last?.transaction !== undefined) {
      const { transaction, title, tone, at, who, commit = null, detail = null } = last;
      const commitSubject = (commit && parts.subjectOf?.(target, commit)) ?? null;
      return { transaction, title, tone, at, who, commit, commitSubject, error: tone === 'bad' ? detail : null };
    }
    if (page.length < limit) break;
    before = page.at(-1)?.sequence ?? 1;
  }
  return null;
}
