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
const PAGE_SIZES = [100, 1_000, 1_000, 1_000, 1_000];
const DEPLOYING_OPERATIONS: ReadonlySet<string | undefined> = new Set(['up', 'rollback', 'takeover']);

type LastDeployment = ServiceSummary['deployment'];

/**
 * Finds the newest deployment or rollback, skipping those that were cancelled or had no effect. A change of settings
 * must not hide a failed deployment, so it counts only if it is the newest entry and is running or has failed.
 */
export function lastDeploymentIn(entries: readonly TimelineEntry[]): TimelineEntry | undefined {
  return entries
    .filter(({ operation }) => DEPLOYING_OPERATIONS.has(operation))
    .find(({ isOfSettings, tone }, index) =>
      isOfSettings ? index === 0 && (tone === 'bad' || tone === 'running') : tone !== 'plain',
    );
}

/**
 * Reads a service's last deployment from its history. The result is cached until a transaction of that service is
 * queued, changes phase or ends.
 */
export function lastDeployments(parts: ApiParts): (target: string) => Promise<LastDeployment> {
  const cache = new Map<string, Promise<LastDeployment>>();
  parts.engine.subscribe((news) => {
    if (news.event === 'queued' || news.event === 'phase' || news.event === 'outcome') cache.delete(news.target);
  });
  return (target) => {
    const reading = cache.get(target) ?? search(parts, target);
    cache.set(target, reading);
    reading.catch(() => cache.delete(target));
    return reading;
  };
}

async function search(parts: ApiParts, target: string): Promise<LastDeployment> {
  const { isOnTimeline, timelineOf } = await import('@idunn/client/timeline');
  const entries: HistoryEntry[] = [];
  let before = Number.MAX_SAFE_INTEGER;
  for (const limit of PAGE_SIZES) {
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
